import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { presetJson, renderPreset } from "../../../../../cli/plan/preset";
import { mistakeOf, refuseOrWarn } from "../../../../../cli/shared/stack/mistakes";
import { conflictsIn } from "../../../../../components/features/jobs/secretEnv";
import { readShardSettings } from "../../../../../components/fleet/run/shard/sharedSettings";
import { presetVariables, uselessRemovals } from "../../../../../components/fleet/settings/preset";
import { RINGRIFT_COPIES } from "../../../../../components/ringrift/copies";
import { RINGRIFT_ENV } from "../../../../../components/ringrift/daemon";
import { RINGRIFT_SERVICES } from "../../../../../components/ringrift/loop";
import { read, settingsOf, sourceOf } from "./read";

const CLAIM = "RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS";
const LOOP = RINGRIFT_SERVICES["training-loop"];
const WRITTEN = { env: RINGRIFT_ENV, services: RINGRIFT_SERVICES, copies: RINGRIFT_COPIES };

const on = (own: object = {}) => settingsOf({ ringrift: true, ...own });

describe("p2p:ringrift", () => {
  it.each([
    [undefined, { loop: false, evaluations: true }],
    ["", { loop: false, evaluations: true }],
    [false, null],
    ["off", null],
    [true, { loop: true, evaluations: true }],
    [{}, { loop: true, evaluations: true }],
    [{ loop: false }, { loop: false, evaluations: true }],
    [{ evaluations: "off" }, { loop: true, evaluations: false }],
  ])("reads %j", (ringrift, parsed) => {
    const settings = settingsOf({ ringrift });
    expect(settings.ringrift).toEqual(parsed);
    expect("games" in settings.copies).toBe(parsed !== null);
    expect(CLAIM in settings.env).toBe(parsed !== null);
    expect(Object.keys(settings.services)).toEqual(parsed?.loop ? ["training-loop"] : []);
  });

  it("gives what the written entries give, also beside them", () => {
    const { env, services, copies } = settingsOf(WRITTEN);
    for (const one of [on(), on(WRITTEN)])
      expect([one.env, one.services, one.copies]).toEqual([env, services, copies]);
  });

  it("is overridden key by key, as in the manual", () => {
    const page = readFileSync(join(__dirname, "../../../../../docs/operate/services.md"), "utf8");
    const example = /### Overriding[^]*?```yaml\n([^`]*)```/.exec(page)![1]!;
    const { config } = parse(example.replaceAll("p2p:", "")) as { config: Record<string, unknown> };
    const { env, services, copies } = settingsOf(config);
    expect(env).toEqual({ [CLAIM]: "12" });
    expect(services["training-loop"]).toMatchObject({
      hosts: "leader",
      env: { ...LOOP.env, OMP_NUM_THREADS: "2" },
    });
    expect(copies["games"]).toEqual({ ...on().copies["games"], interval: 300 });
    expect(copies).not.toHaveProperty("candidates");
  });

  it("lets an own list replace the default one", () => {
    const { copies } = on({ copies: { candidates: { exclude: ["a*"] } } });
    expect(copies["candidates"]).toEqual({ ...on().copies["candidates"], exclude: ["a*"] });
  });

  it.each(["off", false])("loses an entry that is %j, but no variable of the loop", (off) => {
    const own = { env: { [CLAIM]: off, A: off }, copies: { games: off } };
    const { env, services, copies } = on({ ...own, services: { "training-loop": off } });
    expect([env, services, copies["games"]]).toEqual([{ A: String(off) }, {}, undefined]);
    const kept = on({ services: { "training-loop": { env: { VAST_IDLE_ENABLED: off } } } });
    expect(kept.services["training-loop"]?.env["VAST_IDLE_ENABLED"]).toBe(String(off));
  });

  it.each([
    [{ command: "python -m scripts.master_loop" }, ["mine"]],
    [{ command: ["sh", "-c", "exec python scripts/master_loop.py"] }, ["mine"]],
    [{ command: "./loop.sh", ports: [8790] }, ["mine"]],
    [{ command: "./loop.sh", env: LOOP.env }, ["mine"]],
    [{ command: "python scripts/master_loop.py --status" }, ["training-loop", "mine"]],
    [{ command: "python other.py" }, ["training-loop", "mine"]],
  ])("has one loop beside the service %j", (entry, names) => {
    const { services } = on({ services: { mine: { hosts: "leader", ...entry } } });
    expect(Object.keys(services)).toEqual(names);
    expect(services[names[0]!]?.env).toEqual(LOOP.env);
  });

  it("leaves a written loop as it is with loop: false", () => {
    const services = { "training-loop": { command: LOOP.command, hosts: "h1" } };
    const found = settingsOf({ ringrift: { loop: false }, services });
    expect(found.services).toEqual(settingsOf({ services }).services);
  });

  it.each([
    [{ ringrift: "yes" }, "p2p:ringrift: expected true, false or a mapping"],
    [{ ringrift: { lop: false } }, 'did you mean "loop"'],
    [{ services: 7 }, "p2p:services: expected a mapping"],
    [{ services: { "trainig-loop": "off" } }, "p2p:services.trainig-loop: expected a mapping"],
    [{ services: { "training-loop": { env: [1] } } }, "training-loop.env: expected a mapping"],
    [{ copies: { games: { interval: "x" } } }, "p2p:copies.games.interval: expected an integer"],
    [{ env: { A: null } }, "p2p:env.A: expected a text"],
  ])("refuses %j", (own, message) => {
    expect(read({ ringrift: true, ...own }).mistakes).toEqual([expect.stringContaining(message)]);
  });

  it("stops the commands that need one of its entries, if it has a mistake", () => {
    const mistakes = read({ ringrift: "yes" }).mistakes.map((text) => mistakeOf(text));
    expect(() => refuseOrWarn(mistakes, ["env"])).toThrow("p2p:ringrift");
  });

  it("warns of an off that removes no rule", () => {
    const { presetOrigins } = on({ copies: { game: "off", candidates: "off" } });
    expect(uselessRemovals(presetOrigins)).toEqual([expect.stringMatching(/game:.*"games"/)]);
  });

  it("lets a secret override its variable, but not one that the team has set", () => {
    const conflicts = (own: object, ofHost = {}) => {
      const { env, presetOrigins } = on(own);
      const host = { name: "h1", environment: { ...env, ...ofHost } };
      const secret = { name: CLAIM, value: "9", hosts: [] };
      return conflictsIn([secret], [host], presetVariables(presetOrigins)).length;
    };
    const found = [
      conflicts({}),
      conflicts({ env: RINGRIFT_ENV }),
      conflicts({}, { [CLAIM]: "7" }),
    ];
    expect(found).toEqual([0, 1, 1]);
  });

  it("reaches the other stacks of a divided fleet, which cannot override it", () => {
    const shared = sourceOf({ ringrift: true, shard: { stacks: { b: "vast-*" } } });
    const part = (own: object) =>
      readShardSettings(sourceOf({ shard: { voters: "a" }, ...own }), shared, "a");
    expect(part({})).toMatchObject({ mistakes: [], settings: { copies: on().copies } });
    expect(part({ copies: { games: { interval: 5 } } }).mistakes).toEqual([
      expect.stringContaining("p2p:copies: differs from its value in the stack a"),
    ]);
  });
});

describe("fleet plan", () => {
  const settings = on({
    paths: { enabled: false },
    copies: { games: { interval: 5 } },
    env: { U: "http://a:planted@h/" },
  });

  it("tells defaults from own values, and shows no login", () => {
    const text = renderPreset(settings, 200);
    expect(text).toMatch(/^p2p:copies.games\n +ringrift +from=workers .*\n +own +interval=5$/m);
    expect(text).toContain("The rules copy nothing until you turn on the path forwarders");
    expect(presetJson(settings)).toMatchObject({
      ringrift: {
        values: expect.arrayContaining([
          { key: "p2p:copies.games.interval", value: 5, from: "own" },
          { key: "p2p:services.training-loop.ports", value: [8790], from: "ringrift" },
        ]),
      },
    });
    expect(text + JSON.stringify(presetJson(settings))).not.toContain("planted");
  });

  it("keeps its format without the preset", () => {
    const written = settingsOf({ ...WRITTEN, ringrift: false });
    expect([renderPreset(written, 100), presetJson(written)]).toEqual(["", {}]);
  });
});

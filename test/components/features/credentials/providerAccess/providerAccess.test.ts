/** Who loses the providers' commands and keys, what gives them back, and what a run says about it. */

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { providerAccessFeature } from "../../../../../components/features/credentials/providerAccess/feature";
import { secretEnvPart } from "../../../../../components/features/jobs/part";
import { servicesPart } from "../../../../../components/features/services/part";
import { type GoalOptions } from "../../../../../components/fleet/run/goals";
import { type RunEnd, type RunStart } from "../../../../../components/fleet/run/hooks";
import { previousRun } from "../../../../../components/fleet/run/previousRun";
import { type Task } from "../../../../../components/fleet/run/task";
import { type Machine } from "../../../../../components/host/machine";
import { STAND_INS } from "../../../../../components/host/names";
import { renderActivate, renderPrepare } from "../../../../../components/host/render";
import { type Release } from "../../../../../components/host/spec";
import { NO_KEY_FOR_LOOP, PROVIDER_KEYS } from "../../../../../components/ringrift/providers";
import { planOf } from "../../../host/plans";
import { readServices } from "../../services/read";

type Variables = Record<string, string>;

interface Stack {
  /** The host is h4. @default h4 */
  readonly leader?: string;
  readonly providerAccess?: boolean;
  readonly env?: Variables;
  readonly secretEnv?: Variables;
  readonly services?: object;
  readonly hasRentingKey?: boolean;
  /** The voters' spare votes. @default 1 */
  readonly margin?: number;
  readonly lastOutputs?: Record<string, unknown>;
}

const loop = (more: object = {}) => ({
  any: { command: "python scripts/master_loop.py", hosts: "leader", ...more },
});
const all = (value: string) => Object.fromEntries(PROVIDER_KEYS.map((key) => [key, value]));
const DEPLOYED = { hosts: { h4: {} } };

async function runOf(stack: Stack) {
  const { leader = "h4", providerAccess = false, hasRentingKey } = stack;
  const coordinator = leader === "h4";
  const environment = { ...stack.env, RINGRIFT_IS_COORDINATOR: String(coordinator) };
  const host = planOf({ coordinator, environment });
  const services = readServices(stack.services ?? {});
  const plan = {
    coordinator: leader,
    hosts: new Map([["h4", host]]),
    voters: { margin: stack.margin ?? 1 },
  };
  const config = { state: "present", providerAccess, services };
  const previous = previousRun(stack.lastOutputs ?? {});
  const run = await providerAccessFeature({
    config,
    plan,
    shardPlan: plan,
    previous,
  } as never as RunStart);
  const others = [servicesPart(services, host), secretEnvPart(stack.secretEnv ?? {}, "u") ?? []];
  const given = { parts: () => others.flat() } as never as GoalOptions;
  const parts = (run.extend?.(given) ?? given).parts?.(host, { hasRentingKey } as Machine);
  const options = { inventory: null, clusterToken: null, parts };
  const { release } = renderActivate(host, options);
  return {
    release,
    daemon: release.launch.environment,
    service: release.services?.[0]?.program,
    files: renderPrepare(host, options).files.filter(({ path }) => path.startsWith(STAND_INS)),
    notices: (run.notices?.() ?? []).map(({ reason }) => reason),
    task: (await run.register?.([{ name: "h4" } as Task]))?.[0],
    outputs: await run.outputs?.({} as RunEnd, {} as never),
  };
}

/** Evaluates a Python expression of `a` in the agent. */
function inAgent(expression: string, a: unknown): unknown {
  const program = `import json, sys
from agent.release import leadership, provider_access
from install import provider_notes
a = json.load(sys.stdin)
print(json.dumps(${expression}))`;
  const { stdout, stderr } = spawnSync("python3", ["-Bc", program], {
    cwd: join(__dirname, "../../../../../payload"),
    input: JSON.stringify(a),
    encoding: "utf8",
    // The answer has several releases with their programs, which exceed the default of 1 MiB.
    maxBuffer: 16 << 20,
  });
  expect(stderr).toBe("");
  return JSON.parse(stdout);
}

describe("the means", () => {
  it("are taken from the leader's daemon by empty keys, and from its services by invalid ones", async () => {
    const { daemon, service, files } = await runOf({ services: loop({ command: "sh loop.sh" }) });
    expect(daemon).toMatchObject(all(""));
    expect(daemon["PATH"]?.split(":")[0]).toBe(STAND_INS);
    expect(service?.environment).toEqual(all(NO_KEY_FOR_LOOP));
    expect(files.map(({ path }) => path)).toContain(`${STAND_INS}/vastai`);
  });

  it("are taken from a follower only if its .env.local has the key", async () => {
    const before = await runOf({ leader: "h1", providerAccess: true });
    expect(await runOf({ leader: "h1" })).toMatchObject({ release: before.release, files: [] });
    expect((await runOf({ leader: "h1" })).daemon).toEqual(before.daemon);
    const { daemon, notices } = await runOf({ leader: "h1", hasRentingKey: true });
    expect(daemon).toMatchObject(all(""));
    expect(notices).toEqual([expect.stringMatching(/^h4: .env.local has LAMBDA_API_KEY/)]);
  });

  it("are taken from a loop on a follower, whose daemon stays as it is", async () => {
    const { daemon, service } = await runOf({ leader: "h1", services: loop({ hosts: "h4" }) });
    expect(daemon).toEqual((await runOf({ leader: "h1" })).daemon);
    expect(service?.environment).toEqual(all(NO_KEY_FOR_LOOP));
    const [shell = "", ...start] = service?.argv.slice(0, -2) ?? [];
    const env = { PATH: "/usr/bin:/bin" };
    const { stdout } = spawnSync(shell, [...start, "printenv", "PATH"], { env, encoding: "utf8" });
    expect(stdout).toBe(`${STAND_INS}:/usr/bin:/bin\n`);
  });

  it("stay away from a former leader that has not restarted yet", async () => {
    const lastOutputs = { leader: { node: "h4", term: 1, pending: [], movedFrom: [] } };
    expect((await runOf({ leader: "h1", lastOutputs })).files).not.toEqual([]);
  });

  it("come back with the setting", async () => {
    const run = await runOf({ providerAccess: true, services: loop(), lastOutputs: DEPLOYED });
    expect(JSON.stringify([run.daemon, run.service])).not.toMatch(/no-providers|_API_KEY/);
    expect([run.files, run.notices]).toEqual([[], []]);
  });

  it.each<[string, Stack, string | undefined, string | undefined]>([
    ["p2p:env or p2p_env", { env: { LAMBDA_API_KEY: "k" } }, "k", undefined],
    ["p2p:secretEnv", { secretEnv: { LAMBDA_API_KEY: "k" } }, undefined, undefined],
    ["a service's env", { services: loop({ env: { LAMBDA_API_KEY: "k" } }) }, "", "k"],
    ["no empty variable", { env: { LAMBDA_API_KEY: "" } }, "", NO_KEY_FOR_LOOP],
    ["no empty secret", { secretEnv: { LAMBDA_API_KEY: "" } }, undefined, NO_KEY_FOR_LOOP],
    ["no empty env", { services: loop({ env: { LAMBDA_API_KEY: "" } }) }, "", NO_KEY_FOR_LOOP],
  ])("of one provider come back with %s", async (_, stack, ofDaemon, ofService) => {
    const { daemon, service } = await runOf({ services: loop(), ...stack });
    expect(daemon["LAMBDA_API_KEY"]).toBe(ofDaemon);
    expect(service?.environment["LAMBDA_API_KEY"]).toBe(ofService);
    expect(service?.environment["VAST_API_KEY"]).toBe(NO_KEY_FOR_LOOP);
  });
});

describe("the agent", () => {
  it("carries the present access over a rollback and a move", async () => {
    const states: Stack[] = [{}, { providerAccess: true }, { leader: "h1" }];
    const variants: Stack[] = [
      {},
      { services: { ...loop(), other: { command: "sleep 9", hosts: "all" } } },
      { services: loop({ env: { VAST_API_KEY: "k" } }), env: { HCLOUD_TOKEN: "k" } },
      { services: loop(), secretEnv: { LAMBDA_API_KEY: "k" } },
    ];
    const releaseOf = async (variant: Stack, state: Stack, SETTING: string) =>
      (await runOf({ ...variant, ...state, env: { ...variant.env, SETTING } })).release;
    const pairs: Release[][] = [];
    const expected: Release[] = [];
    for (const variant of variants)
      for (const from of states)
        for (const to of states) {
          pairs.push([await releaseOf(variant, from, "old"), await releaseOf(variant, to, "new")]);
          expected.push(await releaseOf(variant, to, "old"));
        }
    expect(inAgent("[leadership.carry(*pair) for pair in a]", pairs)).toEqual(expected);
  });

  it("reads .env.local as the daemon does", () => {
    const texts = {
      "A=1\r\n  LAMBDA_API_KEY = 'k'\r\n": true,
      "LAMBDA_API_KEY=k": true,
      'LAMBDA_API_KEY=""\nA=1\n': false,
      "LAMBDA_API_KEY=\nA=1\n": false,
      "# LAMBDA_API_KEY=k\nOLD_LAMBDA_API_KEY=k\n": false,
    };
    const folders = Object.keys(texts).map((text) => {
      const folder = mkdtempSync(join(tmpdir(), "env-local-"));
      writeFileSync(join(folder, ".env.local"), text);
      return folder;
    });
    const found = inAgent("list(map(provider_access.has_renting_key, a))", [...folders, null]);
    for (const folder of folders) rmSync(folder, { recursive: true });
    expect(found).toEqual([...Object.values(texts), false]);
  });
});

it("the installer of a self-managed node names what can still rent there", async () => {
  const folder = mkdtempSync(join(tmpdir(), "env-local-"));
  writeFileSync(join(folder, ".env.local"), "LAMBDA_API_KEY=k\n");
  const releases = await Promise.all(
    ["h4", "h1"].map(async (leader) => {
      const { release } = await runOf({ leader });
      return { ...release, launch: { ...release.launch, workingDirectory: folder } };
    }),
  );
  const loops = '[{"kind": "unit", "id": "own.service"}]';
  const notes = inAgent(`[provider_notes.notes(one, ${loops}) for one in a]`, releases);
  rmSync(folder, { recursive: true });
  const ofLoop = expect.stringContaining("unit own.service rents") as string;
  expect(notes).toEqual([[ofLoop], [ofLoop, expect.stringContaining("LAMBDA_API_KEY")]]);
});

describe("a run", () => {
  it("says once what changes, and what the setting brings back", async () => {
    const { notices, outputs } = await runOf({ lastOutputs: DEPLOYED });
    expect(notices).toEqual([
      expect.stringMatching(
        /leader, h4,.* restart once .*p2p:providerAccess.* rent machines again/,
      ),
    ]);
    expect((await runOf({ lastOutputs: { ...DEPLOYED, ...outputs } })).notices).toEqual([]);
  });

  it("restarts a leader without a spare vote once, and only where there never is one", async () => {
    const first = await runOf({ lastOutputs: DEPLOYED, margin: 0 });
    expect(first.task?.interruptsQuorum).toMatch(/providers' commands/);
    const later = await runOf({ lastOutputs: { ...DEPLOYED, ...first.outputs }, margin: 0 });
    expect(later.task).toEqual({ name: "h4" });
    expect((await runOf({ lastOutputs: DEPLOYED })).task).toEqual({ name: "h4" });
  });

  it("of a new stack says so only if there is a loop", async () => {
    expect((await runOf({})).notices).toEqual([]);
    expect((await runOf({ services: loop() })).notices).toEqual([
      expect.not.stringContaining("restart"),
    ]);
  });

  it("tells a team that chose VAST_IDLE_ENABLED=true, unless it passes the key", async () => {
    const lastOutputs = { withoutProviders: ["h4"] };
    const stack = { lastOutputs, services: loop({ env: { VAST_IDLE_ENABLED: true } }) };
    expect((await runOf(stack)).notices).toEqual([expect.stringContaining("paying for idle")]);
    expect((await runOf({ ...stack, secretEnv: { VAST_API_KEY: "k" } })).notices).toEqual([]);
  });
});

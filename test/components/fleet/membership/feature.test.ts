import * as pulumi from "@pulumi/pulumi";
import { isChangeHeld, membershipFeature } from "../../../../components/fleet/membership/feature";
import { type RunEnd, type RunStart } from "../../../../components/fleet/run/hooks";
import { PartialRun } from "../../../../components/fleet/run/leftOut";
import { planOutputs } from "../../../../components/fleet/run/outputs";
import { previousRun } from "../../../../components/fleet/run/previousRun";
import { type Task } from "../../../../components/fleet/run/task";
import { whyNotStep } from "../../../../components/fleet/voters/voterStep";
import { type Facts } from "../../../../components/host/facts";
import { loadInventory } from "../../../../hosts/inventory";
import { daemon } from "../leader/daemons";

const HOSTS = ["h1", "h2", "h3", "h4", "h5", "h6"];
const OLD = ["h1", "h2", "h3"];
const HEALTHY = Object.fromEntries(HOSTS.map((name) => [name, { state: "healthy" }]));

function running(name: string, voters: readonly string[], dead: readonly string[] = []): Facts {
  const heard = Object.fromEntries(voters.map((voter) => [voter, dead.includes(voter) ? 100 : 5]));
  const facts = daemon(name, { leader: "h1", heard });
  const status = { ...facts.status, voters, error: null };
  return { ...facts, status, release: { current: "r1" } } as Facts;
}

interface Edit {
  readonly voters?: readonly string[];
  readonly dropped?: readonly string[];
  readonly statuses?: Record<string, string>;
  readonly dead?: readonly string[];
  /** Names under which hosts are installed. */
  readonly installed?: Record<string, string>;
  readonly config?: object;
  readonly previous?: object;
  /** Of h5. */
  readonly sshHost?: string;
}

/** A preview of an edit, on six hosts that run with three voters. */
async function preview(edit: Edit) {
  const { voters = OLD, dropped = [], statuses = {}, dead = [], installed = {} } = edit;
  const entries = HOSTS.filter((name) => !dropped.includes(name)).map((name) => {
    const address = `192.0.2.${name.slice(1)}`;
    const role = name === "h1" ? ", role: coordinator" : "";
    const ssh = (name === "h5" ? edit.sshHost : undefined) ?? address;
    return `  ${name}: {ssh_host: ${ssh}, p2p_public_host: ${address}, p2p_enabled: true, ringrift_path: /srv/r, status: ${statuses[name] ?? "ready"}${role}}\n`;
  });
  const inventory = loadInventory(
    `p2p_voters: [${voters.join()}]\nhosts:\n${entries.join("")}`,
    "",
  );
  const off = { cloudflare: null, firewall: null, paths: null, relay: null, tailnet: null };
  const start = {
    inventory,
    plan: inventory.plan,
    config: { ...off, state: "present", limit: [], scope: { lastOutputs: {} }, ...edit.config },
    previous: { hosts: HEALTHY, voters: OLD, ...edit.previous },
    partial: new PartialRun(),
  } as unknown as RunStart;
  const decision = { kind: "needed", drift: [], nonce: "" };
  const given = [...start.plan.hosts.values()]
    .filter(({ action }) => action === "deploy")
    .map(({ name }) => ({
      name,
      facts: dead.includes(name)
        ? undefined
        : { ...running(name, OLD, dead), installation: { nodes: [installed[name] ?? name] } },
      prepare: { spec: { state: "present", files: [] }, decision },
      activate: { decision },
      contents: new Map(),
    })) as unknown as Task[];
  const run = await membershipFeature(start);
  await run.publish?.(new Map(given.map(({ name, facts }) => [name, facts])));
  const tasks = (await run.register?.(given)) ?? [];
  const results = new Map(
    tasks.map(({ name, activate }) => [
      name,
      { activateDecision: activate.decision, activate: { kind: "not run" } },
    ]),
  );
  const end = { tasks: new Map(), results } as unknown as RunEnd;
  await run.finish?.(end);
  const common = { ...planOutputs(start.plan, inventory, { nodes: {}, entry: null }), hosts: {} };
  const said = (light: string) =>
    (run.notices?.() ?? []).filter((one) => one.light === light).map(({ reason }) => reason);
  return {
    tasks,
    isHeld: isChangeHeld([run]),
    held: tasks
      .filter(({ prepare }) => prepare.decision.kind === "waiting")
      .map(({ name }) => name),
    yellow: said("yellow"),
    notes: said("green"),
    outputs: { ...common, ...(await run.outputs?.(end, common as never)) },
  };
}

beforeEach(() => jest.spyOn(pulumi.runtime, "isDryRun").mockReturnValue(true));
afterEach(() => jest.restoreAllMocks());

it("describes a rename, and does not advise to retire the old name", async () => {
  const { notes } = await preview({ dropped: ["h6"], installed: { h5: "h6" } });
  expect(notes).toEqual([expect.stringMatching(/^h6 is renamed to h5: /)]);
});

it("names the keys that an edit of ssh_host has left behind", async () => {
  const { notes } = await preview({ previous: { sshHosts: { h5: "192.0.2.5" } } });
  expect(notes).toEqual([]);
  const moved = await preview({
    sshHost: "192.0.2.99",
    previous: { sshHosts: { h5: "192.0.2.5" } },
  });
  expect(moved.notes).toEqual([
    "h5: its former address 192.0.2.5 is still in hosts.h5.p2p_public_host",
  ]);
});

describe("hosts that are dropped from the file", () => {
  const machine = { init: "systemd", tun: true };

  it("are named, and up to a third of them leave the light green", async () => {
    const { yellow, notes } = await preview({ dropped: ["h5", "h6"] });
    expect([yellow, notes]).toEqual([[], [expect.stringContaining("not stopped: h5, h6;")]]);
  });

  it.each([
    [["h4", "h5", "h6"], "3 of 6 running hosts"],
    [["h3"], "voter h3"],
  ])("may mean that the file was cut short: %s", async (dropped, what) => {
    const { yellow, isHeld } = await preview({ dropped });
    expect(yellow).toEqual([`the inventory file may have been cut short: it drops ${what}`]);
    expect(isHeld).toBe(false);
  });

  it.each([
    [{ state: "absent", machine }, false],
    [{ state: "skipped", detail: "status: terminated", machine }, false],
    [{ state: "skipped", detail: "status: maintenance", machine }, true],
    [{ state: "unreachable", machine: null }, false],
    [{ state: "unreachable", machine }, true],
    [{ state: "limited", machine, deployed: false }, false],
  ])("are named only if they may run: %j", async (h6, isNamed) => {
    const { hosts } = previousRun({ hosts: { ...HEALTHY, h6 } });
    const { notes } = await preview({ dropped: ["h6"], previous: { hosts } });
    expect(notes).toHaveLength(isNamed ? 1 : 0);
  });

  it("stay in the outputs while the run is held for the leader's majority", async () => {
    const { held, notes, outputs } = await preview({ dropped: ["h2", "h3"] });
    expect(held).toEqual(["h1", "h4", "h5", "h6"]);
    expect(notes).toContainEqual(expect.stringContaining("by this file: h2, h3; restore"));
    expect(Object.keys(outputs.hosts)).toEqual(["h2", "h3"]);
  });
});

describe("a change of voters", () => {
  const voters = ["h1", "h4", "h5"];

  it("is held on every host, with its steps, and the outputs keep the old voters", async () => {
    const { held, yellow, notes, outputs } = await preview({ voters });
    expect(held).toEqual(HOSTS);
    expect(yellow).toEqual([expect.stringContaining("would have 1 of the 2 votes")]);
    expect(notes.filter((note) => /^\d/.test(note))).toEqual([
      "1. p2p_voters: [h1, h3, h4]",
      "2. p2p_voters: [h1, h4, h5]",
    ]);
    expect([outputs.voters, outputs.p2pDiscovery.entry]).toEqual([OLD, OLD]);
    expect(outputs.nodeConf["h4"]).toContain('P2P_VOTERS="h1,h2,h3"');
  });

  it("is judged by what the daemons run, not by the last outputs", async () => {
    expect((await preview({ voters, previous: { voters } })).isHeld).toBe(true);
  });

  it.each<[string, Edit]>([
    ["with allowQuorumLoss", { config: { allowQuorumLoss: true } }],
    ["when the old voters are unreachable", { dead: ["h2", "h3"] }],
    ["when they are dead and dropped", { dead: ["h2", "h3"], dropped: ["h2", "h3"] }],
    ["when no daemon runs", { dead: HOSTS }],
    ["when the fleet is removed", { config: { state: "absent" } }],
  ])("is applied %s", async (_, edit) => {
    const { held, outputs } = await preview({ voters, ...edit });
    expect([held, outputs.voters]).toEqual([[], voters]);
  });

  it("is also held where running voters are retired or skipped together", async () => {
    expect((await preview({ statuses: { h2: "retired", h3: "maintenance" } })).isHeld).toBe(true);
    expect((await preview({ statuses: { h3: "maintenance" } })).isHeld).toBe(false);
  });

  it("names the voters that are down where there are no steps", async () => {
    const { notes } = await preview({ voters, dead: ["h4", "h5"] });
    expect(notes).toContainEqual(expect.stringContaining("these voters cannot vote: h4, h5"));
  });

  it("leaves the leader the address of the third voter while it goes down to two", async () => {
    const { tasks } = await preview({ voters: ["h1", "h2"] });
    expect([...(tasks[0]?.contents.values() ?? [])]).toEqual([expect.stringContaining('"h3"')]);
    expect(tasks[1]).toMatchObject({ voterStep: { position: 0, granting: ["h1", "h3"] } });
  });

  it("holds former voters in another stack until the voters' stack has applied it", async () => {
    const fromVoters = { stack: "prod", numbers: { voters: ["h1", "h2", "h6"] } };
    const { held, yellow } = await preview({ config: { fromVoters } });
    expect(held).toContain("h6");
    expect(held).not.toContain("h5");
    expect(yellow).toEqual([expect.stringContaining("the stack prod still has")]);
  });
});

describe("the check before a restart", () => {
  const step = { position: 0, granting: ["h1", "h4"], needed: 2 };
  const finding = (h4: Facts | undefined) => () =>
    Promise.resolve(new Map([["h1", running("h1", OLD)], ...(h4 ? [["h4", h4] as const] : [])]));

  it("counts a voter only if it is alive and has itself in its list", async () => {
    expect(await whyNotStep(step, finding(running("h4", ["h1", "h4"])))).toBeUndefined();
    expect(await whyNotStep(step, finding(running("h4", OLD)))).toContain("(down: h4)");
    expect(await whyNotStep(step, finding(undefined))).toContain("(down: h4)");
  });
});

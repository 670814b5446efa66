/** Runs of the identity and paths features, each with the outputs of the run before. */

import * as pulumi from "@pulumi/pulumi";
import { identityFeature } from "../../../../components/features/identity/feature";
import { IDENTITY_FILE } from "../../../../components/features/identity/part";
import { pathsFeature } from "../../../../components/features/paths/feature";
import { Features } from "../../../../components/fleet/run/hooks";
import { PartialRun } from "../../../../components/fleet/run/leftOut";
import { readSettings } from "../../../../components/fleet/settings/fleetSettings";
import { NODES } from "../../../../components/host/forwarderNames";
import { planOf, reporting } from "./fleet";

const [OLD, NEW] = ["o".repeat(32), "n".repeat(32)];
const RUNNING = Object.fromEntries(["h1", "w1", "w2"].map((name) => [name, { deployed: true }]));
const everybody = (facts: unknown): Record<string, unknown> => ({
  h1: facts,
  w1: facts,
  w2: facts,
});

let warnings: string[];
beforeEach(() => {
  warnings = [];
  jest.spyOn(pulumi.log, "info").mockResolvedValue();
  jest.spyOn(pulumi.log, "warn").mockImplementation(async (text) => void warnings.push(text));
});
afterEach(() => jest.restoreAllMocks());

interface Run {
  readonly after?: { memory: unknown };
  readonly secret?: string;
  readonly hosts?: Parameters<typeof planOf>[0];
  readonly voters?: string[];
  /** Facts by host; a host without facts is unreachable. */
  readonly seen?: Record<string, unknown>;
  readonly previous?: object;
  readonly config?: object;
}

let clock = 2_000_000_000;

async function run({ after, secret = OLD, hosts, voters, ...more }: Run = {}) {
  const config = {
    ...readSettings({ names: ["identitySecret"], get: () => undefined }).settings,
    identitySecret: pulumi.secret(secret),
    ...more.config,
  };
  const plan = planOf(hosts, voters);
  const known = { hosts: RUNNING, numbers: {}, leftNumbers: [], identity: after?.memory };
  const previous = { ...known, ...more.previous };
  const now = new Date((clock += 60) * 1000).toISOString();
  const partial = new PartialRun();
  const start = {
    config,
    plan,
    shardPlan: plan,
    inventory: { fleet: null },
    previous,
    now,
    partial,
  };
  const features = await Features.begin([identityFeature, pathsFeature], start as never);
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const facts = more.seen ?? everybody(reporting({ mode: "required" }));
  features.revise(new Map(deployed.map(({ name }) => [name, facts[name] as never])));
  const tasks = deployed.map(({ name }) => {
    const step = { spec: {}, decision: { kind: facts[name] ? "in-order" : "waiting" } };
    return [name, { name, facts: facts[name], prepare: step, secrets: step }] as const;
  });
  const end = { tasks: new Map(tasks), results: new Map() } as never;
  await features.finish(end);
  const { parts, staged } = features.forHosts();
  const partOf = (name: string) => parts(plan.hosts.get(name) as never, undefined)[0]!;
  const text = staged.get(partOf("h1").files.find(({ path }) => path === NODES)!.digest)!;
  return {
    text,
    list: JSON.parse(text),
    partOf,
    notices: features.notices().map(({ light, reason }) => `${light}: ${reason}`),
    memory: (await features.outputs(end, {} as never)).identity,
  };
}

describe("the list of nodes", () => {
  it("has a role and a certificate for each node, and is the same in the next run", async () => {
    const first = await run();
    expect(first.list).toMatchObject({
      nodes: { h1: { role: "voter" }, w1: { role: "worker" }, w2: { role: "worker" } },
    });
    const file = first.partOf("w1").secrets.find(({ path }) => path === IDENTITY_FILE);
    expect(file?.digest).toBe(first.list.nodes.w1.fingerprint.slice(0, 32));
    expect((await run({ after: first })).text).toBe(first.text);
    expect(JSON.stringify([first.memory, first.partOf("w1")])).not.toContain(OLD);
  });

  it.each([
    [{ status: "retired" }],
    [{ status: "terminated" }],
    [{ status: "retired", ssh_host: undefined }],
    [{ status: "destroyed", ssh_port: "x" }],
    [null],
  ])("loses a host with %j, and has it again when the entry returns", async (w1) => {
    const first = await run();
    const second = await run({ after: first, hosts: { w1 } });
    expect(Object.keys(second.list.nodes)).toEqual(["h1", "w2"]);
    expect(second.notices).toEqual(["green: revoked certificates: w1"]);
    const third = await run({ after: second });
    expect(third.list.nodes).toEqual(first.list.nodes);
    expect(first.list.serial).toBeLessThan(second.list.serial);
    expect(second.list.serial).toBeLessThan(third.list.serial);
  });

  it.each([[{ status: "maintenance" }], [{ status: "raedy" }], [{ ssh_port: "x" }]])(
    "keeps a host with %j, run after run",
    async (w1) => {
      const first = await run();
      const second = await run({ after: first, hosts: { w1 } });
      expect([second.text, (await run({ after: second, hosts: { w1 } })).text]).toEqual([
        first.text,
        first.text,
      ]);
    },
  );

  it("takes a voter's role from a host in maintenance that is no longer one", async () => {
    const first = await run({ voters: ["h1", "w1", "w2"] });
    const second = await run({ after: first, hosts: { w1: { status: "maintenance" } } });
    expect([first, second].map(({ list }) => list.nodes.w1.role)).toEqual(["voter", "worker"]);
  });

  it("leaves a replaced leader its role while it may still lead", async () => {
    const leader = { node: "w1", term: 1, stepsDown: true, pending: [], movedFrom: [] };
    const { list, notices } = await run({ previous: { leader } });
    expect(list.nodes.w1.role).toBe("voter");
    expect(notices).toEqual([expect.stringContaining("w1 keeps a voter's rights")]);
  });

  it("has a new certificate for a new key generation", async () => {
    const [first, second] = [await run(), await run({ hosts: { w1: { p2p_key_generation: 2 } } })];
    expect(second.list.nodes.w1.fingerprint).not.toBe(first.list.nodes.w1.fingerprint);
    expect(second.list.nodes.w2).toEqual(first.list.nodes.w2);
  });

  it("revokes nobody while no voter gets it, and says so", async () => {
    const { notices } = await run({
      after: await run(),
      hosts: { w1: null },
      seen: { w2: reporting() },
    });
    expect(notices).toEqual([expect.stringMatching(/^yellow: not revoked yet: w1/)]);
  });

  it("is the voters' in another stack, which names what they do not know yet", async () => {
    const voters = await run();
    const config = { fromVoters: { stack: "main" } };
    expect((await run({ after: voters, config })).text).toBe(voters.text);
    const ahead = await run({ after: voters, config, hosts: { w1: null } });
    expect(ahead.list.serial).toBe(voters.list.serial);
    expect(ahead.notices).toEqual([expect.stringMatching(/^yellow: .*stack main .* for w1/)]);
  });
});

describe("a fleet that 0.13.0 has left in the mode both", () => {
  /** @param tlsOnly the nodes that were seen to use their certificates */
  async function begin(tlsOnly: readonly string[] = []) {
    const memory = (await run()).memory!;
    const nodes = Object.entries(memory.nodes).map(([name, entry]) => [
      name,
      { ...entry, tlsOnly: tlsOnly.includes(name) || undefined },
    ]);
    return { memory: { ...memory, mode: "both", nodes: Object.fromEntries(nodes) } };
  }

  it("requires certificates without a warning", async () => {
    const seen = everybody(reporting({ mode: "both" }));
    const { notices, memory, partOf } = await run({ after: await begin(), seen });
    expect(partOf("w1").secrets.map(({ path }) => path)).toEqual([IDENTITY_FILE]);
    expect([memory?.mode, notices, warnings]).toEqual(["required", [], []]);
  });

  it("names who would be cut off: unreachable, or in maintenance", async () => {
    const { notices } = await run({
      after: await begin(),
      hosts: { w2: { status: "maintenance" } },
      seen: { h1: reporting() },
    });
    expect(notices).toEqual([expect.stringMatching(/^yellow: .*: w1, w2$/)]);
  });

  it("does not name an unreachable host that was seen ready", async () => {
    const ready = await begin(["h1", "w1", "w2"]);
    expect((await run({ after: ready, seen: { h1: reporting() } })).notices).toEqual([]);
  });
});

describe("a new root", () => {
  it("is trusted before it issues, and both certificates of a node count meanwhile", async () => {
    const before = await run();
    const trusted = await run({ after: before, secret: `${OLD}\n${NEW}` });
    const issuing = await run({ after: trusted, secret: `${NEW}\n${OLD}\n` });
    const alone = await run({ after: issuing, secret: NEW });
    const [old, next] = [before, alone].map(({ list }) => list.nodes.w1.fingerprint);
    expect(trusted.list.nodes.w1).toMatchObject({ fingerprint: old, fingerprints: [next] });
    expect(issuing.list.nodes.w1).toMatchObject({ fingerprint: next, fingerprints: [old] });
    expect([warnings, alone.notices]).toEqual([[], []]);
  });

  it("in one step comes with a warning, and names the hosts that miss it", async () => {
    const seen = { h1: reporting(), w1: reporting() };
    const { notices } = await run({ after: await run(), secret: NEW, seen });
    expect(warnings).toEqual([expect.stringContaining("replaced in one step")]);
    expect(notices).toEqual([expect.stringMatching(/cuts off .*: w2$/)]);
  });
});

it("warns of a rented voter, and refuses a short secret", async () => {
  await run({ hosts: { h1: { provider: "vast" } } });
  expect(warnings).toEqual([expect.stringMatching(/can read their disks: h1 /)]);
  await expect(run({ secret: "short" })).rejects.toThrow("p2p:identitySecret: it has fewer than");
});

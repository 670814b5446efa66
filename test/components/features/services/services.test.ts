import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { judgeServices } from "../../../../components/features/services/status";
import { unenforcedNotes } from "../../../../components/features/services/warnings";
import { serviceWarnings } from "../../../../components/fleet/settings/features/serviceWarnings";
import { compareActivate } from "../../../../components/host/compare";
import { sha256 } from "../../../../components/host/digest";
import { type TeamServiceFact } from "../../../../components/host/facts/teamServices";
import { loopDanger, loopNotes } from "../../../../components/host/notes/loop";
import { textsOf } from "../../../../components/host/notes/note";
import { renderActivate } from "../../../../components/host/render";
import { restartsDaemon } from "../../../../components/host/restart";
import { type ActivatePresent } from "../../../../components/host/spec";
import { RINGRIFT_SERVICES } from "../../../../components/ringrift/loop";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { factsInOrder } from "../../../../lab/simulation/factsInOrder";
import { planOf } from "../../host/plans";
import { readServices, specsWith } from "./read";

const LEADER = planOf({ name: "h1", coordinator: true, forwarded: true });
const VOTER = planOf({ name: "h2" });
const WORKER = planOf({ name: "vast-1", voter: false, supervisor: "own" });
const PLAN = {
  coordinator: "h1",
  hosts: new Map([LEADER, VOTER, WORKER].map((host) => [host.name, host])),
} as unknown as FleetPlan;

const LOOP = RINGRIFT_SERVICES["training-loop"];
const ENTRY = { command: "python train_a.py", hosts: "all" };

const serviceOf = ({ activate }: { activate: ActivatePresent }) => activate.release.services![0]!;

describe("a host's services", () => {
  it("leave the release of a host without any as it was", () => {
    const before = renderActivate(VOTER, { inventory: null, clusterToken: null });
    expect(specsWith(VOTER, RINGRIFT_SERVICES).activate).toEqual(before);
  });

  it("are chosen by leader, all or pattern, and their ports are covered", () => {
    const services = {
      ...RINGRIFT_SERVICES,
      a: ENTRY,
      b: { ...ENTRY, hosts: "vast-*", ports: [81] },
    };
    const firewall = { ports: [8770], interfaces: ["lo"], ipv4: [], ipv6: [] };
    const found = [LEADER, VOTER, WORKER].map((host) => {
      const { prepare, activate } = specsWith(host, services, { firewall });
      return [activate.release.services?.map(({ name }) => name), prepare.firewall?.ports];
    });
    expect(found).toEqual([
      [
        ["team-a", "team-training-loop"],
        [8770, 8790],
      ],
      [["team-a"], [8770, 8790]],
      [
        ["team-a", "team-b"],
        [81, 8770],
      ],
    ]);
  });

  it("never close the host's SSH port", () => {
    const host = planOf({ connection: { ...VOTER.connection, port: 2222 } });
    const firewall = { ports: [], interfaces: [], ipv4: [], ipv6: [] };
    const { prepare } = specsWith(host, { a: { ...ENTRY, ports: [2222] } }, { firewall });
    expect(prepare.firewall?.ports).toEqual([]);
  });

  it("have a runner that the daemon does not take for an orphaned job", () => {
    const { argv } = serviceOf(specsWith(LEADER, RINGRIFT_SERVICES));
    expect(argv.join(" ")).not.toMatch(/train|selfplay|gauntlet|loop/);
  });

  it("start after the daemon, within their memory", () => {
    const unitOn = (host = VOTER) =>
      serviceOf(specsWith(host, { a: { ...ENTRY, memory: "8G" } })).service;
    expect(unitOn()).toMatch(/After=ringrift-p2p-node.service\n[^]*\nMemoryMax=8G\n/);
    expect(unitOn(WORKER)).toContain("directory=/\npriority=1000\n");
  });

  it("restart with the daemon's commit, but not with another service", () => {
    const digest = serviceOf(specsWith(VOTER, { a: ENTRY })).digest;
    const source = { repository: "file:///r", commit: "a".repeat(40) };
    expect(serviceOf(specsWith(VOTER, { a: ENTRY }, { source })).digest).not.toBe(digest);
    expect(serviceOf(specsWith(VOTER, { a: ENTRY, b: ENTRY })).digest).toBe(digest);
  });
});

describe("the facts of services", () => {
  const specs = specsWith(VOTER, { a: ENTRY });
  const { digest, service } = serviceOf(specs);
  const installed = { digest, file: { digest: sha256(service) }, alterations: [], enabled: true };
  const factsWith = (changes: Partial<TeamServiceFact> = {}) => {
    const a = { condition: "running", wanted: true, installed, ...changes } as TeamServiceFact;
    return factsInOrder(specs.prepare, specs.activate, { teamServices: { a } });
  };

  it.each([
    ["changed", { a: { ...ENTRY, env: { A: 1 } } }],
    ["removed", {}],
  ])("make a %s service drift, which restarts no daemon", (_, services) => {
    const { activate } = specsWith(VOTER, services);
    expect(compareActivate(activate, factsWith()).map(({ what }) => what)).toContain(
      "p2p:services.a",
    );
    expect(restartsDaemon(activate, factsWith())).toBe(false);
  });

  it("make a crash a fault, but not a step-down; a run starts both again", () => {
    const standby = factsWith({ condition: "standby", why: "h1 leads now" });
    expect(compareActivate(specs.activate, standby)).toMatchObject([{ want: "running" }]);
    expect(judgeServices(standby)).toMatchObject([{ isFault: false, detail: "h1 leads now" }]);
    const crashed = factsWith({ condition: "crashed", why: "KeyError" });
    expect(compareActivate(specs.activate, crashed)).toMatchObject([{ is: "crashed: KeyError" }]);
    expect(judgeServices(crashed)).toMatchObject([{ name: "a", isFault: true }]);
  });
});

describe("warnings", () => {
  const warningsOf = (entry: object) =>
    serviceWarnings(readServices({ a: entry }), PLAN).join("\n");

  it("have nothing to say about RingRift's entry, or the manual's example", () => {
    expect(warningsOf(LOOP)).toBe("");
    const page = readFileSync(join(__dirname, "../../../../docs/operate/services.md"), "utf8");
    const example = parse(/```yaml\n([^`]*)```/.exec(page)![1]!) as {
      config: Record<string, object>;
    };
    expect(serviceWarnings(readServices(example.config["p2p:services"]), PLAN)).toEqual([]);
  });

  it.each([
    [{ ...ENTRY, hosts: "leadr" }, '"leadr" matches no host. Did you mean "leader"'],
    [{ ...ENTRY, env: { API_TOKEN: "abcdef" } }, "a.env.API_TOKEN: looks like a secret"],
    [{ ...ENTRY, command: "a https://me:pw@example.org" }, "a.command: looks like a secret"],
    [{ ...LOOP, hosts: "h?" }, "2 hosts would run the training loop"],
    [{ ...LOOP, env: {} }, "may replace the daemon, "],
    [{ ...LOOP, command: ["sh", "-c", "python -m scripts.master_loop"], env: {} }, "may replace"],
  ])("name doubtful entry %#", (entry, text) => {
    expect(warningsOf(entry)).toContain(text);
  });

  it.each([
    ["VAST_IDLE_ENABLED", "True", "destroy Vast.ai machines"],
    ["RINGRIFT_P2P_ISOLATION_ENABLED", "", "replace the daemon"],
    ["RINGRIFT_P2P_MAX_FAILURES", "5", "replace the daemon"],
    ["RINGRIFT_CLUSTER_P2P_RECOVERY_INTERVAL", "31536000", "restart other hosts' daemons"],
  ])("see that %s=%j does not protect", (name, value, danger) => {
    expect(loopDanger({ ...LOOP.env, [name]: value })).toMatch(
      new RegExp(`^may ${danger}[^,]*; set ${name}=\\w+$`),
    );
  });

  it("name a loop that the team runs itself", () => {
    const facts = { ownLoops: [{ kind: "unit" as const, id: "old.service", variables: {} }] };
    expect(textsOf(loopNotes(facts))).toEqual([
      expect.stringMatching(
        /^unit old.service runs a training loop .* left alone.* rents and destroys machines .* only a loop in p2p:services.* VAST_IDLE_ENABLED=false/,
      ),
    ]);
    const { services } = specsWith(LEADER, RINGRIFT_SERVICES).activate.release;
    expect(textsOf(loopNotes(facts, services))[0]).toContain("training-loop does not start until");
  });

  it("name the hosts that cannot limit memory or close ports", () => {
    const container = { upkeep: { changes: [], enforces: [] }, firewall: { able: false } };
    const services = readServices({ a: { ...ENTRY, memory: "1G", ports: [81] }, b: ENTRY });
    expect(unenforcedNotes(services, PLAN, new Map([["vast-1", container as never]]))).toEqual([
      expect.stringMatching(/^vast-1: p2p:services.a.memory is not enforced/),
      expect.stringMatching(/^vast-1: p2p:services.a.ports stay open \(81\)/),
    ]);
    expect(unenforcedNotes(services, PLAN, new Map(), false)).toEqual([
      expect.stringContaining("p2p:services.a.ports stay open (81): p2p:firewall is off"),
    ]);
  });
});

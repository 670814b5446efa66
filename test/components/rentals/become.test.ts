import { execFileSync } from "node:child_process";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { Features, type RunStart } from "../../../components/fleet/resources/feature";
import { pathsFeature } from "../../../components/paths/resources/feature";
import { selfProvisioning } from "../../../components/rentals/resources/selfProvisioning";
import {
  makeGoals,
  presentGoal,
  type HostGoal,
  type GoalOptions,
} from "../../../components/fleet/resources/goals";
import { type FleetConfig, readConfig } from "../../../components/fleet/resources/config";
import { loadInventory } from "../../../hosts/inventory";
import { inventoryCopy } from "../../../hosts/inventoryCopy";
import { hashNumber } from "../../../hosts/plan/number";
import { newEntry } from "../../../components/rentals/newEntry";
import { compareActivate, comparePrepare, factsRequest } from "../../../components/host/compare";
import { probeScript } from "../../../components/host/remoteText";
import { parseFacts } from "../../../components/host/verdict";
import { readPaths } from "../fleet/settings/readers";
import { planOptionsOf } from "../../../components/fleet/settings/planOptions";
import { Box } from "../host/box";

// Runs what a voter sends to a new node in an empty container. startKey.test.ts covers the transfer.
const FLEET = `p2p_voters: [h1]
hosts:
  h1: {ssh_host: 192.0.2.7, status: ready, p2p_enabled: true, ringrift_path: ~/ringrift/ai-service}
`;
const NAME = "vast-4711003";
const SECRET = "a fleet secret that was planted";
const obstacle = Box.obstacle();
const inBox = obstacle === null ? describe : describe.skip;
jest.setTimeout(900_000);

async function fleet(text: string) {
  const paths = readPaths(
    { enabled: true },
    { hasSecret: true, hasNetwork: true },
    () => undefined,
  );
  const config: FleetConfig = {
    ...readConfig(new pulumi.Config("none")),
    ...{ paths, firewall: null, fleetSecret: pulumi.secret(SECRET), healthSeconds: 300 },
    packageIndex: { kind: "wheelhouse", path: "/tmp/wheels" },
    selfProvisioning: {
      ...{ generation: 1, vast: { ringrift_path: "/srv/ringrift" }, runpod: null },
      ...{ vultr: null, hetzner: null, lambda: null, aws: null },
    },
  };
  const inventory = loadInventory(text, "hosts.yaml", planOptionsOf(config));
  const { plan } = inventory;
  if (!plan) throw new Error("no plan");
  const previous = { numbers: {}, leftNumbers: [] } as unknown as RunStart["previous"];
  const start = { config, inventory, plan, part: plan, previous, now: "2026-12-19T00:00:00Z" };
  const features = await Features.begin([pathsFeature], start);
  const options: GoalOptions = {
    ...{ ...features.forHosts(), config, token: { text: "a planted token", digest: "0123456789" } },
    inventory: inventoryCopy(text, plan, {
      copy: "without-ssh",
      isForwarded: true,
      hasTransfers: false,
    }),
  };
  const made = selfProvisioning(options, start);
  return { ...made, plan, wishes: makeGoals(plan, made.options) };
}

/** The response of the voter's forwarder: the staged text with the secrets from its own disk. */
async function handedOn(): Promise<string> {
  const { options, wishes } = await fleet(FLEET);
  const [voter] = wishes;
  if (voter?.prepare.state !== "present") throw new Error("no voter");
  const file = voter.prepare.files.find(({ path }) => path.endsWith("/paths/start-vast.json"));
  const text = options.staged?.get(file?.digest ?? "") ?? "";
  expect(text).not.toMatch(/planted/);
  const bundle = JSON.parse(text) as { secrets: { files: { path: string; content?: string }[] } };
  const own = new Map(voter.secrets?.files.map(({ path, content }) => [path, content]));
  for (const one of bundle.secrets.files) one.content = own.get(one.path) ?? "missing";
  return JSON.stringify(bundle);
}

describe("become.py", () => {
  it("gives 20 containers the numbers of the plan, all different", () => {
    const names = Array.from({ length: 20 }, (_, index) => `vast-${4_711_000 + index}`);
    const ask = `import json, runpy, sys; print(json.dumps([runpy.run_path(sys.argv[1])["number_of"](name) for name in sys.argv[2:]]))`;
    const program = join(__dirname, "..", "..", "..", "payload", "start", "become.py");
    const printed = execFileSync("python3", ["-IBc", ask, program, ...names], { encoding: "utf8" });
    expect(JSON.parse(printed)).toEqual(names.map(hashNumber));
    expect(new Set(names.map(hashNumber)).size).toBe(names.length);
  });
});

describe("selfProvisioning", () => {
  it("gives the bundle to voters only, and exports a key as a secret", async () => {
    const more =
      "  h2: {ssh_host: 192.0.2.8, status: ready, p2p_enabled: true, ringrift_path: ~/r}\n";
    const { wishes, outputs } = await fleet(FLEET + more);
    const has = wishes.map(({ name, prepare }) => [
      name,
      prepare.state === "present" && prepare.files.some(({ path }) => path.includes("/start-")),
    ]);
    expect(has).toEqual([
      ["h1", true],
      ["h2", false],
    ]);
    expect(await pulumi.isSecret(outputs.nodeKeys as pulumi.Output<unknown>)).toBe(true);
  });
});

inBox(obstacle ? `a container that becomes a node (not here: ${obstacle})` : "a container", () => {
  let box: Box;
  beforeAll(async () => {
    box = await Box.create();
    box.sh("cat > /run/bundle.json", await handedOn());
  });
  afterAll(() => box.destroy());

  const become = () =>
    box.sh(
      `python3 -I -c 'import json; bundle = json.load(open("/run/bundle.json")); exec(bundle["program"], {"bundle": bundle, "node": "${NAME}"})'`,
    );
  const started = () =>
    box.sh("cat /srv/ringrift/ai-service/data/started.json; pgrep -f [p]aths/forwarder.py");

  it("is healthy under the instance's name, and a second start changes nothing", () => {
    expect(become()).toContain(`${NAME} is a node of the fleet\n`);
    expect(box.sh("curl -s http://127.0.0.1:8770/health")).toContain(`"node_id": "${NAME}"`);
    const before = started();
    expect(before).toContain(`"--node-id", "${NAME}"`);
    expect(
      before + box.sh("cat /etc/ringrift/node.conf /opt/ringrift-p2p/paths/*.json"),
    ).not.toMatch(/not-yet-named|127\\.127\\.255\\.254/);
    expect(become()).toContain("activate: ok\n");
    expect(started()).toBe(before);
  });

  it("is added to the inventory without a restart", async () => {
    const { fleet: known } = loadInventory(FLEET, "hosts.yaml");
    const machine = {
      id: "4711003",
      endpoints: [{ host: "203.0.113.7", port: 40003 }],
      user: undefined,
    };
    const entry = { ...newEntry("vast", known ?? { hosts: new Map() }, machine, true) };
    const values = { ...entry, p2p_enabled: true, ssh_port: 40003, ringrift_path: "/srv/ringrift" };
    const { plan, wishes, options } = await fleet(`${FLEET}  ${NAME}: ${JSON.stringify(values)}\n`);
    const look = ({ prepare, activate, secrets }: HostGoal) => {
      const request = factsRequest(prepare, activate, secrets ?? null);
      const found = parseFacts(box.exec(probeScript(request)));
      if (!found.ok) throw new Error(found.error);
      return found.value;
    };
    const guess = wishes.find(({ name }) => name === NAME);
    const host = plan.hosts.get(NAME);
    if (!guess || host?.action !== "deploy") throw new Error("it is not deployed");
    // As in a run: the plan assumes a supervisor, and the first facts correct it.
    const wish = presentGoal(host, options, look(guess));
    const facts = look(wish);
    expect(compareActivate(wish.activate, facts)).toEqual([]);
    const drift = comparePrepare(wish.prepare, facts).map(({ what }) => what);
    expect(drift.filter((what) => !/distributed_hosts|nodes\.json|^agent$/.test(what))).toEqual([]);
  });
});

/** The leader's behaviour in the daemon, and the settings with which this product makes it work. */

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { renderPrepare } from "../../../components/host/render";
import { renderVoterFile } from "../../../components/host/voterFile";
import { inventoryCopy } from "../../../hosts/inventoryCopy";
import { planOf } from "../../components/host/plans";
import { eventually } from "../../eventually";
import { LEADS, type Node, node, program } from "./nodes";
import {
  checkout,
  cleanUp,
  getJson,
  prepareStandIns,
  type StandIn,
  temporaryFolder,
} from "./standIn";
import { ensurePython } from "./venv";

prepareStandIns();
afterEach(cleanUp);

interface Details {
  readonly lease: { readonly granted: boolean; readonly acks: number } | null;
  readonly announced_leader: string | null;
}
const detailsOf = async ({ at }: Node): Promise<Details> =>
  (await getJson(`http://${at}/status?no_cache=true`)).stand_in_details as Details;

describe("the leader's lease", () => {
  it("is granted only by the voters whose addresses are in config/cluster.yaml", async () => {
    const b = await node("b", "127.23.4.2", {});
    const a = await node("a", "127.23.4.1", LEADS, b.at);
    const refused = await eventually(async () => {
      const { lease } = await detailsOf(a);
      return (await getJson(`http://${a.at}/status`)).alive_peers === 1 && lease
        ? lease
        : undefined;
    });
    expect(refused).toMatchObject({ granted: false, acks: 1 });
    await eventually(() => a.stdout().includes("quorum not reached: 1/2 acks") || undefined);

    const file = renderVoterFile(planOf({ voterHosts: { b: "127.23.4.2" } })) ?? "";
    mkdirSync(join(a.dir, "config"), { recursive: true });
    writeFileSync(join(a.dir, "config", "cluster.yaml"), file);
    const granted = await eventually(async () => {
      const { lease } = await detailsOf(a);
      return lease?.granted ? lease : undefined;
    });
    expect(granted.acks).toBe(2);
    // Announced immediately after that.
    await eventually(async () => (await detailsOf(b)).announced_leader === "a" || undefined);
  });

  it.each([
    // Left by a daemon that used the tailnet before forwarders were enabled: nothing listens there any more.
    ["127.23.4.77", { granted: false, acks: 1 }],
    // Created by the launcher (test/payload/agent/test_environment.py).
    [null, { granted: true, acks: 2 }],
  ])(
    "is requested at %s if the daemon's notes say so, whatever is in cluster.yaml",
    async (tailscale_ip, lease) => {
      const b = await node("b", "127.23.4.2", {});
      const dir = checkout("hosts:\n  a: {}\n  b: {}\n");
      writeFileSync(
        join(dir, "config", "cluster.yaml"),
        renderVoterFile(planOf({ voterHosts: { b: "127.23.4.2" } })) ?? "",
      );
      mkdirSync(join(dir, "logs", "p2p_orchestrator"), { recursive: true });
      writeFileSync(
        join(dir, "logs", "p2p_orchestrator", "dynamic_registry.json"),
        JSON.stringify({ nodes: { b: { tailscale_ip } } }),
      );
      const a = await node("a", "127.23.4.1", LEADS, b.at, dir);
      const asked = await eventually(async () => {
        const { lease } = await detailsOf(a);
        return (await getJson(`http://${a.at}/status`)).alive_peers === 1 && lease
          ? lease
          : undefined;
      });
      expect(asked).toMatchObject(lease);
    },
  );
});

it("gives no work to a node that was not in its hosts file at its start, and the agent reports it", async () => {
  const dir = checkout("hosts:\n  a: {}\n  b: {}\n");
  const env = { RINGRIFT_STANDIN_CLAIM_SECONDS: "0.3" };
  const a = await node("a", "127.23.4.1", LEADS, "", dir);
  await node("b", "127.23.4.2", env, a.at);
  await node("c", "127.23.4.3", env, a.at);
  const refusals = () => a.stdout().match(/Rejected claim from unknown node: \w+/g) ?? [];
  await eventually(() => refusals()[0]);
  writeFileSync(
    join(dir, "config", "distributed_hosts.yaml"),
    "hosts:\n  a: {}\n  b: {}\n  c: {}\n",
  );
  const before = refusals().length;
  await eventually(() => refusals().length > before + 1 || undefined);
  const agent = join(__dirname, "..", "..", "..", "payload");
  const ask = `import sys; sys.path.insert(0, sys.argv[1]); from agent.facts import work; print(work.refused(sys.argv[2], 0))`;
  const { stdout } = spawnSync("python3", ["-Bc", ask, agent, dir], { encoding: "utf8" });
  expect(stdout).toBe("['c']\n");
});

it("starts selfplay on every node, listed or not, unless the hosts file forbids it", async () => {
  const dir = checkout("hosts:\n  a: {}\n  b: { selfplay_enabled: false }\n");
  const b = await node("b", "127.23.4.2", {});
  const c = await node("c", "127.23.4.3", {});
  const env = { ...LEADS, RINGRIFT_STANDIN_JOBS_SECONDS: "0.3" };
  const a = await node("a", "127.23.4.1", env, `${b.at},${c.at}`, dir);
  const jobs = ({ stdout }: StandIn) => stdout().match(/"POST \/start_job HTTP\/1.1" 200/g) ?? [];
  // By the second round, the leader knows both peers.
  await eventually(async () => {
    const { alive_peers } = await getJson(`http://${a.at}/status?no_cache=true`);
    return (alive_peers === 2 && jobs(c).length > 2) || undefined;
  });
  expect(jobs(b)).toEqual([]);
});

it("has a permanent rival when two nodes have the flag", async () => {
  const b = await node("b", "127.23.4.2", LEADS);
  const a = await node("a", "127.23.4.1", LEADS, b.at);
  const roles = await eventually(async () => {
    const all = await Promise.all(
      [a, b].map(({ at }) => getJson(`http://${at}/status?no_cache=true`)),
    );
    return all.every(({ alive_peers }) => alive_peers === 1)
      ? all.map(({ role }) => role)
      : undefined;
  });
  expect(roles).toEqual(["leader", "leader"]);
});

describe("the leader's deployer", () => {
  const INVENTORY =
    "hosts:\n  a: { ssh_host: 127.23.4.9 }\n  b: { ssh_host: 127.23.4.8, ssh_port: 2222 }\n";

  /** The logins that the leader attempts as soon as it leads, recorded by a fake `ssh`. */
  async function loginsWith(copy: "whole" | "without-ssh"): Promise<string> {
    const seen = join(temporaryFolder(), "seen");
    const path = program("ssh", `#!/bin/sh\necho "$*" >> ${seen}\n`);
    const env = { ...LEADS, PATH: `${path}:/usr/bin:/bin` };
    const dir = checkout(
      inventoryCopy(
        INVENTORY,
        { hosts: new Map(), coordinator: "a" },
        { copy, isForwarded: false, hasTransfers: false },
      ) ?? "",
    );
    const leader = await node("a", "127.23.4.1", env, "", dir);
    await eventually(() => leader.stdout().includes("P2P COVERAGE") || undefined);
    return existsSync(seen) ? readFileSync(seen, "utf8") : "";
  }

  it("replaces daemons over SSH when the copy of the inventory has SSH details", async () => {
    expect(await loginsWith("whole")).toMatch(/-p 2222 .*@127\.23\.4\.8 -- .*fuser -k 8770\/tcp/s);
  });

  it("logs in nowhere without SSH details in the copy", async () => {
    expect(await loginsWith("without-ssh")).toBe("");
  });
});

describe("a tailscale command on the daemon's PATH", () => {
  /** Address to which the leader would announce itself, for a peer seen at its loopback address; nothing is sent. */
  function announcedTo(path: string): string {
    const text = `
import asyncio
from types import SimpleNamespace as Some
from scripts.p2p.leadership import Leadership
from scripts.p2p.tailnet import tailnet_address
seen = []
async def post(address, path, **body): seen.append(address.host)
peer = Some(node_id="b", scheme="http", host="127.64.0.2", port=8770, reported_host="100.64.0.2", reported_port=8770)
own = Some(node_id="a", host=tailnet_address() or "127.64.0.1")
members = Some(own=own, alive=lambda: [peer])
asyncio.run(Leadership(None, members, Some(post=post))._announce())
print(*seen)`;
    const env = { PATH: path, PYTHONPATH: checkout() };
    const { stdout, stderr } = spawnSync(ensurePython(), ["-Bc", text], { env, encoding: "utf8" });
    return stdout.trim() || stderr;
  }

  it("makes it bypass the forwarder, unless ours comes first", () => {
    const theirs = program("tailscale", "#!/bin/sh\necho 100.64.0.1\n");
    const { files } = renderPrepare(planOf({ forwarded: true }), {
      inventory: null,
      clusterToken: null,
    });
    const file = files.find(({ path }) => path.endsWith("/tailscale"));
    const ours = program("tailscale", file && "text" in file ? file.text : "");
    expect(announcedTo(`${theirs}:/usr/bin:/bin`)).toBe("100.64.0.2");
    expect(announcedTo(`${ours}:${theirs}:/usr/bin:/bin`)).toBe("127.64.0.2");
  });
});

/** Games, models and training data between a machine and a container that can only dial out. */

import { parse } from "yaml";
import { type LabFleet } from "./labFleet";
import { type SharedLab } from "./sharedLab";

const SERVICE = "~/ringrift/ai-service";
const DAEMON_PATH = `PATH=$(python3 -c "import json; print(json.load(open('/opt/ringrift-p2p/current/release.json'))['launch']['environment']['PATH'])")`;

interface Copy {
  readonly preferred_leader: string;
  readonly hosts: Record<string, Record<string, string>>;
}

const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

/** Needs h4 and c2, not yet deployed and without forwarders; leaves them converged, with h4 as the leader and relay. */
export function transferTests(lab: SharedLab): void {
  let fleet: LabFleet;
  let copy: Copy;

  /** A path on a node, as the daemon builds it from its copy of the inventory. */
  function remote(node: string, path: string): string {
    const { ssh_user, tailscale_ip, ringrift_path } = copy.hosts[node] ?? {};
    return `${ssh_user}@${tailscale_ip}:${ringrift_path}/${path}`;
  }

  const asDaemon = (host: string, command: string) =>
    fleet.on(host, `cd ${SERVICE}; export ${DAEMON_PATH}; ${command} 2>&1; echo "exit $?"`);

  async function make(host: string, path: string): Promise<string> {
    const file = `${SERVICE}/${path}`;
    return fleet.on(
      host,
      `mkdir -p $(dirname ${file}); head -c 3M /dev/urandom | tee ${file} | cksum`,
    );
  }

  beforeAll(async () => {
    fleet = lab();
    fleet.edit(["elo_sync"], undefined);
    fleet.edit(["preferred_leader"], undefined);
    fleet.edit(["hosts", "h4", "role"], "coordinator");
    fleet.edit(["hosts", "c2", "nat_blocked"], true);
    await fleet.on("c2", "rm -f /usr/bin/rsync");
    await make("c2", "ai-service/data/games/old.jsonl");
    await make("c2", "ai-service/models/old.pth");
  });

  it("says without forwarders that models will not arrive, and counts misplaced files", async () => {
    const { stdout, stderr } = await fleet.pulumi("preview");
    expect(oneLine(stdout + stderr)).toContain("models will not reach the leader");
    expect(oneLine(stdout + stderr)).toContain("move 2 files out of ai-service/ai-service");
  });

  it("shows the new access in preview, and sets it up in one run", async () => {
    fleet.configure("p2p:paths", undefined);
    fleet.configure("p2p:relay", "on");
    // No rule of the preset may copy the files that these tests fetch.
    fleet.configure("p2p:ringrift", false);
    const { stdout } = await fleet.pulumi("preview");
    expect(oneLine(stdout)).toContain("other nodes may read /root/ringrift/ai-service/models and");
    const printed = oneLine(await fleet.mustUp());
    expect(printed).not.toContain("will not reach");
    expect(printed).toContain("p2p:copies has no rules");
    expect(oneLine((await fleet.pulumi("preview")).stdout)).not.toContain("has no rules");
    expect(await fleet.steps()).toEqual([]);
    expect(await fleet.on("c2", `cd ${SERVICE}; ls data/games/old.* models/old.*`)).toBe(
      "data/games/old.jsonl\nmodels/old.pth",
    );
    copy = parse(await fleet.on("c2", `cat ${SERVICE}/config/distributed_hosts.yaml`)) as Copy;
  });

  it("lets the leader fetch a model from the container", async () => {
    const checksum = await make("c2", "models/new.pth");
    const ssh = "ssh -p 22 -i ~/.ssh/id_cluster -o StrictHostKeyChecking=no -o ConnectTimeout=30";
    const fetch = `rsync -az --timeout=120 -e '${ssh}' ${remote("c2", "models/new.pth")} models/`;
    expect(await asDaemon("h4", `${fetch} && cksum < models/new.pth`)).toBe(`${checksum}\nexit 0`);
  });

  it("lets the container fetch training data from the leader", async () => {
    const checksum = await make("h4", "data/training/new.npz");
    const source = remote(copy.preferred_leader, "data/training/new.npz");
    const fetch = `rsync -az --timeout=60 ${source} data/training/new.npz`;
    expect(await asDaemon("c2", `${fetch} && cksum < data/training/new.npz`)).toBe(
      `${checksum}\nexit 0`,
    );
  });

  it("refuses the daemon's pushes, and its pull of another node's inventory", async () => {
    const push = `rsync -az models/old.pth ${remote("h4", "models/")}`;
    expect(await asDaemon("c2", push)).toContain("h4: access is read-only");
    const pull = `rsync -az ${remote("h4", "config/distributed_hosts.yaml")} /tmp/`;
    expect(await asDaemon("c2", pull)).toContain("distributed_hosts.yaml is outside");
  });

  it("keeps other programs from taking their own host for another node", async () => {
    const said = await fleet.on("h4", `ssh ${copy.hosts["c2"]?.["tailscale_ip"]} true 2>&1; true`);
    expect(said).toContain("has no SSH");
  });
}

/** What jobs get on real hosts: the image's environment, the team's settings, and shared memory that outlasts a logout. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { waitForLogin } from "../../lab/hosts/boot";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { findInFolder, findOnHost } from "./secretSearch";

const HOSTS = ["h1", "c2"];
const [FOR_ALL, FOR_MACHINES] = ["planted-for-all-7f3a", "planted-for-machines-9c1e"];

const INVENTORY = `p2p_voters: [h1]
hosts:
  h1:
    ssh_host: 10.77.0.11
    p2p_public_host: 10.77.0.11
    ssh_user: ubuntu
    ringrift_path: ~/ringrift/ai-service
    p2p_enabled: true
    role: coordinator
    gpu: A10
    training_enabled: true
  c2:
    ssh_host: 10.77.0.22
    ringrift_path: ~/ringrift/ai-service
    p2p_enabled: true
    is_container: true
    gpu: RTX 4090
    p2p_env: { BATCH: 64 }
`;

/** Its sshd overwrites the variables of the container's command, so `up` finds them only in the file. */
const GPU_IMAGE = `python3 -m venv --without-pip --system-site-packages /opt/image
site=$(echo /opt/image/lib/python3.*/site-packages)
printf '%s\\n' 'class cuda: is_available = lambda: True' 'class from_numpy(list): numpy = list.copy' > $site/torch.py
echo '__version__, ones = "2.2.6", lambda count, kind: [1] * count' > $site/numpy.py
variables='PATH=/opt/image/bin:/usr/sbin:/usr/bin:/sbin:/bin LD_LIBRARY_PATH=/opt/lib CUDA_VISIBLE_DEVICES=1 HF_TOKEN=owners'
sed -i "1a export $variables" /usr/local/sbin/container-start
printf '%s\\n' $variables > /etc/environment`;

/** Logins reach logind, which then ends a user at once with the last logout. */
const LOGIND = `sudo sh -ec 'apt-get update; apt-get install -y libpam-systemd
echo UserStopDelaySec=0 >> /etc/systemd/logind.conf; systemctl restart systemd-logind'`;

onLab("jobs", () => {
  const folder = mkdtempSync(join(tmpdir(), "jobs-"));
  let fleet: LabFleet;

  /** Runs a command on a host without a login. */
  const inside = async (host: string, command: string): Promise<string> =>
    (await fleet.lab.inside(host, ["sh", "-c", command])).stdout.trim();

  async function environmentOf(host: string): Promise<Record<string, string>> {
    const daemon = "$(pgrep -of '^/opt/ringrift-p2p/venv/bin/python scripts/p2p_orchestrator')";
    const lines = (await inside(host, `tr '\\0' '\\n' < /proc/${daemon}/environ`)).split("\n");
    return Object.fromEntries(lines.map((line) => line.split(/=(.*)/, 2) as [string, string]));
  }

  async function setSecret(path: string, value: string): Promise<void> {
    const set = await fleet.pulumi("config", "set", "--secret", "--path", path, value);
    expect(set.stderr).toBe("");
  }

  /** Whether a file in ubuntu's shared memory is still there after a login and logout. */
  async function survivesLogout(): Promise<boolean> {
    await fleet.on("h1", "touch /dev/shm/batch");
    const isSettled = async () => {
      const state = await inside("h1", "loginctl show-user ubuntu --value -p State");
      return state === "" || state === "lingering";
    };
    await until(isSettled, 60_000, 200);
    return (await inside("h1", "ls /dev/shm")).includes("batch");
  }

  beforeAll(async () => {
    const files = {
      inventory: join(folder, "fleet.yaml"),
      machines: join(folder, "machines.yaml"),
    };
    writeFileSync(files.inventory, INVENTORY);
    writeFileSync(
      files.machines,
      "h1: { kind: systemd, modules: true }\nc2: { kind: bare, modules: true }\n",
    );
    fleet = await LabFleet.up(files);
    fleet.environment["P2P_ALLOW_QUORUM_LOSS"] = "true";
    await Promise.all([
      fleet.stopQuickly(HOSTS),
      fleet.on("h1", LOGIND),
      fleet.on("c2", GPU_IMAGE),
    ]);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("lose their shared memory with a logout, on a host that was not deployed", async () => {
    expect(await survivesLogout()).toBe(false);
  });

  it("get the team's settings, and ask for no package that the stand-in does not import", async () => {
    await setSecret("p2p:secretEnv.STORE_KEY", FOR_ALL);
    await setSecret("p2p:secretEnv.h*.ADMIN_KEY", FOR_MACHINES);
    await setSecret("p2p:secretEnv.lambda-*.ADMIN_KEY", FOR_MACHINES);
    fleet.configure("p2p:env", { BATCH: 32, VERBOSE: true });
    fleet.configure("p2p:requirements", ["prometheus_client"]);
    const printed = await fleet.mustUp();
    expect(printed).toContain('p2p:secretEnv: "lambda-*" matches no host');
    expect(printed).not.toContain("lacks");
    const common = { VERBOSE: "true", STORE_KEY: FOR_ALL };
    expect(await environmentOf("h1")).toMatchObject({
      ...common,
      BATCH: "32",
      ADMIN_KEY: FOR_MACHINES,
    });
    expect(await environmentOf("c2")).toMatchObject({ ...common, BATCH: "64" });
    await fleet.on("c2", "/opt/ringrift-p2p/venv/bin/python -Bc 'import torch, prometheus_client'");
  });

  it("have their secrets in one file and in the daemon's environment, and nowhere else", async () => {
    expect(await findOnHost(fleet.lab, "h1", FOR_MACHINES)).toEqual([
      expect.stringMatching(/^\/etc\/ringrift\/secret-env-\w{8}$/),
      "process environ",
    ]);
    expect(await findOnHost(fleet.lab, "c2", FOR_MACHINES)).toEqual([]);
    expect(findInFolder(fleet.lab.directory.file("state"), FOR_ALL)).toEqual([]);
    expect(fleet.said).not.toContain("planted-for");
  });

  it("keep their shared memory after a logout", async () => {
    expect(await survivesLogout()).toBe(true);
  });

  it("get the same environment from up and from the container's start", async () => {
    const first = await environmentOf("c2");
    expect(first).toMatchObject({ LD_LIBRARY_PATH: "/opt/lib", CUDA_VISIBLE_DEVICES: "1" });
    expect(first["PATH"]).toContain("/opt/ringrift-p2p/venv/bin:/opt/image/bin:");
    expect(first).not.toHaveProperty("HF_TOKEN");
    const bootId = () => inside("c2", "cat /proc/sys/kernel/random/boot_id");
    const before = await bootId();
    await fleet.lab.restart("c2");
    await waitForLogin(fleet.lab, fleet.lab.machine("c2"));
    // A container of the lab keeps its boot ID, as Docker's do.
    expect(await bootId()).toBe(before);
    expect(await fleet.restarted("c2", null)).toBe(true);
    expect(await environmentOf("c2")).toEqual(first);
    // supervisord reports the daemon as starting for its first five seconds.
    await until(async () => (await fleet.steps()).length === 0, 30_000, 1000);
    expect(await fleet.steps()).toEqual([]);
  });

  it("make the run yellow if they import a package that a host lacks", async () => {
    fleet.configure("p2p:env", { RINGRIFT_STANDIN_JOBS_IMPORT: "torch, fastapi" });
    await fleet.mustUp();
    expect((await fleet.pulumi("preview")).stdout).toContain("c2 lacks fastapi; h1 lacks torch");
  });

  it("lose a secret that no longer matches their host, and leaving ends the lingering", async () => {
    await fleet.pulumi("config", "rm", "--path", "p2p:secretEnv.STORE_KEY");
    await fleet.mustUp();
    expect(await findOnHost(fleet.lab, "c2", FOR_ALL)).toEqual([]);
    expect(await findOnHost(fleet.lab, "h1", FOR_ALL)).toEqual([]);
    fleet.configure("p2p:state", "absent");
    await fleet.mustUp();
    expect(await inside("h1", "ls /var/lib/systemd/linger /etc/ringrift/*")).not.toMatch(
      /ubuntu|secret-env/,
    );
  });
});

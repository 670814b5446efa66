/** Tests what every service manager has to do for the daemon. support.soak.test.ts runs them on each kind of host. */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { compareActivate, factsRequest } from "../../components/host/compare";
import { BASE, SERVICE } from "../../components/host/names";
import { renderActivate, renderPrepare } from "../../components/host/render";
import { type Lab } from "../../lab/fleet/lab";
import { rootFromOutside } from "../../lab/hosts/boot";
import { planOf } from "../components/host/plans";
import { eventually } from "../eventually";
import { AgentOnLab } from "./agentOnLab";

const FOLDER = "/srv/ai-service";
const UNIT = `/etc/systemd/system/${SERVICE}.service`;
const PAUSE = 500;

export const CONTROL = {
  systemd: "systemctl",
  supervisord: "supervisorctl",
  own: `${BASE}/venv/bin/python -m supervisor.supervisorctl -c ${BASE}/supervisor/supervisord.conf`,
};

/** The daemon tells which jobs and which files in `data` it has met at its start. */
interface DaemonState {
  readonly pid: number;
  readonly met: string[];
  readonly data: string[];
}

/** Boots a host with the systemd of another Debian release, and returns its version. */
export async function installSystemd(lab: Lab, host: string, release: string): Promise<number> {
  const agent = new AgentOnLab(lab, host);
  const script = join(__dirname, "fixtures/fetch-systemd.sh");
  execFileSync("bash", [script, release, rootFromOutside(lab, host)]);
  const options = "-qqy --allow-downgrades -o Dpkg::Options::=--force-confold";
  await agent.on(`DEBIAN_FRONTEND=noninteractive apt-get ${options} install ./*.deb && rm ./*.deb`);
  await lab.restart(host);
  return parseInt(await agent.on("systemctl show --value -p Version"));
}

export function managerPromises(
  lab: () => Lab,
  host: string,
  supervisor: keyof typeof CONTROL,
): void {
  const plan = planOf({
    name: host,
    supervisor,
    connection: { ...planOf().connection, user: "root" },
    provider: supervisor === "own" ? "vast" : "x",
    aiServicePath: FOLDER,
    listen: "127.0.0.1",
    voterHosts: {},
  });
  const index = { kind: "index", url: "http://10.77.0.1:8080/simple/" } as const;
  const options = { inventory: null, clusterToken: null, index, stopSeconds: 10 };
  const [prepare, activate] = [renderPrepare(plan, options), renderActivate(plan, options)];
  const agent = () => new AgentOnLab(lab(), host);
  const on = (command: string) => agent().on(`cd ${FOLDER}; ${command}`);
  const control = (verb: string) => `${CONTROL[supervisor]} ${verb} ${SERVICE}`;
  const facts = () => agent().facts(factsRequest(prepare, activate, null));
  const drift = async () => compareActivate(activate, await facts()).map(({ is }) => is);
  const up = async () => expect((await agent().run("activate", activate)).error).toBeUndefined();
  const daemon = (other?: number) =>
    eventually(async () => {
      const state = JSON.parse(await on("curl -sf 127.0.0.1:8770/health")) as DaemonState;
      return state.pid === other ? undefined : state;
    }, PAUSE);
  const crash = async () => {
    const { pid } = await daemon();
    await on(`kill -9 ${pid}`);
    return pid;
  };

  beforeAll(async () => {
    const input = readFileSync(join(__dirname, "fixtures/managed_daemon.py"), "utf8");
    await agent().on(`mkdir -p ${FOLDER}/scripts ${FOLDER}/data`);
    await lab().ssh(host, `cat > ${FOLDER}/scripts/p2p_orchestrator.py`, { input });
    await agent().stage();
    expect((await agent().run("prepare", prepare)).error).toBeUndefined();
    await up();
  });

  it("ends a crashed daemon's jobs before the next one starts, and no others", async () => {
    const bystander = await on("sleep 7777 >/dev/null 2>&1 & echo $!");
    expect(await on("pgrep -cfx 'sleep 7777'")).toBe("3");
    expect((await daemon(await crash())).met).toEqual([bystander]);
    await on(`kill ${bystander}`);
  });

  it("starts a daemon whose stop is still under way", async () => {
    await on(`touch slow; ${control("restart")}`);
    const { pid } = await daemon();
    await on(`rm slow; ${control("stop")} >/dev/null 2>&1 &`);
    await eventually(async () => (await facts()).service?.state === "stopped" || undefined);
    await up();
    expect((await daemon()).pid).not.toBe(pid);
  });

  it("reports the error of the last exit, and none after a stop", async () => {
    const faults = [
      ["raise KeyError(1)", "KeyError: 1"],
      ["sys.exit(3)", "exited with status 3"],
      ["sys.exit(0)", "exited with status 0"],
      ["os.abort()", "killed by SIGABRT"],
    ];
    for (const [at, [fault, error]] of faults.entries()) {
      await on(`echo '${fault}' > fault.py`);
      if (at === 0) await crash();
      await eventually(async () => expect((await facts()).lastError).toBe(error) ?? true, PAUSE);
    }
    await on("rm fault.py");
    await up();
    await on(control("stop"));
    await eventually(async () => expect((await facts()).lastError).toBeNull() ?? true, PAUSE);
    await up();
  });

  // Containers may not mount anything.
  if (supervisor === "systemd")
    it("waits for a declared mount at a start, and stops nothing without it", async () => {
      await on(
        `mkdir -p /srv/volume/queue; echo '/srv/volume ${FOLDER}/data none bind' >> /etc/fstab`,
      );
      const pid = await crash();
      const log = `{ cat /var/log/ringrift-p2p/daemon.log || journalctl -u ${SERVICE}; } | tail -n 2`;
      await eventually(() => on(`${log} | grep 'data is not mounted'`), PAUSE);
      await on(`mount ${FOLDER}/data`);
      const started = await daemon(pid);
      expect(started.data).toEqual(["queue"]);
      await on("umount data");
      const verdict = await agent().run("activate", { ...activate, restart: true });
      await on("sed -i '$d' /etc/fstab");
      expect([verdict.outcome, await daemon()]).toEqual(["blocked", started]);
    });

  if (supervisor === "systemd")
    it("takes no other unit for drift, but finds an edit that was loaded and reverted", async () => {
      const { pid } = await daemon();
      await on(`cd /etc/systemd/system; mkdir -p service.d; echo '[Service]' > service.d/all.conf
printf '[Service]\\nExecStart=/bin/true\\n[Install]\\nWantedBy=multi-user.target\\n' > other.service`);
      const enableOther = "systemctl --no-reload reenable other.service";
      await on(enableOther);
      expect(await drift()).toEqual([]);
      await up();
      expect(await on(control("show --value -p NeedDaemonReload"))).toBe("yes");
      const edits = [
        [`sed -i '/^Type=/a Nice=5' ${UNIT}`, `sed -i /^Nice=/d ${UNIT}`],
        [`mkdir ${UNIT}.d; printf '[Service]\\nNice=5\\n' > ${UNIT}.d/a.conf`, `rm -r ${UNIT}.d`],
      ];
      for (const [edit, revert] of edits) {
        await on(`${edit}; systemctl daemon-reload; ${revert}; ${enableOther}`);
        expect(await drift()).toEqual(["changed since systemd has read it"]);
        await up();
        expect([await drift(), await on(control("show -p Nice"))]).toEqual([[], "Nice=0"]);
      }
      expect((await daemon()).pid).toBe(pid);
    });

  it("starts the daemon after a boot on a full disk, once there is room", async () => {
    await on(`echo 'Path("room").write_text("x" * 10**7)' > fault.py`);
    await lab().break(host, "disk-full");
    await lab().restart(host);
    await expect(on("curl -sf 127.0.0.1:8770/health")).rejects.toThrow();
    await lab().heal(host);
    await daemon();
    await on("rm fault.py room");
  });
}

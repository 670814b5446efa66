/** A fleet that is in use is taken over and given back, only by the commands that the product prints. */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { request } from "../../lab/fleet/onHosts";
import { silent } from "../../lab/fleet/progress";
import { trainOnce } from "../../lab/fleet/training";
import { until } from "../../lab/fleet/until";
import { startOldFleet } from "../../lab/inUse/start";
import { read } from "../docs/pages";
import { installPackage } from "../package/installed";
import { LabFleet } from "./labFleet";
import { preferLab } from "./preferLab";
import { takeoverCommands } from "./printedSteps";
import { Reader } from "./reader";
import { smallLab } from "./smallLab";

/** These run under a job or a unit, a cron job of root's in ubuntu's checkout, and a loop with another ID. */
const VOTERS = ["h1", "h4", "h5"];
/** The containers have a program of supervisord, and a start script. */
const HOSTS = [...VOTERS, "c1", "c2"];
const MANAGERS =
  "/etc/ringrift/node.conf /etc/cron.d/team /etc/supervisor/conf.d/team.conf /root/onstart.sh config/distributed_hosts.yaml";
/** A further manager, which lies in the checkout, has an alias, and was added to a target by hand. */
const LINKED_UNIT = `printf '%s\\n' [Service] 'ExecStart=/bin/sleep 99999' [Install] WantedBy=multi-user.target Alias=keep.service > ringrift-keepalive.service
systemctl enable --now "$PWD/ringrift-keepalive.service"; systemctl add-wants timers.target ringrift-keepalive`;
const LINKS =
  "find /etc/systemd/system -lname '*keepalive*' -printf '%p %l\\n' | sort; systemctl is-active ringrift-keepalive";
const MODEL = "models/canonical_square19_4p.pth";
const TRAINING = "python3 -m app.training.train";

/** @param leader a Mac has a LaunchAgent as its old manager, and a Linux machine has a unit */
export function takeoverTests(leader: "mac" | "linux"): void {
  const mac = leader === "mac" ? "h1" : undefined;
  let folder: string;
  let fleet: LabFleet;
  let reader: Reader;
  /** The output of the last command. */
  let said = "";
  let installed: Record<string, string>;
  let loop: string;

  const asRoot = async (host: string, script: string): Promise<string> => {
    const inCheckout = `cd ${fleet.lab.machine(host).checkout}; ${script}`;
    return (await fleet.lab.inside(host, ["bash", "-c", inCheckout])).stdout.trim();
  };
  const idOf = async (host: string) =>
    (await request<{ node_id: string }>(fleet.lab, fleet.lab.machine(host), "/health"))?.node_id;
  const loopProcess = () =>
    asRoot("h1", "ps -axo pid=,command= | awk '/[m]aster_loop.py/ { print $1 }'");

  /** Describes a host's old managers, and the daemon once it answers. Cron may take a minute. */
  async function oldState(host: string): Promise<string> {
    const id = await until(async () => (await idOf(host)) ?? null, 180_000, 2_000);
    const daemon =
      host === mac
        ? "ps -o uid=,command= -p $(lsof -t -iTCP:8770); ls /Users/*/Library/LaunchAgents"
        : "ps -o user=,args= -p $(ss -Hltnp 'sport = :8770' | grep -oP 'pid=\\K\\d+')";
    const rest = `md5sum ${MANAGERS}; systemctl is-enabled ringrift-p2p; nft list tables; ${LINKS}`;
    return `${id} ${await asRoot(host, `${daemon}; ${rest}`)}`;
  }

  /** Runs the commands with which the last output has ended. The manual has to show each of them. */
  async function follow(count = Infinity): Promise<void> {
    const lines = takeoverCommands(said);
    if (lines.length === 0) throw new Error(`no next step in:\n${said}`);
    for (const line of lines.slice(0, count)) {
      for (const command of line.split(" && "))
        expect(read("docs/start/takeover.md")).toContain(
          command.replace(/ --stack prod| c1$/g, ""),
        );
      // A preview ends with 1 while hosts would be held.
      said = line.endsWith("preview") ? (await reader.run(line)).stdout : await reader.paste(line);
    }
  }

  async function followWithMajority(): Promise<void> {
    let isDone = false;
    const run = follow().finally(() => (isDone = true));
    const watch = async (): Promise<void> => {
      // A daemon takes three seconds to start, so no restart falls between two looks.
      for (; !isDone; await sleep(1_500))
        expect((await Promise.all(VOTERS.map(idOf))).filter(Boolean).length).toBeGreaterThan(1);
    };
    await Promise.all([run, watch()]);
  }

  async function expectModel(): Promise<void> {
    for (const host of ["h1", "c1"]) await asRoot(host, "rm -f models/candidate_* data/training/*");
    expect(await trainOnce(fleet.lab, "c1")).toMatchObject({ leader: "h1" });
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "takeover-"));
    installPackage(folder);
    const files = smallLab(folder, { hosts: HOSTS, voters: VOTERS, mac });
    fleet = await LabFleet.up({ ...files, inUse: true });
    preferLab(fleet.lab.id);
    // Only the test's own jobs run, so that it knows which hosts train. A deployer has only its first round.
    const knobs =
      "STOP_SECONDS=1 START_SECONDS=3 CLAIM_SECONDS=2 JOBS_SECONDS=9999 DEPLOY_SECONDS=9999";
    for (const host of HOSTS)
      await asRoot(host, `printf 'RINGRIFT_STANDIN_%s\\n' ${knobs} > .env.local`);
    await startOldFleet(fleet.lab, silent);
    await asRoot("h4", LINKED_UNIT);
    reader = new Reader(fleet.lab, join(folder, "home"), folder);
    reader.useVault();
    reader.replacements["fleet up"] = "fleet up --skip-preview";
    cpSync(files.inventory, join(reader.project, "distributed_hosts.yaml"));
    installed = Object.fromEntries(
      await Promise.all(HOSTS.map(async (host) => [host, await oldState(host)] as const)),
    );
    loop = await loopProcess();
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("trains before anything is changed", expectModel);

  it("is led from fleet init to a preview that names what will change, and what will stay", async () => {
    said = await reader.paste("pulumi login --local", "npx fleet init");
    await follow(1);
    await follow();
    const text = said.replace(/\s+/g, " ");
    expect(text).toContain("from h5.internal to h5");
    expect(text).toContain("ubuntu cannot write the daemon's files, which root owns");
    expect(text).toContain("/etc/cron.d/team:2 starts or kills the daemon, but also runs tar");
    expect(text).toMatch(/h4: its takeover will disable unit ringrift-keepalive.service; cron /);
    expect(text).toContain("while the old leader h1 runs, it kills the daemons of h4, h5");
    expect(text).toContain(`c1: these models are newer here than on h1: ${MODEL}`);
    expect(text).toMatch(/does not get the old one's ADDRESS, CODE, /);
  });

  it("gets an old daemon back whose successor does not start", async () => {
    await asRoot(
      "c2",
      `sed -i '1a import sys; assert "ringrift-p2p" not in sys.prefix' scripts/p2p/__init__.py`,
    );
    const { code, stdout } = await reader.run("npx fleet up --limit c2");
    await asRoot("c2", "sed -i 2d scripts/p2p/__init__.py");
    expect([code, stdout.replace(/\s+/g, " ")]).toEqual([
      1,
      expect.stringContaining("rolled back to the old daemon, which is healthy again"),
    ]);
    expect(await oldState("c2")).toBe(installed.c2);
  });

  it("takes over one worker, which trains for the old leader", async () => {
    await follow();
    expect(said).toMatch(/^changed +1 c1$/m);
    expect(said).toContain("Voters: 2 of 3 are alive");
    await expectModel();
  });

  it("takes over the voters while a majority answers, and leaves a host that trains", async () => {
    await asRoot("c2", `echo 'import time; time.sleep(9999)' > app/training/train.py`);
    await fleet.on("c2", `cd ringrift/ai-service; setsid -f ${TRAINING} > /dev/null 2>&1`);
    await followWithMajority();
    expect(said).toMatch(/^deferred +1 c2$/m);
    expect(await Promise.all(VOTERS.map(idOf))).toEqual(VOTERS);
    expect(await oldState("c2")).toBe(installed.c2);
    await expectModel();
    for (const host of ["h4", "h5"])
      expect(await asRoot(host, "systemctl show -p NRestarts ringrift-p2p-node")).toBe(
        "NRestarts=0",
      );
    expect(await asRoot("h4", "systemctl show -p MainPID ringrift-keepalive")).toBe("MainPID=0");
    expect(await asRoot("c2", `pkill --count -f '^${TRAINING}'`)).toBe("1");
    await follow();
  });

  it("ends with forwarders and copies, and is yellow only for the ports of the team's own loop", async () => {
    await followWithMajority();
    expect(said.slice(said.lastIndexOf("Fleet: ")).replace(/\s+/g, " ")).toMatch(
      /^Fleet: yellow.* h4, h5 until you restart it/,
    );
    await expectModel();
    expect(await asRoot("h1", "grep -c ssh_host: config/distributed_hosts.yaml")).toBe("0");
    expect(await asRoot("h1", "ps -axo command=")).toContain("/copier.py");
    await until(async () => (await asRoot("c1", `cat ${MODEL}`)) === "older", 180_000, 1000);
    expect(await asRoot("c1", `cat ${MODEL} data/displaced/${MODEL}`)).toBe("older\nnewer");
    expect([loop, await loopProcess()]).toEqual([expect.stringMatching(/^\d+$/), loop]);
    await asRoot("h1", `kill -KILL ${loop}`);
    // launchd starts the loop again, which then has no SSH logins, but still lacks our guard.
    await until(async () => (await asRoot("h1", "lsof -t -iTCP:8790 || true")) !== "", 180_000);
    expect((await reader.paste("npx fleet up")).replace(/\s+/g, " ")).toMatch(
      /Fleet: yellow \(h1: ports [\d, ]+ listen on all addresses, without a login\)/,
    );
  });

  it("goes back for one host, and then for all", async () => {
    const [, setting = "", up = ""] =
      /back: `(.*?)`, and then `(.*?)`/.exec(said.replace(/\s+/g, " ")) ?? [];
    // The old leader kills unhealthy daemons again, as it did before the takeover.
    for (const host of ["h4", "h5"]) await asRoot(host, "sed -i /STANDIN_HEALTHY/d .env.local");
    await reader.paste(setting, `${up} --limit h5`);
    expect(await idOf("h5")).toBe("h5.internal");
    expect(await oldState("h5")).toBe(installed.h5);
    expect(await oldState("h4")).not.toBe(installed.h4);
    expect(await reader.paste(up)).toMatch(/^Fleet: green/m);
    for (const host of HOSTS) expect(await oldState(host)).toBe(installed[host]);
    await expectModel();
  });
}

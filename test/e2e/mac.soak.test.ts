/** The first week of a fleet whose leader is a Mac in use. Nobody types a command on the Mac. */

import { appendFileSync, cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { silent } from "../../lab/fleet/progress";
import { trainOnce } from "../../lab/fleet/training";
import { until } from "../../lab/fleet/until";
import { rootFromOutside } from "../../lab/hosts/boot";
import { startOldFleet } from "../../lab/inUse/start";
import { Repository } from "../cli/deploy/repository";
import { onLab } from "../onLab";
import { REPOSITORY, serveRepository } from "./gitServer";
import { LabFleet } from "./labFleet";
import { copyNodeFolder } from "./nodeFolder";
import { preferLab } from "./preferLab";
import { smallLab } from "./smallLab";

const [MAC, WORKER, RENTAL] = ["h1", "h2", "c2"];
const HOSTS = [MAC, WORKER, RENTAL];
const OLD_JOB = "/Users/team/Library/LaunchAgents/com.ringrift.p2p-orchestrator.plist";
const MODULE = "scripts/p2p/__init__.py";

onLab("a Mac that leads", () => {
  let folder: string;
  let fleet: LabFleet;
  let repository: Repository;
  let endServer: (() => void) | undefined;
  let rental: unknown;
  let untouched: string;

  const asRoot = async (script: string, host = MAC): Promise<string> => {
    const inCheckout = `cd ${fleet.lab.machine(host).checkout}; ${script}`;
    return (await fleet.lab.inside(host, ["sh", "-c", inCheckout])).stdout.trim();
  };
  const head = () => fleet.on(MAC, "git -C ringrift log -1 --format=%s");
  const traces = () =>
    asRoot(
      `ls -A /opt /root /var/tmp /Library/LaunchDaemons; md5sum ${OLD_JOB} config/*.yaml; launchctl list`,
    );

  /** Runs `fleet`, and returns its exit code and its output as one line. */
  async function run(words: string, input = ""): Promise<string> {
    const { code, stdout, stderr } = await fleet.commandWith(
      input,
      ...words.split(" "),
      "--stack",
      "lab",
    );
    return `${code}: ${stdout} ${stderr}`.replace(/\s+/g, " ");
  }
  const up = () => run("up --yes --skip-preview");

  function commit(subject: string, line = `# ${subject}`): string {
    appendFileSync(join(repository.folder, "ai-service", MODULE), `${line}\n`);
    repository.git("add", "--all");
    return repository.commit(subject);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "mac-"));
    repository = new Repository(join(folder, "ringrift"));
    cpSync(join(projectRoot(), "lab/daemon"), join(repository.folder, "ai-service"), {
      recursive: true,
    });
    const first = commit("First");
    const files = smallLab(folder, { hosts: HOSTS, voters: [MAC], mac: MAC });
    fleet = await LabFleet.up({ ...files, inUse: true, paths: true });
    preferLab(fleet.lab.id);
    endServer = serveRepository(fleet.lab, folder);
    for (const host of HOSTS) {
      const { user, checkout } = fleet.lab.machine(host);
      cpSync(repository.folder, join(rootFromOutside(fleet.lab, host), `${checkout}/..`), {
        recursive: true,
      });
      const knobs = "STOP_SECONDS=1 CLAIM_SECONDS=2 JOBS_SECONDS=9999";
      await asRoot(
        `printf 'RINGRIFT_STANDIN_%s\\n' ${knobs} > .env.local; chown -R ${user}: ..`,
        host,
      );
    }
    rental = fleet.get(["hosts", RENTAL]);
    fleet.edit(["hosts", RENTAL], undefined);
    await startOldFleet(fleet.lab, silent);
    fleet.configure("p2p:source", { repository: REPOSITORY, commit: first });
    fleet.configure("p2p:relay", "on");
    // The only voter never has a vote to spare.
    fleet.configure("p2p:allowQuorumLoss", true);
    untouched = await traces();
  });
  afterAll(async () => {
    endServer?.();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it.each([
    "ls /proc",
    "timeout 1 true",
    "id -gn root | grep root",
    `python3 -c 'import os, pwd; os.initgroups("nobody", pwd.getpwnam("nobody").pw_gid)'`,
    "stat -c %s /",
    "python3 -Sc 'import os; os.pipe2'",
    `python3 -c 'import socket; socket.socket().bind(("127.0.0.2", 0))'`,
  ])("refuses what macOS refuses: %s", async (command) => {
    const tried = `${command} > /dev/null; echo $?`;
    expect(await asRoot(tried, WORKER)).toBe("0");
    expect(await asRoot(tried)).not.toBe("0");
  });

  it("names the old job and a volume that jobs cannot read, and changes nothing", async () => {
    await asRoot("mkdir -p /Volumes/Data/games data; ln -s /Volumes/Data/games data/external");
    await asRoot("chown -R team: /Volumes/Data data");
    await up();
    const said = await run(`install ${MAC}`);
    expect(said).toMatch(/^1: /);
    expect(said).toContain(`another daemon has port 8770 (launchd ${OLD_JOB})`);
    expect(said).toMatch(/cannot read \/Volumes\/Data\/games .* Full Disk Access/);
    await asRoot("echo /bin/sh > /private/full-disk-access");
    expect(await traces()).toBe(untouched);
  });

  it("finds with --check what would stop the installation, and changes nothing", async () => {
    const path = `/private/${MAC}-node`;
    await copyNodeFolder(fleet, MAC, folder);
    await asRoot(`mv /root/${MAC}-node /private`);
    const edit = (change: string) =>
      asRoot(
        `cd ${path}; python3 -c 'import json; node = json.load(open("node.json")); ${change}; json.dump(node, open("node.json", "w"))'`,
      );
    const check = () => asRoot(`sh ${path}/install.sh --check 2>&1`);
    const addresses = await asRoot("ifconfig lo0");
    await edit('node["activate"]["takeover"] = True');
    expect(await check()).toContain("has passed the checks");
    await edit('node["prepare"]["python"]["required"]["absent"] = "absent-package"');
    expect(await check()).toMatch(/error: pip: .*absent-package/);
    const holder = await asRoot("python3 -m http.server 8779 > /dev/null 2>&1 & echo $!");
    await until(async () => (await asRoot("lsof -t -iTCP:8779")) || null, 60_000, 500);
    await asRoot("mv /usr/bin/ifconfig /private");
    const said = await check();
    await asRoot(`kill ${holder}; mv /private/ifconfig /usr/bin`);
    expect(said).toMatch(/cannot add an alias.*\n.*port 8779 is held/);
    expect([await traces(), await asRoot("ifconfig lo0")]).toEqual([untouched, addresses]);
  });

  it("is taken over, and is then in order", async () => {
    fleet.configure("p2p:takeover", true);
    fleet.configure("p2p:services", {
      idle: { command: "sleep 86399", hosts: "leader", startSeconds: 1 },
    });
    expect(await up()).toMatch(/^0: .*distributed_hosts.yaml is kept as \/opt\/ringrift-p2p/);
    expect(await asRoot(`ls ${OLD_JOB}*`)).toBe(`${OLD_JOB}.p2p-disabled`);
    expect(await fleet.leadership([MAC, WORKER])).toMatchObject({ leaders: [MAC] });
    expect(await run("preview --expect-no-changes")).toMatch(/^0: /);
    expect(await run(`install ${MAC} --check`)).toMatch(/^0: .*has passed the checks/);
  });

  it("keeps local work, gets a deploy, and is rolled back", async () => {
    const second = commit("Second");
    await asRoot(`echo '# mine' >> ${MODULE}`);
    expect(await run(`deploy ${second} --yes --limit ${MAC}`)).toContain(MODULE);
    expect([await head(), await asRoot(`tail -n 1 ${MODULE}`)]).toEqual(["First", "# mine"]);
    await fleet.on(MAC, "git -C ringrift checkout .");
    expect(await run(`deploy ${second} --yes`)).toMatch(/^0: /);
    expect(await head()).toBe("Second");
    expect(await run("rollback --yes --write")).toMatch(/^0: /);
    expect(await head()).toBe("First");
  });

  it("gives training to a new rental", async () => {
    fleet.edit(["hosts", RENTAL], rental);
    expect(await up()).toContain(`up has restarted the leader ${MAC}`);
    expect(await trainOnce(fleet.lab, RENTAL)).toMatchObject({ leader: MAC });
  });

  it("is restarted, read and explained like any host, and survives a crash and a reboot", async () => {
    const interruptions = [
      async () => expect(await run(`restart ${MAC} --yes --end-jobs`)).toMatch(/^0: /),
      () => asRoot("kill -9 $(launchctl list | awk '/p2p-node/ { print $1 }')"),
      () => fleet.lab.restart(MAC),
    ];
    for (const interrupt of interruptions) {
      const before = await fleet.startedAt(MAC);
      await interrupt();
      expect(await fleet.restarted(MAC, before)).toBe(true);
    }
    expect(await run(`logs ${MAC}`)).toMatch(/^0: .*daemon\.log/);
    expect(await run(`why ${MAC}`)).toMatch(/HEALTHY.*launchd/);
  });

  it("gets nothing from a run once its sudo needs a password, and takes back a bad release", async () => {
    await asRoot("echo team:sesame | chpasswd; echo 'team ALL=(ALL) ALL' > /etc/sudoers.d/90-team");
    const install = (password = "sesame") => run(`install ${MAC}`, `${password}\n`);
    const ship = (id: string) =>
      fleet.configure("p2p:source", { repository: REPOSITORY, commit: id });
    // After each restart of its daemon, its peers need a moment to hear from it.
    const isHeard = async () => /in the mesh: heard by /.test(await run(`why ${MAC}`));
    expect(await until(isHeard, 120_000, 3000)).toBe(true);
    ship(commit("Third"));
    expect(await up()).toMatch(/Fleet: yellow.*Next: .*npx fleet install h1/);
    expect(await install("wrong")).toMatch(/^1: .*sudo has refused/);
    expect(await head()).toBe("First");
    expect(await install()).toMatch(/^0: .*its daemon is healthy/);
    expect(await until(isHeard, 120_000, 3000)).toBe(true);
    ship(commit("Bad", "import os; os.pipe2"));
    await up();
    expect(await install()).toMatch(/^1: .*pipe2.*the previous release is back/);
    expect(await head()).toBe("Third");
  });

  it("gets its old job and its inventory back", async () => {
    expect(await run(`install ${MAC} --uninstall`, "sesame\n")).toMatch(/^0: /);
    expect(await traces()).toBe(untouched);
    expect(await until(() => fleet.startedAt(MAC), 120_000, 500)).not.toBeNull();
  });
});

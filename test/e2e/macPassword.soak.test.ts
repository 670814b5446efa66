/**
 * The leader is a Mac with a sudo password, an archive on an external volume, and a watchdog for its own loop. The
 * printed commands lead through a takeover, a good commit, a bad one and the way back.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { projectRoot } from "../../components/shared/projectRoot";
import { shellWord } from "../../hosts/shellWord";
import { fillMonitoringCache, monitoringArchive } from "../../lab/fleet/monitoringCache";
import { MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { until } from "../../lab/fleet/until";
import { rootFromOutside } from "../../lab/hosts/boot";
import { startOldFleet } from "../../lab/inUse/start";
import { Repository } from "../cli/deploy/repository";
import { onLab } from "../onLab";
import { REPOSITORY, serveRepository } from "./gitServer";
import { LabFleet } from "./labFleet";
import { giveTemplates, queryOn } from "./monitoringLab";
import { preferLab } from "./preferLab";
import { smallLab } from "./smallLab";

const [MAC, WORKER] = ["h1", "h2"];
const PASSWORD = `open "sesame" $HOME's \\n`;

const argumentsOf = (words: string): string[] =>
  (words.includes("--stack") ? words : `${words} --stack lab`).split(" ");

onLab("a Mac with a password that leads", () => {
  let folder: string;
  let fleet: LabFleet;
  let repository: Repository;
  let endServer: (() => void) | undefined;

  const asRoot = async (script: string, host = MAC): Promise<string> => {
    const inCheckout = `cd ${fleet.lab.machine(host).checkout}; ${script}`;
    return (await fleet.lab.inside(host, ["sh", "-c", inCheckout])).stdout.trim();
  };
  const heads = () =>
    Promise.all([MAC, WORKER].map((host) => fleet.on(host, "git -C ringrift log -1 --format=%s")));
  const loops = async () =>
    (await asRoot("ps -axo pid=,command= | grep '[m]aster_loop.py'")).split("\n");
  const alerts = async () =>
    (await queryOn(fleet, WORKER, `ALERTS{node="${MAC}"}`)).map(
      ({ metric }) => metric["alertname"],
    );

  /** Runs `fleet` without a terminal, with the password as its input. Returns its exit code and its output. */
  async function run(words: string): Promise<string> {
    const { code, stdout, stderr } = await fleet.commandWith(
      `${PASSWORD}\n`,
      ...argumentsOf(words),
    );
    return `${code}: ${stdout}${stderr}`;
  }
  const flat = (text: string): string => text.replace(/\s+/g, " ");
  const up = async () => flat(await run("up --yes --skip-preview"));

  /** Runs `fleet` on a terminal, agrees to its questions, and types these passwords. */
  async function onTerminal(words: string, ...passwords: string[]): Promise<string> {
    const { argv, ...options } = fleet.invocation(argumentsOf(words));
    const command = fleet.lab.argv(argv).map(shellWord).join(" ");
    const child = spawn(
      "script",
      ["-qec", `stty cols 200 rows 50; ${command}`, "/dev/null"],
      options,
    );
    let shown = "";
    child.stdout.on("data", (chunk: Buffer) => {
      shown += chunk.toString();
      if (chunk.includes("[y/N]")) child.stdin.write("y\r");
      if (chunk.includes("Password of team")) child.stdin.write(`${passwords.shift() ?? "\x03"}\r`);
    });
    const [code] = (await once(child, "close")) as [number];
    const said = `${code}: ${stripVTControlCharacters(shown).replaceAll("\r", "")}`;
    expect(said).not.toContain("sesame");
    return said;
  }

  function printed(said: string, pattern: RegExp): string {
    expect(said).toMatch(pattern);
    return pattern.exec(said)?.[1] ?? "";
  }
  const follow = (said: string, lead: string) =>
    run(printed(said, new RegExp(`${lead}, .*:\\s+npx fleet (.*)`)));

  function commit(subject: string, edit = (text: string) => `${text}# ${subject}\n`): string {
    const file = join(repository.folder, "ai-service/scripts/p2p/work_queue.py");
    writeFileSync(file, edit(readFileSync(file, "utf8")));
    repository.git("add", "--all");
    return repository.commit(subject);
  }

  const eventually = async (check: () => Promise<boolean>) =>
    expect(await until(check, 240_000, 3000)).toBe(true);
  const isInOrder = async () => (await run("status --strict")).startsWith("0: ");

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "mac-"));
    repository = new Repository(join(folder, "ringrift"));
    cpSync(join(projectRoot(), "lab/daemon"), join(repository.folder, "ai-service"), {
      recursive: true,
    });
    const first = commit("First");
    const macKeys = { password: PASSWORD, archive: true, watchdog: true };
    const files = smallLab(folder, { hosts: [MAC, WORKER], voters: [MAC], mac: MAC, macKeys });
    fleet = await LabFleet.up({ ...files, inUse: true, paths: true });
    preferLab(fleet.lab.id);
    endServer = serveRepository(fleet.lab, folder);
    for (const host of [MAC, WORKER]) {
      const { user, checkout } = fleet.lab.machine(host);
      cpSync(repository.folder, join(rootFromOutside(fleet.lab, host), `${checkout}/..`), {
        recursive: true,
      });
      const knobs = "STOP_SECONDS=1 CLAIM_SECONDS=3 JOBS_SECONDS=9999";
      await asRoot(
        `printf 'RINGRIFT_STANDIN_%s\\n' ${knobs} > .env.local; chown -R ${user}: ..`,
        host,
      );
    }
    await startOldFleet(fleet.lab, silent);
    const cache = await fillMonitoringCache(silent);
    await giveTemplates(fleet, join(cache, "share"), [WORKER]);
    symlinkSync(join(cache, "prometheus"), join(fleet.lab.directory.mirror(), "prometheus"));
    const settings = {
      source: { repository: REPOSITORY, commit: first },
      ringrift: true,
      takeover: true,
      mirror: MIRROR,
      monitoring: {
        prometheus: monitoringArchive(cache, "prometheus").pin,
        alertmanager: monitoringArchive(cache, "alertmanager").pin,
        hosts: [WORKER],
      },
      // The only voter never has a vote to spare.
      allowQuorumLoss: true,
    };
    for (const [key, value] of Object.entries(settings)) fleet.configure(`p2p:${key}`, value);
  });
  afterAll(async () => {
    endServer?.();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("is taken over once the printed commands have ended its own loop", async () => {
    const step = printed(
      await run("up --yes --skip-preview"),
      /\d\. Take over the leader[^]*?npx fleet (.*)/,
    );
    const [install = "", confirm = ""] = step.split(" && npx fleet ");
    const commands = printed(await run(install), /On the host, run: (.*)/);
    expect(commands).toMatch(/^sudo launchctl disable \S+sentinel;.*watchdog; sudo kill \d+$/);
    expect(await asRoot("ls /opt")).toBe("homebrew");
    await asRoot(commands);
    await eventually(async () => (await loops()).join() === "");
    expect(await run(install)).toMatch(/^0: /);
    const next = printed(await run(`${confirm} --yes`), /\d\. Take over [^]*?\n *npx fleet (.*)/);
    // As that command says, the worker waits until it has not heard from the old leader for a minute.
    await eventually(async () => !flat(await run(`${next} --yes`)).includes("a minute later"));
    expect(await up()).toMatch(/^0: .*Fleet: green/);
    await eventually(isInOrder);
    await eventually(async () => (await loops()).join() !== "");
  });

  it("reports its services, copies and games, and names a missing archive", async () => {
    for (const metric of ["p2p_team_service_state", "p2p_copier_running", "p2p:result_age_seconds"])
      await eventually(
        async () => (await queryOn(fleet, WORKER, `${metric}{node="${MAC}"}`)).length > 0,
      );
    await asRoot(
      `python3 -c 'import ctypes; ctypes.CDLL(None).umount2(b"/Volumes/Data", 2)'; rmdir /Volumes/Data`,
    );
    expect(flat(await run("status --strict"))).toMatch(/^1: .*\/Volumes\/Data is not mounted/);
    await eventually(async () => (await alerts()).includes("StorageFails"));
    expect(await asRoot("grep Error /var/log/ringrift-p2p/exporter.log")).toBe("");
  });

  it("gets a good commit with one command, without its archive", async () => {
    const said = await onTerminal(`deploy ${commit("Good")}`, "mistyped", PASSWORD);
    expect(said).toMatch(/^0: .*refused that password.*Deployed .* to all 2 hosts/s);
    expect(said).not.toContain("nothing shows that the leader");
    expect(await heads()).toEqual(["Good", "Good"]);
    await asRoot("echo /Volumes/Data > /etc/ringrift/storage-exempt");
  });

  it("keeps its loop running while a watchdog would start another", async () => {
    const before = await loops();
    await asRoot("python3 scripts/master_loop_watchdog.py > /dev/null 2>&1 &");
    const said = await run(`deploy ${commit("Next")} --yes`);
    expect(said).toMatch(/^0: .*to 1 of 2 hosts/s);
    expect(await run("install h1 --folder 0123456789abcdef")).toMatch(/^1: .*another folder/s);
    const refusal = await follow(said, "To install the leader h1");
    expect(refusal).toMatch(/^1: .*nothing was stopped.*loop watchdog/s);
    expect([await heads(), await loops()]).toEqual([["Good", "Next"], before]);
    await asRoot(printed(refusal, /On the host, run: (.*)/));
    expect(await follow(said, "To install the leader h1")).toMatch(/^0: /);
  });

  it("is rolled back by the printed command, and does not get that commit again", async () => {
    const said = await run("rollback --yes --write");
    expect([said.slice(0, 2), await heads()]).toEqual(["3:", ["Next", "Good"]]);
    expect(await follow(said, "To roll back the leader h1")).toMatch(/^0: /);
    expect(await run("install h1")).toMatch(/^1: .*rolled back/s);
    expect(await heads()).toEqual(["Good", "Good"]);
    await eventually(isInOrder);
  });

  it("fails a commit with which it refuses all work, and goes back with one command", async () => {
    const bad = commit("Bad", (text) =>
      text.replace(/(async def _claim.*?)if not self._members.is_leader\(\):/s, "$1if True:"),
    );
    const said = await onTerminal(`deploy ${bad}`, PASSWORD);
    expect(said).toMatch(/^1: .*has refused every claim/s);
    const refuses = /the leader h1 refuses every claim/;
    await eventually(async () => refuses.test(flat(await run("status --strict"))));
    expect(flat(await run("why h1"))).toMatch(refuses);
    expect(await onTerminal(printed(said, /To go back:\s+npx fleet (.*)/), PASSWORD)).toMatch(
      /^0: /,
    );
    expect(await heads()).toEqual(["Good", "Good"]);
    await eventually(isInOrder);
    expect(await up()).toMatch(/^0: .*Fleet: green/);
  });

  it("has kept the password nowhere, and still needs it", async () => {
    expect(await asRoot("grep -rl sesame /opt /etc /root /var/log /var/tmp /tmp")).toBe("");
    expect(await fleet.on(MAC, "sudo -n true 2> /dev/null; echo $?")).toBe("1");
  });
});

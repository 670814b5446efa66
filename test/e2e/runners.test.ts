import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/projectRoot";
import { phaseText } from "../../components/host/remoteText";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { rootFromOutside } from "../../lab/hosts/boot";
import { eventually } from "../eventually";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { isSoak } from "./soak";

// Not covered: the official command plugin and language host, for which the lab has stand-ins.

const why = whyNoLab(machineFacts());
const onLab = why === null ? describe : describe.skip;
const title = why === null ? "commands as steps" : `commands as steps (skipped here: ${why})`;

const [VOTER, CANARY, WORKER] = ["h1", "c1", "c2"];
const HOSTS = [VOTER, CANARY, WORKER];
const RUNNERS = ["program", "plugin"] as const;
const START_SECONDS = 4;

/** What each commit's daemon does at its start. */
const COMMITS = {
  first: "pass",
  program: "pass # program",
  plugin: "pass # plugin",
  broken: 'raise RuntimeError("cannot start")',
};

/** Ends the SSH session in which `activate` runs, once the daemon is starting. */
const CUT = `until [ -e /srv/starting ]; do sleep 0.1; done
for status in $(grep -l '^Name:.sshd' /proc/[0-9]*/status); do
  if grep -qa '^sshd[a-z-]*: [a-z]*@' \${status%status}cmdline; then kill -KILL $(echo $status | cut -d/ -f3); fi
done; rm /srv/slow`;

function makeRepository(folder: string): Record<string, string> {
  const service = join(folder, "ai-service");
  cpSync(join(projectRoot(), "lab", "daemon"), service, {
    recursive: true,
    filter: (path) => !path.endsWith("__pycache__"),
  });
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"];
  const git = (...args: string[]): string =>
    execFileSync("git", [...identity, ...args], { cwd: folder, encoding: "utf8" }).trim();
  git("init", "-q");
  writeFileSync(join(service, ".env.local"), "RINGRIFT_STANDIN_STOP_SECONDS=0\n");
  const main = join(service, "scripts", "p2p_orchestrator.py");
  const original = readFileSync(main, "utf8");
  const slow = `os.system("if [ -e /srv/slow ]; then touch /srv/starting; sleep ${START_SECONDS}; fi")`;
  return Object.fromEntries(
    Object.entries(COMMITS).map(([name, statement]) => {
      const start = `$&\n$1${slow}\n$1${statement}`;
      writeFileSync(main, original.replace(/^( +)set_up_logging\(\)$/m, start));
      git("add", "-Af");
      git("commit", "-qm", name);
      return [name, git("rev-parse", "HEAD")];
    }),
  );
}

// The tests share one lab, in this order.
onLab(title, () => {
  const folder = mkdtempSync(join(tmpdir(), "runners-"));
  let fleet: LabFleet;
  let commits: Record<string, string>;

  async function sh(host: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await fleet.lab.inside(host, ["sh", "-c", script]);
    if (code !== 0) throw new Error(`${host}: ${script}: ${stderr}`);
    return stdout.trim();
  }

  async function up(...args: string[]): Promise<{ code: number | null; said: string }> {
    const words = ["--stack", "lab", "--yes", "--skip-preview", ...args];
    const { code, stdout, stderr } = await fleet.command("up", ...words);
    return { code, said: stdout + stderr };
  }

  const ended = (code: number, text: string | RegExp) => ({
    code,
    said: expect.stringMatching(text) as string,
  });
  const select = (name: keyof typeof COMMITS): void =>
    fleet.configure("p2p:source", { repository: "file:///srv/repo", commit: commits[name] });
  const slowDown = (host: string) =>
    sh(host, "rm -f /srv/starting; touch /srv/slow; chmod 777 /srv");
  const commands = async () =>
    (await fleet.resources()).filter(({ type }) => type === "command:remote:Command");

  async function running(host: string): Promise<string | undefined> {
    const status = await sh(host, "curl -s -m 60 'http://127.0.0.1:8770/status?no_cache=true'");
    const { version } = (JSON.parse(status) as { self: { version: string } }).self;
    return Object.keys(commits).find((name) => commits[name] === version);
  }

  beforeAll(async () => {
    commits = makeRepository(join(folder, "repo"));
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: [VOTER] }));
    for (const host of HOSTS) {
      const served = `${rootFromOutside(fleet.lab, host)}/srv/repo`;
      cpSync(join(folder, "repo"), served, { recursive: true });
      await sh(host, "printf '[safe]\\ndirectory = *\\n' >> /etc/gitconfig");
      await fleet.on(host, "rm -rf ~/ringrift /workspace/ringrift");
    }
    // The first command creates the stack's settings file.
    await fleet.pulumi("stack", "ls");
    fleet.configure("p2p:rollout", { soakSeconds: 1 });
    fleet.configure("p2p:allowQuorumLoss", true);
    select("first");
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("installs with the program, in steps that last as long as their work, also one at a time", async () => {
    fleet.configure("p2p:limit", [VOTER, CANARY].join());
    await slowDown(CANARY);
    const result = await up("--parallel", "1");
    await sh(CANARY, "rm /srv/slow");
    expect(result).toEqual(ended(0, "hosts are waiting for Pulumi, which runs 1 step at a time"));
    const [, seconds] = /c1-activate created \(([\d.]+)s\)/.exec(result.said) ?? [];
    expect(Number(seconds)).toBeGreaterThanOrEqual(START_SECONDS);
    expect((await commands()).filter(({ inputs }) => inputs?.["create"])).toEqual([]);
  });

  it("installs with the plugin, and reruns nothing on the other hosts", async () => {
    const started = await fleet.startTimes([VOTER, CANARY]);
    fleet.configure("p2p:limit", undefined);
    fleet.configure("p2p:commandRunner", "plugin");
    const result = await up();
    expect(result).toEqual(ended(0, "Fleet: green"));
    expect(result.said).not.toMatch(/waiting for Pulumi|(h1|c1)-\w+ updat/);
    expect(await fleet.startTimes([VOTER, CANARY])).toEqual(started);
    expect((await commands()).find(({ urn }) => urn.endsWith("c2-activate"))).toMatchObject({
      inputs: { create: phaseText("activate") },
      outputs: { stdout: expect.stringMatching(/"ok": ?true/) as string },
    });
  });

  it("records on the hosts when each run started, by which a rollback finds the newest", async () => {
    const runOn = async (host: string): Promise<number> => {
      const history = await sh(host, "cat /opt/ringrift-p2p/state/history.json");
      return Date.parse((JSON.parse(history) as { run: string }[])[0]?.run ?? "");
    };
    const [voter = NaN, canary, worker] = await Promise.all(HOSTS.map(runOn));
    expect(canary).toBe(voter);
    expect(worker).toBeGreaterThan(voter);
  });

  if (isSoak)
    describe.each(RUNNERS)("with the %s", (runner) => {
      beforeAll(() => fleet.configure("p2p:commandRunner", runner));

      it("rolls a bad commit back, and shows the failure in the canary's row", async () => {
        const before = await Promise.all(HOSTS.map(running));
        select("broken");
        const result = await up();
        expect(result).toEqual(
          ended(1, /Command \(c1-activate\):\n\s+error: activate: .*cannot start/s),
        );
        expect(result.said).toContain("c1-activate **updating failed");
        expect(result.said).toMatch(/Fleet: red.*held +2 c2, h1\n\s+canary c1 failed/s);
        expect(await Promise.all(HOSTS.map(running))).toEqual(before);
      });

      it("ships a new commit, where a lost session fails one host and drops nothing from the state", async () => {
        const urns = async () => (await commands()).map(({ urn }) => urn).sort();
        const before = await urns();
        fleet.configure("p2p:policy", { workers: { maxFailed: 1 } });
        select(runner);
        await slowDown(CANARY);
        const [result] = await Promise.all([up(), sh(CANARY, CUT)]);
        fleet.configure("p2p:policy", undefined);
        expect(result).toEqual(
          ended(runner === "plugin" ? 1 : 0, /Command \(c1-activate\):\n\s+error: /),
        );
        expect(result.said).toMatch(/failed +1 c1\n.*did not finish.*changed +2 c2, h1\n/s);
        expect(await urns()).toEqual(before);
        // The host finishes by itself.
        await eventually(async () => (await running(CANARY)) === runner || undefined, 600);
        expect(await Promise.all(HOSTS.map(running))).toEqual(HOSTS.map(() => runner));
      });
    });

  if (isSoak)
    it("skips hosts outside --target, also a voter that the quorum would hold", async () => {
      const started = await fleet.startTimes([VOTER, CANARY]);
      fleet.configure("p2p:commandRunner", undefined);
      fleet.configure("p2p:allowQuorumLoss", undefined);
      fleet.configure("p2p:env", { TRIAL: "target" });
      const target = ["--target", "**c2-*"];
      const skipped = /limited +2 c1, h1\n\s+skipped: left out by --target or --exclude/;
      const { stdout } = await fleet.command("preview", "--stack", "lab", ...target);
      expect(stdout).toMatch(skipped);
      expect(stdout).toMatch(/planned +1 c2\n/);
      const result = await up(...target);
      expect(result).toEqual(ended(0, skipped));
      expect(result.said).toMatch(/Fleet: green.*changed +1 c2\n/s);
      expect(await fleet.startTimes([VOTER, CANARY])).toEqual(started);
    });

  if (isSoak)
    it("says after Ctrl-C which host is still finishing, and what to run next", async () => {
      fleet.configure("p2p:allowQuorumLoss", true);
      select("first");
      await slowDown(CANARY);
      const starting = `${rootFromOutside(fleet.lab, CANARY)}/srv/starting`;
      // The official language host passes the signal on to the program; the lab's does not.
      const program = "$(pgrep -P $(pgrep -P $$ -f pulumi-language-nodejs))";
      const script = `#!/bin/sh
[ $1 != up ] || (until [ -e ${starting} ]; do sleep 0.1; done; kill -INT $PPID ${program}) &
exec ${await ensurePulumi(silent)} "$@"
`;
      fleet.environment = { FLEET_PULUMI: join(folder, "pulumi") };
      writeFileSync(join(folder, "pulumi"), script, { mode: 0o755 });
      const { code, said } = await up();
      fleet.environment = {};
      await sh(CANARY, "rm /srv/slow");
      const words =
        "interrupted while these hosts were still finishing, which they do by themselves: c1 (activate). To do the rest, run: npx fleet up --stack lab\n";
      expect(code).not.toBe(0);
      expect(said).toContain(`warning: ${words}`);
      expect(said.slice(-words.length)).toBe(words);
      expect(await up()).toEqual(ended(0, "Fleet: green"));
    });
});

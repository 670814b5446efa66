/** A lab whose hosts fetch the daemon from a repository with good and bad commits, and can be slow to start it. */

import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { rootFromOutside } from "../../lab/hosts/boot";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

export const [VOTER, CANARY, WORKER] = ["h1", "c1", "c2"];
export const HOSTS = [VOTER, CANARY, WORKER];
export const START_SECONDS = 4;

/** What each commit's daemon does at its start. */
const COMMITS = {
  first: "pass",
  program: "pass # program",
  plugin: "pass # plugin",
  broken: 'raise RuntimeError("cannot start")',
};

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

export const ended = (code: number, text: string | RegExp) => ({
  code,
  said: expect.stringMatching(text) as string,
});

export class RunnersLab {
  /** It is set once the lab has booted. */
  fleet!: LabFleet;
  readonly folder = mkdtempSync(join(tmpdir(), "runners-"));
  private commits: Record<string, string> = {};

  /** Boots the lab, and leaves the first `up` to the test. */
  async boot(): Promise<void> {
    const { folder } = this;
    this.commits = makeRepository(join(folder, "repo"));
    this.fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: [VOTER] }));
    for (const host of HOSTS) {
      const served = `${rootFromOutside(this.fleet.lab, host)}/srv/repo`;
      cpSync(join(folder, "repo"), served, { recursive: true });
      await this.sh(host, "printf '[safe]\\ndirectory = *\\n' >> /etc/gitconfig");
      await this.fleet.on(host, "rm -rf ~/ringrift /workspace/ringrift");
    }
    this.fleet.configure("p2p:rollout", { soakSeconds: 1 });
    this.fleet.configure("p2p:allowQuorumLoss", true);
    this.select("first");
  }

  async down(): Promise<void> {
    await (this.fleet as LabFleet | undefined)?.lab.down();
    rmSync(this.folder, { recursive: true });
  }

  async sh(host: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await this.fleet.lab.inside(host, ["sh", "-c", script]);
    if (code !== 0) throw new Error(`${host}: ${script}: ${stderr}`);
    return stdout.trim();
  }

  async up(...args: string[]): Promise<{ code: number | null; said: string }> {
    const words = ["--stack", "lab", "--yes", "--skip-preview", ...args];
    const { code, stdout, stderr } = await this.fleet.command("up", ...words);
    return { code, said: stdout + stderr };
  }

  select(name: keyof typeof COMMITS): void {
    this.fleet.configure("p2p:source", {
      repository: "file:///srv/repo",
      commit: this.commits[name],
    });
  }

  async slowDown(host: string): Promise<void> {
    await this.sh(host, "rm -f /srv/starting; touch /srv/slow; chmod 777 /srv");
  }

  async commands() {
    const resources = await this.fleet.resources();
    return resources.filter(({ type }) => type === "command:remote:Command");
  }

  async running(host: string): Promise<string | undefined> {
    const status = await this.sh(
      host,
      "curl -s -m 60 'http://127.0.0.1:8770/status?no_cache=true'",
    );
    const { version } = (JSON.parse(status) as { self: { version: string } }).self;
    return Object.keys(this.commits).find((name) => this.commits[name] === version);
  }
}

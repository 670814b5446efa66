/** Six hosts that get the stand-in daemon from a repository with good and bad commits. */

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { BASE, LOG_DIR, VENV_PYTHON } from "../../components/host/names";
import { projectRoot } from "../../components/shared/projectRoot";
import { until } from "../../lab/fleet/until";
import { rootFromOutside } from "../../lab/hosts/boot";
import { LabFleet } from "./labFleet";

export const VOTERS = ["v1", "v2", "v3"];
export const WORKERS = ["w1", "w2", "w3"];
export const AGENT_LOG = `${LOG_DIR}/agent.log`;
export const HOSTS = [...VOTERS, ...WORKERS];
/** Of the first, second and third voter and worker. */
const KINDS = ["systemd", "supervisord", "bare"];
const SUPERVISORS = ["systemd", "supervisord", "own"];

const CHECKOUT = "/root/ringrift";
const GAME = `${CHECKOUT}/ai-service/data/games/only-here.db`;
const SOAK_SECONDS = 12;

/** What each commit does at its start, and the package that its release adds. */
const COMMITS = {
  first: { statement: "pass", requirement: undefined },
  second: { statement: "pass", requirement: "marker" },
  broken: { statement: 'raise RuntimeError("cannot start")', requirement: "marker" },
  late: {
    statement: `os.environ["RINGRIFT_STANDIN_CRASH_AFTER_SECONDS"] = "${SOAK_SECONDS / 2}"`,
    requirement: "marker",
  },
  uninstallable: { statement: "pass", requirement: "no-such-package" },
};
export type Commit = keyof typeof COMMITS;

/** Git runs this for the file that names the commit. It is the last file, so the pause leaves a checkout half done. */
const SLOW_CHECKOUT = `#!/bin/sh
tee -a /srv/checkouts
[ ! -e /srv/slow ] || sleep 1
`;

const INSPECT = `cd ${CHECKOUT}
echo "commit: $(git rev-parse HEAD)"
echo "edits: $(git --no-optional-locks status --porcelain --untracked-files=no | xargs)"
echo "code: $(tail -n 1 /srv/starts)"
echo "version: $(curl -s -m 60 'http://127.0.0.1:8770/status?no_cache=true' | python3 -ISc 'import json, sys; print(json.load(sys.stdin)["self"]["version"])')"
echo "release: $(readlink ${BASE}/current)"
echo "packages: $(ls ${BASE}/venv/lib/*/site-packages | grep dist-info | xargs)"
echo "supervisor: $(grep '"manager"' ${BASE}/current/release.json | cut -d'"' -f4)"
echo "game: $(cat ${GAME})"`;

/** What a host has and runs, by the labels of INSPECT. */
export type HostRelease = Record<string, string>;

function makeRepository(folder: string): Record<Commit, string> {
  const service = join(folder, "ai-service");
  cpSync(join(projectRoot(), "lab", "daemon"), service, {
    recursive: true,
    filter: (path) => !path.endsWith("__pycache__"),
  });
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"];
  const git = (...args: string[]): string =>
    execFileSync("git", [...identity, ...args], { cwd: folder, encoding: "utf8" }).trim();
  git("init", "-q");
  writeFileSync(join(service, ".env.local"), "RINGRIFT_STANDIN_STOP_SECONDS=1\n");
  writeFileSync(join(folder, ".gitattributes"), "version.txt filter=slow\n");
  const main = join(service, "scripts", "p2p_orchestrator.py");
  const original = readFileSync(main, "utf8");
  const commits = Object.entries(COMMITS).map(([name, { statement, requirement = "" }]) => {
    const record = `print("${name}", file=open("/srv/starts", "a"), flush=True)`;
    writeFileSync(
      main,
      original.replace(/^( +)set_up_logging\(\)$/m, `$&\n$1${record}\n$1${statement}`),
    );
    writeFileSync(join(folder, "jobs.txt"), `--find-links /srv/wheels\n${requirement}\n`);
    writeFileSync(join(folder, "version.txt"), `${name}\n`);
    git("add", "-Af");
    git("commit", "-qm", name);
    return [name, git("rev-parse", "HEAD")];
  });
  return Object.fromEntries(commits) as Record<Commit, string>;
}

function writeLabFiles(folder: string): { inventory: string; machines: string } {
  const kindOf = (index: number) => KINDS[index % KINDS.length];
  const hosts = HOSTS.map((name, index) => [
    name,
    {
      ssh_host: `10.77.0.${11 + index}`,
      p2p_public_host: `10.77.0.${11 + index}`,
      ringrift_path: `${CHECKOUT}/ai-service`,
      role: index === 0 ? "coordinator" : "backbone",
      status: "ready",
      p2p_enabled: true,
      supervisor: SUPERVISORS[index % SUPERVISORS.length],
    },
  ]);
  const machines = HOSTS.map((name, index) => [name, { kind: kindOf(index), modules: true }]);
  const files = { inventory: join(folder, "fleet.yaml"), machines: join(folder, "machines.yaml") };
  writeFileSync(
    files.inventory,
    stringify({ p2p_voters: VOTERS, hosts: Object.fromEntries(hosts) as object }),
  );
  writeFileSync(files.machines, stringify(Object.fromEntries(machines)));
  return files;
}

export class ReleasesLab {
  private constructor(
    readonly fleet: LabFleet,
    readonly commits: Record<Commit, string>,
    private readonly served: string,
  ) {}

  static async up(folder: string): Promise<ReleasesLab> {
    const served = join(folder, "srv");
    const commits = makeRepository(join(served, "repo"));
    mkdirSync(join(served, "wheels"));
    const makeWheels = join(projectRoot(), "test/components/host/fixtures/makeWheels.py");
    execFileSync("python3", [makeWheels, join(served, "wheels"), "marker=marker"]);
    writeFileSync(join(served, "smudge"), SLOW_CHECKOUT, { mode: 0o755 });
    return new ReleasesLab(await LabFleet.up(writeLabFiles(folder)), commits, served);
  }

  /** Installs the first commit on all hosts, and gives each a game that exists only there. */
  async install(): Promise<void> {
    for (const host of HOSTS) {
      cpSync(this.served, this.path(host, "/srv"), { recursive: true });
      await this.sh(
        host,
        `rm -rf ${CHECKOUT}; printf '[filter "slow"]\\nsmudge = /srv/smudge\\n' >> /etc/gitconfig`,
      );
    }
    this.fleet.configure("p2p:rollout", { soakSeconds: SOAK_SECONDS });
    this.select("first");
    await this.fleet.mustUp();
    for (const host of HOSTS)
      await this.sh(host, `mkdir -p $(dirname ${GAME}); echo ${host} > ${GAME}`);
  }

  /** Makes the next `up` ship a commit, with its packages and a setting of its own. */
  select(name: Commit): void {
    const { fleet } = this;
    fleet.configure("p2p:source", { repository: "file:///srv/repo", commit: this.commits[name] });
    fleet.configure("p2p:requirements", COMMITS[name].requirement && "jobs.txt");
    fleet.configure("p2p:env", { RELEASE_NAME: name });
  }

  /** Waits until a daemon answers. */
  async inspect(host: string): Promise<HostRelease> {
    if (!(await until(() => this.fleet.startedAt(host), 120_000, 300))) {
      const logs = await this.fleet.lab.exec(this.fleet.lab.logsArgv(host, 30));
      const agent = this.read(host, AGENT_LOG).slice(-3000);
      throw new Error(`${host} does not start\n${logs.stdout}\n${agent}`);
    }
    const lines = (await this.sh(host, INSPECT)).split("\n");
    return Object.fromEntries(
      lines.map((line) => [line.split(":")[0], line.replace(/^\w+: ?/, "")]),
    ) as HostRelease;
  }

  async inspectAll(): Promise<Record<string, HostRelease>> {
    const found = await Promise.all(HOSTS.map(async (host) => [host, await this.inspect(host)]));
    return Object.fromEntries(found) as Record<string, HostRelease>;
  }

  /** What `inspect` must find where commit, code, settings and packages all belong to this release. */
  whole(host: string, name: Commit): HostRelease {
    const hasMarker = expect.stringContaining("marker-1.0") as string;
    const lacksMarker = expect.not.stringContaining("marker") as string;
    return {
      commit: this.commits[name],
      edits: "",
      code: name,
      version: this.commits[name],
      packages: COMMITS[name].requirement ? hasMarker : lacksMarker,
      supervisor: SUPERVISORS[HOSTS.indexOf(host) % SUPERVISORS.length] ?? "",
      game: host,
    };
  }

  /** The hosts on which a commit has ever been started. */
  startedOn(name: Commit): string[] {
    return HOSTS.filter((host) => this.read(host, "/srv/starts").split("\n").includes(name));
  }

  async freezeDaemon(host: string): Promise<void> {
    await this.sh(host, `kill -STOP $(pgrep -of '^${VENV_PYTHON} scripts/p2p_orchestrator')`);
  }

  /** Waits for an agent that has outlived its run. */
  async agentEnded(host: string): Promise<void> {
    const find = ["pgrep", "-f", "agent/[0-9a-f]* (prepare|activate)"];
    const hasEnded = async () => (await this.fleet.lab.inside(host, find)).code === 1;
    if (!(await until(hasEnded, 300_000, 300))) throw new Error(`${host}: the agent does not end`);
  }

  /** A host's file, read from outside, which is quick enough to aim at a moment. Empty if it is missing. */
  read(host: string, file: string): string {
    try {
      return readFileSync(this.path(host, file), "utf8");
    } catch {
      return "";
    }
  }

  currentLink(host: string): string {
    return readlinkSync(this.path(host, `${BASE}/current`));
  }

  path(host: string, file: string): string {
    return rootFromOutside(this.fleet.lab, host) + file;
  }

  private async sh(host: string, script: string): Promise<string> {
    const { code, stdout, stderr } = await this.fleet.lab.inside(host, ["sh", "-ec", script]);
    if (code !== 0) throw new Error(`${host}: ${script}: ${stderr}`);
    return stdout.trimEnd();
  }
}

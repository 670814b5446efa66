/** A repository of the stand-in daemon, which gets a new commit before each run. Every host fetches from its own copy. */

import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { projectRoot } from "../../../components/shared/projectRoot";
import { rootFromOutside } from "../../../lab/hosts/boot";
import { type BenchLab, onHosts } from "./hosts";

export const REPOSITORY = "file:///srv/repo.git";
export const CHECKOUT = "/root/ringrift";
/** A daemon writes the number of its commit here when it starts. */
const STARTED = "/run/started-commit";
const MAIN = "scripts/p2p_orchestrator.py";
const STAND_IN = join(projectRoot(), "lab", "daemon");

/** The package with the additional sources of the realistic daemon. */
const MANY = "app/many";
const REALISTIC = { sources: 400, functions: 40, startSeconds: 3 };

const workTree = ({ folder }: BenchLab): string => join(folder, "repo");

function git(bench: BenchLab, ...args: string[]): string {
  const identity = ["-c", "user.name=bench", "-c", "user.email=bench@example.org"];
  const options = { cwd: workTree(bench), encoding: "utf8" } as const;
  return execFileSync("git", [...identity, ...args], options).trim();
}

/** Returns the variables with which the controller's git finds the repository, which is on the hosts' own disks. */
export const repositoryOnController = (bench: BenchLab): Record<string, string> => ({
  GIT_CONFIG_COUNT: "1",
  GIT_CONFIG_KEY_0: `url.file://${workTree(bench)}.insteadOf`,
  GIT_CONFIG_VALUE_0: REPOSITORY,
});

export const latestCommit = (bench: BenchLab): string => git(bench, "rev-parse", "HEAD");

const commitCount = (bench: BenchLab): number => Number(git(bench, "rev-list", "--count", "--all"));

/** Commits a change of the daemon, publishes it, and names it in the stack's settings. */
export function publishCommit(bench: BenchLab): void {
  const { lab, names } = bench;
  const record = `Path("${STARTED}").write_text("${commitCount(bench) + 1}")`;
  const main = readFileSync(join(STAND_IN, MAIN), "utf8");
  const changed = main.replace(/^( +)set_up_logging\(\)$/m, `$&\n$1${record}`);
  const isRealistic = existsSync(join(workTree(bench), "ai-service", MANY));
  const imports = isRealistic ? "import app.many\n" : "";
  writeFileSync(
    join(workTree(bench), "ai-service", MAIN),
    changed.replace(/^import asyncio\n/m, `$&${imports}`),
  );
  git(bench, "add", "-A");
  git(bench, "commit", "-qm", "Change the daemon");
  git(bench, "repack", "-qd");
  for (const name of names)
    cpSync(join(workTree(bench), ".git"), `${rootFromOutside(lab, name)}/srv/repo.git`, {
      recursive: true,
    });
  const file = lab.directory.file("project/Pulumi.lab.yaml");
  const settings = parseDocument(readFileSync(file, "utf8"));
  settings.setIn(["config", "p2p:source"], { repository: REPOSITORY, commit: latestCommit(bench) });
  settings.setIn(["config", "p2p:rollout"], { soakSeconds: 0 });
  writeFileSync(file, settings.toString({ lineWidth: 0 }));
}

/** Installs git on one host and copies the binary, which is all that a local fetch needs: far quicker than apt on each. */
async function installGit(bench: BenchLab): Promise<void> {
  const [first = "", ...others] = bench.names;
  const apt = "NEEDRESTART_SUSPEND=1 apt-get -qq -y --no-install-recommends";
  await onHosts(bench, [first], `${apt} update && ${apt} install git`);
  const binary = (name: string): string => `${rootFromOutside(bench.lab, name)}/usr/bin/git`;
  for (const name of others) cpSync(binary(first), binary(name));
  await onHosts(bench, others, "ln -s git /usr/bin/git-upload-pack");
}

/** Makes the repository, and turns every host's copy of the daemon into a checkout of it. */
export async function useRepository(bench: BenchLab): Promise<void> {
  cpSync(STAND_IN, join(workTree(bench), "ai-service"), {
    recursive: true,
    filter: (path) => !path.endsWith("__pycache__"),
  });
  git(bench, "init", "-q", "--template=");
  publishCommit(bench);
  await installGit(bench);
  const steps = ["git init -q", `git fetch -q ${REPOSITORY}`, "git checkout -qf FETCH_HEAD"];
  await onHosts(bench, bench.names, `cd ${CHECKOUT} && ${steps.join(" && ")}`);
}

/** Publishes a daemon that imports many sources, takes seconds to start, and does not stop before it is killed. */
export async function useRealisticDaemon(bench: BenchLab): Promise<void> {
  const lines = (count: number, line: (index: number) => string): string =>
    Array.from({ length: count }, (_, index) => `${line(index)}\n`).join("");
  const folder = join(workTree(bench), "ai-service", MANY);
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    join(folder, "__init__.py"),
    lines(REALISTIC.sources, (n) => `import app.many.m${n}`),
  );
  for (let source = 0; source < REALISTIC.sources; source += 1) {
    const text = lines(
      REALISTIC.functions,
      (n) => `def f${n}(x):\n    return x * ${source} + ${n}`,
    );
    writeFileSync(join(folder, `m${source}.py`), `import os\n${text}`);
  }
  publishCommit(bench);
  const knobs = `RINGRIFT_STANDIN_START_SECONDS=${REALISTIC.startSeconds}\\nRINGRIFT_STANDIN_STOP_SECONDS=120`;
  const edit = `s/^RINGRIFT_STANDIN_STOP_SECONDS=.*/${knobs}/`;
  await onHosts(bench, bench.names, `sed -i '${edit}' ${CHECKOUT}/ai-service/.env.local`);
}

/** @throws Error unless every host has the latest commit checked out, and a daemon of that code answers */
export function allRunLatest(bench: BenchLab): Promise<unknown> {
  const checks = [
    `[ "$(git -C ${CHECKOUT} rev-parse HEAD)" = ${latestCommit(bench)} ]`,
    `[ "$(cat ${STARTED})" = ${commitCount(bench)} ]`,
    "curl -so /dev/null http://127.0.0.1:8770/health",
  ];
  return onHosts(bench, bench.names, checks.join(" && "));
}

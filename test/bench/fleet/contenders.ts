/** What is compared: the command lines that look at all hosts, and those that change them. */

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { SAVE_ONCE, SAVE_ONCE_HOSTS } from "../../../components/fleet/report/stateSaves";
import { PARALLELISM } from "../../../components/fleet/run/stepNotes";
import { projectRoot } from "../../../components/shared/projectRoot";
import { DOWNGRADE_VARIABLE } from "../../../components/shared/version";
import { chooseLabEngine } from "../../../lab/fleet/labEngine";
import { linkProgram, programCommands } from "../../../lab/fleet/program";
import { run } from "../../../lab/fleet/run";
import { CHECKOUT, latestCommit, REPOSITORY, repositoryOnController } from "./commits";
import { type BenchLab } from "./hosts";
import { type Command } from "./measure";
import { OURS } from "./result";
import { readWanted, wavesOf } from "./wanted";

export interface Contender {
  readonly name: string;
  /** Says what would change, and changes nothing. */
  readonly look?: () => readonly Command[];
  /** Shows the state of every daemon. Plain ssh only logs in. */
  readonly status?: () => readonly Command[];
  /** Makes every host what it should be. Plain ssh cannot. */
  readonly apply?: () => readonly Command[];
  /** The same where all daemons run: restarts one worker, then voters one at a time and workers eight at a time. */
  readonly roll?: () => readonly Command[];
  /** Fetches the latest commit, and checks it out and restarts in the waves of `roll`. */
  readonly ship?: () => readonly Command[];
  /** These run before and after each of its runs, and are not timed. */
  readonly enter?: () => readonly Command[];
  readonly leave?: () => readonly Command[];
}

export type Action = Exclude<keyof Contender, "name">;

const HERE = join(projectRoot(), "test", "bench", "fleet");

/** Installs the other tools, once, in the versions of requirements.txt. @returns the folder of their commands */
export async function installTools(): Promise<string> {
  const venv = join(projectRoot(), ".cache", "bench-tools");
  const pip = join(venv, "bin", "pip");
  const steps = [
    ...(existsSync(pip) ? [] : [["python3", "-m", "venv", venv]]),
    [pip, "install", "-q", "--disable-pip-version-check", "-r", join(HERE, "requirements.txt")],
  ];
  for (const argv of steps) {
    const { code, stderr } = await run(argv, { env: process.env });
    if (code !== 0) throw new Error(`${argv.join(" ")}: ${stderr}`);
  }
  return join(venv, "bin");
}

/** All hosts at once, which is what the others can do at best: the floor. */
export function plainSsh({ lab, names }: BenchLab): Contender {
  const each = `ssh -F ${lab.directory.sshConfig()} {} true`;
  const argv = [
    "sh",
    "-c",
    `printf '%s\\n' ${names.join(" ")} | xargs -P ${names.length} -I{} ${each}`,
  ];
  const look = () => [{ argv: lab.argv(argv) }];
  return { name: "plain ssh", look, status: look };
}

export function pyinfra(bench: BenchLab, bin: string): Contender {
  const { lab, folder } = bench;
  const inventory = join(folder, "inventory.py");
  const ssh = {
    ssh_config_file: lab.directory.sshConfig(),
    ssh_known_hosts_file: lab.directory.knownHosts(),
    ssh_key: lab.directory.operatorKey(),
    ssh_user: "root",
  };
  // With -y it does not look for changes. Without, it asks whether to continue if a host is dead.
  const agreeing = ["sh", "-c", 'yes "" | "$@"', "sh"];
  const deploy = (script: string, flag: string, data: [string, object][]): Command[] => {
    const hosts = data.map(([name, one]) => [name, { ...ssh, ...one }]);
    writeFileSync(
      inventory,
      `import json\nhosts = json.loads(${JSON.stringify(JSON.stringify(hosts))})\nhosts = [tuple(host) for host in hosts]\n`,
    );
    const words = [join(bin, "pyinfra"), flag, inventory, join(HERE, script)];
    return [{ argv: lab.argv([...agreeing, ...words]), cwd: folder }];
  };
  const commands = (flag: "--dry" | "-y", waves = false): Command[] =>
    deploy(
      "deploy.py",
      flag,
      readWanted(bench).map(([name, one]) => [name, { ...one, waves }]),
    );
  const ship = (): Command[] => {
    const source = { repository: REPOSITORY, checkout: CHECKOUT, commit: latestCommit(bench) };
    const waveOf = (name: string) => (name === bench.names[0] ? "leader" : wavesOf(bench)(name));
    return deploy(
      "ship.py",
      "-y",
      bench.names.map((name) => [name, { ...source, wave: waveOf(name) }]),
    );
  };
  return {
    name: "pyinfra",
    look: () => commands("--dry"),
    apply: () => commands("-y"),
    roll: () => commands("-y", true),
    ship,
  };
}

export function ansible(bench: BenchLab, bin: string): Contender {
  const { lab, folder } = bench;
  const inventory = join(folder, "inventory.yaml");
  const home = join(folder, "ansible");
  mkdirSync(home, { recursive: true });
  const env = {
    ...process.env,
    ANSIBLE_HOME: home,
    ANSIBLE_SSH_CONTROL_PATH_DIR: home,
    ANSIBLE_FORKS: "50",
    ANSIBLE_PIPELINING: "true",
    // On busy cores a login takes longer than the 10 s of its default, and the host would be left out.
    ANSIBLE_TIMEOUT: "60",
    ANSIBLE_SSH_ARGS: `-F ${lab.directory.sshConfig()} -o ControlMaster=auto -o ControlPersist=60s`,
    ANSIBLE_PYTHON_INTERPRETER: "/usr/bin/python3",
    ANSIBLE_DEPRECATION_WARNINGS: "false",
  };
  const commands = (flags: readonly string[], waves = false): Command[] => {
    const hosts = Object.fromEntries(readWanted(bench));
    writeFileSync(inventory, stringify({ all: { vars: { waves }, hosts } }));
    const words = [...flags, "-i", inventory, join(HERE, "playbook.yml")];
    return [{ argv: lab.argv([join(bin, "ansible-playbook"), ...words]), env, cwd: folder }];
  };
  return {
    name: "Ansible",
    look: () => commands(["--check"]),
    apply: () => commands([]),
    roll: () => commands([], true),
  };
}

interface Variant {
  /** Of `up`. */
  readonly flags?: readonly string[];
  /** With Pulumi's own defaults, not with those of `fleet up`. */
  readonly isPlain?: boolean;
  /** Another checkout of this project, whose program runs instead. */
  readonly checkout?: string;
}

/** @param cli path of the Pulumi CLI */
export function ours(
  { lab, names }: BenchLab,
  cli: string,
  { flags = [], isPlain = false, checkout }: Variant = {},
): Required<Omit<Contender, "enter" | "leave">> {
  const saving = names.length < SAVE_ONCE_HOSTS ? {} : { [SAVE_ONCE]: "true" };
  const settings = isPlain ? {} : { ...PARALLELISM, ...saving, FLEET_SKIP_SDK_DEBUG: "1" };
  const commands = (...words: string[]): readonly Command[] => {
    chooseLabEngine(lab.directory, cli);
    const all = programCommands(lab, words);
    if (checkout) linkProgram(checkout, lab.directory.file("project"));
    return all.map((one) => ({ ...one, env: { ...one.env, ...settings } }));
  };
  const apply = () => commands("up", "--yes", "--skip-preview", "--suppress-outputs", ...flags);
  const status = () => fleetCommand(lab, cli, ["status"]);
  return {
    name: OURS,
    status,
    look: () => commands("preview", "--suppress-outputs"),
    apply,
    roll: apply,
    ship: apply,
  };
}

/** Lets an earlier release take the hosts. */
export const mayGoBack = (one: Command): Command => ({
  ...one,
  env: { ...one.env, [DOWNGRADE_VARIABLE]: "true" },
});

/** `fleet up --yes` as users run it, which makes a preview first. */
export function fleetUp({ lab }: BenchLab, cli: string): Contender {
  const apply = () => fleetCommand(lab, cli, ["up", "--yes"]);
  return { name: `${OURS} (fleet up --yes)`, apply, roll: apply, ship: apply };
}

/** `fleet deploy`, which also reads the repository, and makes its preview in a run of its own. */
export function fleetDeploy(bench: BenchLab, cli: string, checkout?: string): Contender {
  const ship = () =>
    fleetCommand(bench.lab, cli, ["deploy", latestCommit(bench), "--yes"], checkout).map(
      (command) => ({
        ...command,
        env: { ...command.env, ...repositoryOnController(bench) },
      }),
    );
  return { name: `${OURS} (fleet deploy --yes)`, ship };
}

function fleetCommand(
  lab: BenchLab["lab"],
  cli: string,
  words: readonly string[],
  checkout = projectRoot(),
): Command[] {
  chooseLabEngine(lab.directory, cli);
  const { env, cwd } = programCommands(lab, []).at(-1) ?? {};
  linkProgram(checkout, lab.directory.file("project"));
  const fleet = [process.execPath, join(checkout, "bin", "fleet.js")];
  const argv = lab.argv([...fleet, ...words, "--stack", "lab"]);
  return [{ argv, env: { ...env, FLEET_PULUMI: cli }, cwd }];
}

/** The tour's temporary Pulumi project, with the example inventory and a Git repository to deploy from. */

import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { constants, devNull, tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parse, stringify } from "yaml";
import { projectRoot } from "../../../components/shared/projectRoot";
import { SOCKET_VARIABLE } from "../../../lab/simulation/bridge";
import { type Entry, hostKeyOf } from "../../../lab/simulation/inventory";
import { DEFAULT_INVENTORY } from "../../shared/inventory/inventoryFile";
import { runPulumi } from "../../shared/stack/pulumi";

export const STACK = "tour";
const REPOSITORY = "RingRift";

export const exampleInventory = (): string =>
  readFileSync(join(projectRoot(), "examples", DEFAULT_INVENTORY), "utf8");

/**
 * Creates a project with an empty stack in a temporary folder, and makes it the current one until the process ends.
 * @returns the socket at which its program expects the hosts
 */
export function enterNewProject(settings: Readonly<Record<string, unknown>>): string {
  const folder = mkdtempSync(join(tmpdir(), "tour-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => {
      // During a run, `foreground` passes the signal on, and waits for the engine to end.
      if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
    });
  process.chdir(folder);
  // The user's own variables could point to a real stack, account or repository.
  for (const name of Object.keys(process.env))
    if (/^(PULUMI|FLEET|P2P|TAILSCALE|CLOUDFLARE|GIT)_/.test(name)) delete process.env[name];
  const socket = join(folder, "hosts.sock");
  Object.assign(process.env, {
    [SOCKET_VARIABLE]: socket,
    XDG_CACHE_HOME: join(folder, "cache"),
    GIT_CONFIG_GLOBAL: devNull,
    PULUMI_ENGINE: "embedded",
    PULUMI_HOME: join(folder, "home"),
    PULUMI_BACKEND_URL: `file://${join(folder, "state")}`,
    PULUMI_CONFIG_PASSPHRASE: "the tour has no real secrets",
  });
  writeProgram();
  writeInventory();
  createStack(settings);
  return socket;
}

/** Commits these files of a folder, and returns the commit's ID. Returns undefined on a machine without git. */
export function commit(
  subject: string,
  folder = REPOSITORY,
  files: readonly string[] = [],
): string | undefined {
  const git = (...args: string[]): string =>
    execFileSync("git", ["-c", "user.name=tour", "-c", "user.email=tour@example.com", ...args], {
      cwd: folder,
      encoding: "utf8",
    });
  mkdirSync(folder, { recursive: true });
  try {
    git("-c", "init.defaultBranch=main", "init", "--quiet");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
  if (files.length > 0) git("add", "--force", ...files);
  git("commit", "--quiet", "--allow-empty", "--message", subject);
  return git("rev-parse", "HEAD").trim();
}

/** Commits the project, and then adds a container to its inventory. Returns false on a machine without git. */
export function proposeHost(name: string): boolean {
  const files = [
    "Pulumi.yaml",
    `Pulumi.${STACK}.yaml`,
    "package.json",
    "index.js",
    DEFAULT_INVENTORY,
  ];
  if (commit("Describe the fleet", ".", files) === undefined) return false;
  const inventory = parse(readFileSync(DEFAULT_INVENTORY, "utf8")) as {
    hosts: Record<string, Entry>;
  };
  inventory.hosts[name] = {
    ...inventory.hosts["vast-1"],
    ssh_port: 31007,
    ssh_host_key: hostKeyOf(name),
  };
  writeFileSync(DEFAULT_INVENTORY, stringify(inventory));
  return true;
}

function writeProgram(): void {
  const runtime = { name: "nodejs", options: { typescript: false } };
  const program = join(projectRoot(), "lab", "simulation", "main.js");
  writeFileSync("Pulumi.yaml", stringify({ name: "p2p", runtime }));
  writeFileSync("package.json", "{}");
  writeFileSync("index.js", `module.exports = require(${JSON.stringify(program)});`);
  symlinkSync(join(projectRoot(), "node_modules"), "node_modules");
}

/** Pins the hosts' keys, as `fleet trust` would. */
function writeInventory(): void {
  const inventory = parse(exampleInventory(), { merge: true }) as { hosts: Record<string, Entry> };
  for (const [name, entry] of Object.entries(inventory.hosts))
    entry["ssh_host_key"] = hostKeyOf(name);
  writeFileSync(DEFAULT_INVENTORY, stringify(inventory));
}

function createStack(settings: Readonly<Record<string, unknown>>): void {
  const first = commit("Add the daemon");
  const source = first && { repository: pathToFileURL(REPOSITORY).href, commit: first };
  const config = {
    ...settings,
    "p2p:source": source,
    "p2p:relay": "open",
    // Simulated hosts have neither RingRift's code nor a provider's key, so the notes about these would only distract.
    "p2p:ringrift": { evaluations: false },
    "p2p:providerAccess": true,
  };
  writeFileSync(`Pulumi.${STACK}.yaml`, stringify({ config }, { aliasDuplicateObjects: false }));
  mkdirSync("state");
  const pulumi = (...args: string[]) => runPulumi(args, STACK, "the stack cannot be created");
  pulumi("stack", "init");
  for (const name of ["p2p:identitySecret", "p2p:cloudflareSecret"])
    pulumi("config", "set", "--secret", name, randomBytes(32).toString("hex"));
}

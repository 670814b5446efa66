import { randomBytes } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { cloudflareSecret, cloudflareSettings } from "./cloudflare";
import { type Lab } from "./lab";
import { type LabRecord } from "./labDirectory";
import { labEngine } from "./labEngine";
import { LabError } from "./labError";
import { LAB_ADDRESS } from "./network";
import { roundSettings } from "./roundSettings";
import { tailnetSettings } from "./tailnet";

/** Returns the file from which every lab's settings start. Beside Pulumi.yaml it would be a second stack of a clone. */
export const labSettingsFile = (): string => join(projectRoot(), "lab", "Pulumi.lab.yaml");

/**
 * The stack configuration of one lab: lab/Pulumi.lab.yaml, with this lab's inventory and services.
 * @param services key → value; the project's own values in an object are kept
 */
export function stackConfig(
  projectConfig: string,
  inventory: string,
  services: Readonly<Record<string, unknown>> = {},
): string {
  const document = parseDocument(projectConfig);
  document.setIn(["config", "p2p:inventory"], inventory);
  const own = (document.toJS() as { config: Record<string, unknown> }).config;
  for (const [key, value] of Object.entries(services)) {
    const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
    const merged = isObject ? { ...value, ...(own[key] as object | undefined) } : value;
    document.setIn(["config", key], document.createNode(merged));
  }
  return document.toString({ lineWidth: 0 });
}

/** The stack settings that follow from the options a lab was booted with. */
function optionSettings(record: LabRecord): Record<string, unknown> {
  const { paths, relay = paths, requirements = [], trainer, settings } = record;
  return {
    ...(paths !== true && { "p2p:paths": { enabled: false } }),
    // Containers accept no connections, so they need the relay.
    ...(relay === true && { "p2p:relay": "open" }),
    ...(requirements.length > 0 && { "p2p:requirements": requirements }),
    ...(trainer !== undefined && roundSettings(trainer)),
    ...settings,
  };
}

/** The environment of Pulumi commands on a lab: own state and passphrase, no access to the internet. */
export function pulumiEnv(
  run: string,
  passphrase: string,
  env: NodeJS.ProcessEnv = process.env,
): NodeJS.ProcessEnv {
  return {
    ...env,
    PULUMI_BACKEND_URL: `file://${join(run, "state")}`,
    PULUMI_CONFIG_PASSPHRASE: passphrase,
    PULUMI_SKIP_UPDATE_CHECK: "true",
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    // No proxy reaches the lab's APIs.
    NO_PROXY: [LAB_ADDRESS, env["NO_PROXY"] || env["no_proxy"] || []].flat().join(","),
    FLEET_LAB: run.split("/").pop(),
  };
}

/** A command of the Pulumi program on a lab, ready to be started. */
export interface ProgramCommand {
  readonly argv: string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
}

/** Files that are not the program's, or that the lab has its own version of. */
const NOT_LINKED: ReadonlySet<string> = new Set([
  ".git",
  ".cache",
  "node_modules",
  "Pulumi.lab.yaml",
]);

/** The folder with a project's Pulumi SDK: its own node_modules, or that of the project that installed it. */
export function dependencyFolder(project: string): string {
  const sdk = createRequire(join(project, "package.json")).resolve("@pulumi/pulumi/package.json");
  return join(sdk, "..", "..", "..");
}

/**
 * A folder with links to the unmodified program and with this lab's own stack settings, because the engine writes salt
 * and secrets into them.
 * @throws LabError "state" if the project has no program
 */
function projectFolder(lab: Lab): string {
  const folder = lab.directory.file("project");
  const source = projectRoot();
  const settings = labSettingsFile();
  if (!existsSync(settings))
    throw new LabError("state", `cannot converge: there is no ${settings}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  linkProgram(source, folder);
  const own = join(folder, "Pulumi.lab.yaml");
  if (!existsSync(own))
    writeFileSync(
      own,
      stackConfig(readFileSync(settings, "utf8"), lab.inventory, {
        ...optionSettings(lab.record),
        ...tailnetSettings(lab.directory).config,
        ...cloudflareSettings(lab.directory).config,
      }),
    );
  // Only a lab of an older version lacks this file.
  if (!existsSync(lab.directory.identitySecret())) {
    writeFileSync(own, upgradeSettings(readFileSync(own, "utf8")));
    lab.directory.makeIdentitySecret();
  }
  return folder;
}

/**
 * Returns the settings of an older lab for today's program. A lab without a secret had no forwarders, and stays so. One
 * with the shared secret gets certificates in its next run.
 */
export function upgradeSettings(text: string): string {
  const document = parseDocument(text);
  document.deleteIn(["config", "p2p:identity"]);
  const hadSharedSecret = document.deleteIn(["config", "p2p:fleetSecret"]);
  if (!hadSharedSecret && !document.hasIn(["config", "p2p:identitySecret"]))
    document.setIn(["config", "p2p:paths", "enabled"], false);
  return document.toString({ lineWidth: 0 });
}

/** Updates the folder's links, which may come from an older program or another checkout. */
export function linkProgram(source: string, folder: string): void {
  const names = readdirSync(source).filter((name) => !NOT_LINKED.has(name));
  const links = new Map(names.map((name) => [name, join(source, name)]));
  links.set("node_modules", dependencyFolder(source));
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (!entry.isSymbolicLink()) continue;
    const file = join(folder, entry.name);
    if (readlinkSync(file) === links.get(entry.name)) links.delete(entry.name);
    else unlinkSync(file);
  }
  for (const [name, target] of links) symlinkSync(target, join(folder, name));
}

function passphrase(lab: Lab): string {
  const file = lab.directory.file("passphrase");
  if (!existsSync(file)) {
    mkdirSync(lab.directory.file("state"), { recursive: true, mode: 0o700 });
    writeFileSync(file, randomBytes(16).toString("hex"), { mode: 0o600 });
  }
  return readFileSync(file, "utf8");
}

/** Sets settings that have to be secret, once. Passed as a file, because other users can see command lines. */
function secretCommands(
  lab: Lab,
  pulumi: string,
  cwd: string,
  env: NodeJS.ProcessEnv,
): ProgramCommand[] {
  const settings = parseDocument(readFileSync(join(cwd, "Pulumi.lab.yaml"), "utf8"));
  const hasPaths = settings.getIn(["config", "p2p:paths", "enabled"]) !== false;
  const files = {
    "p2p:cloudflareSecret": cloudflareSecret(lab.directory),
    "p2p:identitySecret": hasPaths ? lab.directory.identitySecret() : null,
  };
  return Object.entries(files).flatMap(([key, file]) => {
    if (file === null || settings.hasIn(["config", key])) return [];
    const set = [pulumi, "config", "set", "--secret", key, "--stack", "lab"];
    const argv = ["sh", "-c", 'file=$1; shift; exec "$@" < "$file"', "sh", file];
    return [{ argv: lab.argv([...argv, ...set, "--non-interactive"]), env, cwd }];
  });
}

/**
 * The command lines that run the unmodified program on a lab. They create the stack on first use.
 * @param args for example `["up", "--yes", "--skip-preview"]`
 * @throws LabError "state" if the project has no program
 */
export function programCommands(lab: Lab, args: readonly string[]): ProgramCommand[] {
  const cwd = projectFolder(lab);
  const { pulumi, env: engineEnv } = labEngine(lab.directory);
  const env = {
    ...pulumiEnv(lab.directory.path, passphrase(lab)),
    ...engineEnv,
    ...tailnetSettings(lab.directory).env,
    ...cloudflareSettings(lab.directory).env,
  };
  const command = (...words: string[]): ProgramCommand => ({
    argv: lab.argv([pulumi, ...words]),
    env,
    cwd,
  });
  // Both engines store the stack here. Asking the engine would start it one more time.
  const stack = lab.directory.file("state/.pulumi/stacks/p2p/lab.json");
  return [
    ...(existsSync(stack)
      ? []
      : [command("stack", "select", "lab", "--create", "--non-interactive")]),
    ...secretCommands(lab, pulumi, cwd, env),
    command(...args, "--stack", "lab", "--non-interactive"),
  ];
}

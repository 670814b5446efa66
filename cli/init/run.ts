/** Creates a new project, or makes one of a clone of this repository. Existing settings are never changed. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { commandLine } from "../../components/fleet/next/commandLine";
import { RINGRIFT_PACKAGES } from "../../components/ringrift/packages";
import { projectRoot } from "../../components/shared/projectRoot";
import { shellWord } from "../../hosts/shellWord";
import { type ImportedHost } from "../shared/importers/importedHost";
import { importFile } from "../shared/importers/importFile";
import { allowSource, forbidFetching, NPMRC } from "../shared/project/npmrc";
import { allowUnbuiltPackages } from "../shared/project/pnpm";
import { secretsCommandLine } from "../shared/project/secretsCommand";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { addNewSettings, awaitsItsStack, forClone } from "./clone";
import { dependencyFor, type PackageLocation, projectAround, whyNotInCi } from "./dependency";
import { identityAgentWarnings } from "./identityAgent";
import { firstInventory } from "./inventory";
import { networkSettings, pinPrograms } from "./network";
import { newFleet } from "./newFleet";
import { nextCommands } from "./next";
import { checkOptions, checkSettingOptions, type InitOptions } from "./options";
import {
  addCommand,
  install,
  isInstalled,
  managerOf,
  PACKAGE,
  readManifest,
  SDK,
  sdkVersionOf,
  specOf,
} from "./packages";
import { mainFile, projectFiles } from "./project";
import { newProjectName } from "./projectName";
import { describeHosts, type InitResult, renderResult } from "./report";
import { describePreset } from "./ringrift";
import { findSource } from "./source";
import { writeTakeoverSettings } from "./takeover";
import { workflowFor } from "./workflow";

const ROOT = projectRoot();
const MAY_BE_RUNNING =
  "If daemons run on these hosts already, `fleet init --takeover` leads through their takeover; follow its steps from there. Leave it out only if the hosts are empty.";
const OWN_FLEET =
  "This stack is a fleet of its own, with p2p:fleetId. For a shard or a new name of an existing fleet, remove that setting, and name that fleet's inventory.";

const PNPM_BUILD =
  "pnpm compiles a package from Git only once pnpm-workspace.yaml allows it. If it refuses, add the lines that it prints, and install again.";

export async function runInit(given: string, options: InitOptions): Promise<void> {
  const { stack } = options;
  const folder = resolve(given);
  const before = readManifest(folder);
  const isClone = before?.name === PACKAGE;
  const fleet = newFleet(folder, stack, options.takeover);
  const { inventoryFile } = fleet;
  checkOptions(folder, inventoryFile, options);
  const network = networkSettings(options);
  const stackFile = `Pulumi.${basename(stack)}.yaml`;
  const stackPath = join(folder, stackFile);
  const completesFile = isClone && (await awaitsItsStack(stackPath, stack));
  checkSettingOptions(stackPath, completesFile, options);
  const hosts = await firstHosts(folder, inventoryFile, options);
  const inventory = firstInventory(hosts, options);
  const source = findSource(options.repository, options.commit);
  const sdk = sdkVersionOf(ROOT);
  const dependency = specOf(before, PACKAGE) ?? dependencyFor(installation(), folder);
  const mayBeRunning = options.takeover ?? existsSync(join(folder, inventoryFile));
  const ringrift = mayBeRunning ? undefined : true;
  const requirements = ringrift && source ? RINGRIFT_PACKAGES : undefined;
  const project = projectFiles({
    name: newProjectName(folder, stack),
    stack,
    ...fleet,
    inventory: inventory.text,
    source,
    ringrift,
    requirements,
    network: network.settings,
    dependency,
    isModule: before?.type === "module",
    own: {
      projectFile: readFileSync(join(ROOT, "Pulumi.yaml"), "utf8"),
      sdk,
    },
  });
  const workflow = workflowFor(folder, stack);
  const main = mainFile(before?.type === "module");
  const all = new Map([...project, ...workflow.files]);
  const files = isClone ? forClone(all, main) : all;
  const chosen = { source, ringrift, requirements, ...network.settings };
  const added = completesFile ? addNewSettings(stackPath, chosen, options.tailnet === true) : [];
  const isCompleted = added.length > 0;
  const written = [...files]
    .filter(
      ([path, text]) => (path === stackFile && isCompleted) || writeNew(join(folder, path), text),
    )
    .map(([path]) => path);
  const usesNpm = !isClone && managerOf(folder, ROOT) === "npm";
  const allowsSource = usesNpm && allowSource(folder, dependency);
  if ((!isClone && forbidFetching(folder)) || allowsSource) written.push(NPMRC);
  const workspace = isClone || usesNpm ? undefined : allowUnbuiltPackages(folder);
  if (workspace !== undefined) written.push(workspace);
  const missing = isClone ? undefined : completePackages(folder, dependency, sdk, options);
  const notInCi = isClone ? undefined : whyNotInCi(dependency, folder);
  const hasNewStack = written.includes(stackFile);
  const setsPreset = completesFile && ringrift ? added.includes("ringrift") : hasNewStack;
  const settings = options.takeover ? writeTakeoverSettings(stackPath) : [];
  if (options.takeover && !hasNewStack) written.push(stackFile);
  const offersTakeover = mayBeRunning && (hasNewStack || completesFile);
  const takeover = options.takeover ? "begun" : offersTakeover ? "offered" : undefined;
  const { programs } = network;
  const isPinned = programs.length === 0 || (await pinPrograms(programs, folder, stack));
  const result: InitResult = {
    folder,
    written,
    kept: [...files.keys()].filter((path) => !written.includes(path)),
    next: nextCommands({
      folder: relative(process.cwd(), folder),
      stack,
      takeover,
      unpinned: isPinned ? [] : programs,
      hasOtherStacks: fleet.fleetId !== undefined,
      install: missing?.map(shellWord).join(" "),
    }),
    identity: [secretsCommandLine(stack)],
    ringrift: setsPreset ? { loop: ringrift === true } : null,
    warnings: [
      ...inventory.warnings,
      // An import has named the agent already.
      ...(hosts.length === 0 ? identityAgentWarnings() : []),
      ...workflow.warnings,
      ...(isClone ? [] : foreignProgram(folder, main, written)),
      ...(notInCi === undefined ? [] : [notInCi]),
      ...(missing?.[0] === "pnpm" && dependency.startsWith("git") ? [PNPM_BUILD] : []),
    ],
  };
  if (options.json) return printJson(result);
  const about = [
    hosts.length > 0
      ? describeHosts(inventory, inventoryFile)
      : `Put your hosts into ${inventoryFile}.`,
    source
      ? `Hosts get the daemon's code at commit ${source.commit}.`
      : "Each host needs the daemon's code at its ringrift_path; p2p:source can put it there.",
  ];
  const notes = [
    ...(fleet.fleetId === undefined ? [] : [OWN_FLEET]),
    ...(written.includes(inventoryFile) ? about : []),
    ...(setsPreset ? [describePreset(ringrift === true)] : []),
    ...(takeover === "offered" ? [MAY_BE_RUNNING] : settings),
  ];
  process.stdout.write(renderResult(result, notes));
}

/** Warns if a file that was kept makes Pulumi run something other than the fleet. */
function foreignProgram(folder: string, main: string, written: readonly string[]): string[] {
  const advice = "To add the fleet to a program of your own, see docs/reference/component.md.";
  const file = join(folder, main);
  if (written.includes(main))
    return written.includes("Pulumi.yaml")
      ? []
      : [`Pulumi.yaml was there already; the fleet runs only if its main is ${main}. ${advice}`];
  return existsSync(file) && readFileSync(file, "utf8").includes(PACKAGE)
    ? []
    : [`${main} was there already, and does not load ${PACKAGE}. ${advice}`];
}

/**
 * Installs the SDK if only that is missing. Pulumi starts the program with the SDK in the project's own node_modules.
 * npm puts it there with this package; pnpm does not, and neither does a link to a checkout.
 * @returns the command that installs what is still missing
 */
function completePackages(
  folder: string,
  dependency: string,
  sdk: string,
  options: InitOptions,
): string[] | undefined {
  const manager = managerOf(folder, ROOT);
  const manifest = readManifest(folder);
  const isPresent = existsSync(join(folder, "node_modules", PACKAGE));
  if (isPresent && isInstalled(folder, SDK)) return undefined;
  const specs = [
    ...(specOf(manifest, PACKAGE) === undefined ? [dependency] : []),
    ...(specOf(manifest, SDK) === undefined ? [`${SDK}@${sdk}`] : []),
  ];
  const command = specs.length > 0 ? addCommand(manager, specs) : [manager, "install"];
  const lacksOnlySdk = isPresent && specs[0] === `${SDK}@${sdk}`;
  return lacksOnlySdk && options.install && install(command, folder) ? undefined : command;
}

/** Finds out from where this package was installed. */
function installation(): PackageLocation {
  const folder = projectAround(ROOT);
  if (folder === undefined) return { root: ROOT };
  return { root: ROOT, project: { folder, dependency: specOf(readManifest(folder), PACKAGE) } };
}

async function firstHosts(
  folder: string,
  inventoryFile: string,
  options: InitOptions,
): Promise<readonly ImportedHost[]> {
  if (existsSync(join(folder, inventoryFile))) {
    if (options.from === undefined) return [];
    throw new UsageError(
      `${inventoryFile} exists, and is not changed`,
      `${commandLine({}, "import", options.from)} prints the hosts for you to add`,
    );
  }
  const from = options.from ?? (await askForHosts(options));
  if (!from) return [];
  const { hosts, ignored } = importFile(from);
  if (ignored.length > 0) process.stderr.write(`not taken over: ${ignored.join(", ")}\n`);
  return hosts;
}

/** Asks for a file to import the hosts from. Without a terminal, the answer is empty. */
async function askForHosts({ yes, json }: InitOptions): Promise<string> {
  if (yes || json || !process.stdin.isTTY || !process.stderr.isTTY) return "";
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const reply = await terminal.question(
      "An Ansible inventory or ssh_config to import the hosts from (Enter: an example): ",
    );
    return reply.trim();
  } catch (error) {
    if ((error as Error).name !== "AbortError") throw error;
    // Ctrl-C or Ctrl-D instead of an answer. Nothing has been written yet.
    process.stderr.write("\n");
    throw new UsageError("nothing is written");
  }
}

/** Creates a file. Returns false if the path exists, even as a broken link. */
function writeNew(path: string, text: string): boolean {
  mkdirSync(dirname(path), { recursive: true });
  try {
    writeFileSync(path, text, { flag: "wx" });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

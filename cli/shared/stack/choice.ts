/** Chooses the stack of a command without `--stack`: the selected one, or else the project's only one. */

import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve, sep } from "node:path";
import {
  findProjectFile,
  isRecord,
  parseYaml,
  readSettingsBlock,
} from "../../../components/shared/pulumiFiles/projectFile";
import { escapeControls } from "../../../hosts/finding";
import { DEFAULT_INVENTORY } from "../inventory/inventoryFile";
import { UsageError } from "../terminal/usageError";
import { commandCache } from "./commandCache";
import { peekStackFiles } from "./files";
import { shortName } from "./name";
import { selectedStacks } from "./selection";

type Choice = { readonly root: string } & (
  | { readonly kind: "selected" | "only"; readonly stack: string; readonly hasFile: boolean }
  | { readonly kind: "several"; readonly stacks: readonly string[] }
);

const PROJECT = "p2p";
const STACK_FILE = /^Pulumi\.([\w.-]+)\.yaml$/;

/** Returns the choice, or undefined outside a project of the fleet, and in one without a stack. */
function chooseStack(folder: string): Choice | undefined {
  const file = findProjectFile(folder);
  const project = file === undefined ? undefined : readProject(file);
  if (!project) return undefined;
  const { root, stacks } = project;
  const selected = selectedStacks(project, process.env);
  const names = [...new Set(selected.map((name) => basename(name)))];
  const [stack] = selected;
  if (stack !== undefined && names.length === 1)
    return { root, kind: "selected", stack, hasFile: stacks.includes(basename(stack)) };
  const all = [...new Set([...stacks, ...names])].sort();
  if (all.length > 1) return { root, kind: "several", stacks: all };
  return all[0] === undefined ? undefined : { root, kind: "only", stack: all[0], hasFile: true };
}

/** Returns the names of the stacks that have a file in the current project. */
export function stackNames(): string[] {
  const file = findProjectFile(process.cwd());
  return file === undefined ? [] : (readProject(file)?.stacks ?? []);
}

/** Reads a project and lists its stacks. Returns undefined if it is no fleet's, or Pulumi could not read it either. */
function readProject(file: string) {
  try {
    const text = readFileSync(file, "utf8");
    const raw = parseYaml(file, text);
    const root = dirname(file);
    const { stackConfigFolder } = readSettingsBlock(PROJECT, root, raw);
    const entries = existsSync(stackConfigFolder) ? readdirSync(stackConfigFolder) : [];
    const files = entries.filter((entry) => STACK_FILE.test(entry));
    const name = String(raw["name"]);
    const hasSettings = (entry: string): boolean =>
      readFileSync(join(stackConfigFolder, entry), "utf8").includes(`${PROJECT}:`);
    if (name !== PROJECT && !text.includes(`${PROJECT}:`) && !files.some(hasSettings))
      return undefined;
    const url = isRecord(raw["backend"]) ? raw["backend"]["url"] : undefined;
    const stacks = files.map((entry) => entry.replace(STACK_FILE, "$1"));
    return { file, root, name, stacks, backend: typeof url === "string" ? url : undefined };
  } catch {
    return undefined;
  }
}

export interface StackAndFile {
  readonly stack: string | undefined;
  /** If this is undefined, the stack's inventory is used, or the default one. */
  readonly file: string | undefined;
}

/** Remembers the choice for each given inventory, so that `status --watch` keeps its stack, and names it once. */
const chosen = commandCache(new Map<string | undefined, StackAndFile>());

/**
 * Chooses the stack for a command that reads the inventory and the settings itself, and names it on standard error.
 * @param given the inventory on the command line
 */
export function stackForInventory(given: string | undefined): StackAndFile {
  const found = chosen.get(given) ?? chooseFor(given);
  chosen.set(given, found);
  return found;
}

function chooseFor(given: string | undefined): StackAndFile {
  const choice = chooseStack(process.cwd());
  if (!choice) return { stack: undefined, file: given };
  const file = given ?? ownInventory(choice);
  if (file !== undefined && !belongsTo(choice, file)) return { stack: undefined, file };
  const stack = choice.kind !== "several" && choice.hasFile ? choice.stack : undefined;
  tell(choice, stack === undefined ? "; using the default settings" : "");
  return { stack, file };
}

/** A folder below the project that has its own inventory does not mean the project's hosts. */
function ownInventory({ root }: Choice): string | undefined {
  return root !== process.cwd() && existsSync(DEFAULT_INVENTORY) ? DEFAULT_INVENTORY : undefined;
}

/** Returns true for standard input, a file in the project's folder, and a stack's inventory anywhere. */
function belongsTo(choice: Choice, file: string): boolean {
  const path = realPath(file);
  if (file === "-" || [resolve(file), path].some((one) => one.startsWith(join(choice.root, sep))))
    return true;
  const stacks = choice.kind === "several" ? choice.stacks : [choice.stack];
  return stacks.some((stack) => mayUse(stack, choice.root, file));
}

/** Returns whether the file is the stack's inventory, or could be. */
function mayUse(stack: string, root: string, file: string): boolean {
  try {
    const { values, unopened } = peekStackFiles(stack);
    if (unopened && !unopened.knowsInventory) return true;
    return realPath(resolve(root, values.get("inventory") || DEFAULT_INVENTORY)) === realPath(file);
  } catch {
    return false;
  }
}

/**
 * Chooses the stack for a command that deletes something, and names it on standard error.
 * @param file is the inventory on the command line
 * @returns undefined if neither this folder nor the file is in a project with stacks
 * @throws UsageError if it is not certain which stack is meant
 */
export function stackForDeleting(file?: string): string | undefined {
  const choice = chooseStack(process.cwd());
  const around = file === undefined ? undefined : chooseStack(dirname(resolve(file)));
  const refusal = (why: string, hint = "name the stack with --stack"): UsageError =>
    new UsageError(`nothing was deleted, because ${escapeControls(why)}`, escapeControls(hint));
  if (around && realPath(around.root) !== realPath(choice?.root ?? "/"))
    throw refusal(`${file} belongs to another project`, `run this in ${around.root}`);
  if (!choice) return undefined;
  if (choice.kind === "several") throw refusal(noneSelected(choice.stacks));
  const name = shortName(choice.stack);
  if (!choice.hasFile) throw refusal(`the selected stack ${name} has no settings file`);
  const meant = file ?? ownInventory(choice);
  if (meant !== undefined && !mayUse(choice.stack, choice.root, meant))
    throw refusal(`${meant} is not the inventory of the stack ${name}`);
  tell(choice);
  return choice.stack;
}

function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return resolve(path);
  }
}

/** Returns the stack that `stackForPulumi` chooses, but prints nothing. */
export function chosenStack(): string | undefined {
  const choice = chooseStack(process.cwd());
  return choice?.kind === "several" ? undefined : choice?.stack;
}

export interface PulumiStack {
  readonly name: string | undefined;
  /** The value for Pulumi's `--stack`; undefined where Pulumi knows the stack, or has to ask for it. */
  readonly option: string | undefined;
}

/** Chooses the stack for a command that runs Pulumi, and names it on standard error. */
export function stackForPulumi(folder: string = process.cwd()): PulumiStack {
  const choice = chooseStack(folder);
  if (choice) tell(choice);
  if (!choice || choice.kind === "several") return { name: undefined, option: undefined };
  return { name: choice.stack, option: choice.kind === "only" ? choice.stack : undefined };
}

/** Has the lines that this command has printed. A command may choose its stack again, as a deploy does for a Mac. */
const told = commandCache(new Set<string>());

function tell(choice: Choice, consequence = ""): void {
  const line = `stack: ${escapeControls(describe(choice, consequence))}\n`;
  if (!told.has(line)) process.stderr.write(line);
  told.add(line);
}

const noneSelected = (stacks: readonly string[]): string =>
  `no stack is selected, and the project has several (${stacks.join(", ")})`;

function describe(choice: Choice, consequence: string): string {
  if (choice.kind === "several")
    return `${noneSelected(choice.stacks)}${consequence}. Choose one with --stack`;
  const why = choice.kind === "only" ? "the only one" : "selected";
  const lack = consequence === "" ? "" : ` has no settings file${consequence}`;
  return `${shortName(choice.stack)} (${why})${lack}`;
}

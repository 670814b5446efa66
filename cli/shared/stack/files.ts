/** Reads a stack's settings as Pulumi passes them to the program. Only a stack with ESC environments needs Pulumi for that. */

import { readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { openConfig, type Refuse } from "../../../components/shared/pulumiFiles/openConfig";
import {
  findProjectFile,
  isRecord,
  normalizeKey,
  NamedFileError,
  parseYaml,
  readSettingsBlock,
  StackFileError,
} from "../../../components/shared/pulumiFiles/projectFile";
import { whyUnreadable } from "../../../hosts/unreadable";
import { UsageError } from "../terminal/usageError";
import { commandCache } from "./commandCache";
import {
  importsEnvironment,
  type OpenEnvironment,
  openEnvironment,
  secretVariables,
} from "./environment";

export interface StackFiles {
  /** Relative path of the stack's own file. */
  readonly file: string;
  /** Relative path of the folder that the program runs in; empty if it is the current one. */
  readonly folder: string;
  /** The settings by name without `p2p:`. Lists and mappings are JSON, and a secret is a placeholder. */
  readonly values: ReadonlyMap<string, string>;
  /** Names of settings that cannot be read in the repository: encrypted ones, and those from ESC. */
  readonly encrypted: readonly string[];
  /** Names of settings that come from ESC, in whole or in part. */
  readonly imported: readonly string[];
  /** Variables such as P2P_LIMIT that the environments set for the program. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Set if the stack's environments cannot be opened; `values` then has only the files' settings. */
  readonly unopened?: Unopened;
}

export interface Unopened {
  readonly error: UsageError;
  /** The stack's own file names the inventory, so no environment can name another. */
  readonly knowsInventory: boolean;
}

const PROJECT = "p2p";
/** Gives a placeholder for every secret, because they cannot be read without the passphrase. */
const CLOSED = { decrypt: () => "[secret]" };
const IGNORE: Refuse = () => undefined;

/**
 * Reads a stack's settings from its files and its ESC environments.
 * @param stack its name, also as `organization/project/name`
 * @param refuse is told of single settings that Pulumi would refuse, in place of an error
 * @throws UsageError if a file cannot be read, or Pulumi would refuse it
 */
export function readStackFiles(stack: string, refuse?: Refuse): StackFiles {
  return inStackFile(stack, () => {
    const files = findFiles(stack);
    const { file, project, content, own } = files;
    if (!importsEnvironment(content)) return settingsOf(files, own, refuse);

    const inFiles = settingsOf(files, own, IGNORE);
    const ownKeys = Object.keys(own).map((key) => normalizeKey(project.name, key));
    const known = [...ownKeys, ...Object.keys(project.config)];
    const opened = remembered(stack, content, () => openEnvironment(stack, content, known));
    if (opened instanceof UsageError) {
      const error = new UsageError(
        `${file}: its ESC environment cannot be opened: ${opened.message}`,
        opened.hint ?? `see: pulumi config --open --stack ${stack}`,
      );
      const knowsInventory = ownKeys.includes(`${PROJECT}:inventory`);
      return { ...inFiles, unopened: { error, knowsInventory } };
    }
    const merged = settingsOf(files, opened.config, refuse);
    const imported = [...merged.values.keys()].filter(
      (name) => !isSameText(merged.values.get(name), inFiles.values.get(name)),
    );
    const encrypted = [...merged.encrypted, ...imported];
    return { ...merged, imported, encrypted, variables: opened.variables };
  });
}

/** Reads the settings for a caller that wants one of them, whatever is wrong with the others. */
export const peekStackFiles = (stack: string): StackFiles => readStackFiles(stack, IGNORE);

/**
 * Reads the settings without the stack's environments, for a stack that may not exist yet.
 * @param text takes the place of the stack's file
 * @throws UsageError
 */
export function readOwnFiles(stack: string, text?: string): StackFiles {
  return inStackFile(stack, () => {
    const files = findFiles(stack, text);
    return settingsOf(files, files.own, importsEnvironment(files.content) ? IGNORE : undefined);
  });
}

/**
 * Returns whether the stack imports an ESC environment. An unreadable file gives false; the caller or Pulumi reports
 * it.
 */
export function hasEnvironment(stack: string): boolean {
  try {
    return importsEnvironment(findFiles(stack).content);
  } catch {
    return false;
  }
}

/**
 * Reads the settings together with the stack's environments.
 * @throws UsageError if these cannot be opened
 */
export function requireEnvironment(stack: string): StackFiles {
  const files = peekStackFiles(stack);
  if (files.unopened) throw files.unopened.error;
  return files;
}

/**
 * Sets the credentials that the stack's environments have as variables, such as CLOUDFLARE_API_TOKEN, in this process.
 * @returns those variables
 * @throws UsageError
 */
export function importCredentials(stack: string): Record<string, string> {
  if (!hasEnvironment(stack)) return {};
  const variables = secretVariables(stack);
  Object.assign(process.env, variables);
  return variables;
}

/**
 * Reads the files' settings, with a placeholder for each secret.
 * @param read returns a file's text, such as from another commit
 * @param decrypt returns the placeholder for a ciphertext
 * @throws UsageError
 */
export function readSealedFiles(
  stack: string,
  read: (path: string) => string,
  decrypt: (ciphertext: string) => string,
) {
  return inStackFile(stack, () => {
    const files = findFiles(stack, undefined, (path) => parseYaml(path, read(path)));
    const all = openConfig(files.project, { config: files.own }, { decrypt }, IGNORE).values;
    return {
      ...settingsOf(files, files.own, IGNORE, { decrypt }),
      others: new Map(Object.entries(all).filter(([key]) => ours(key, key).length === 0)),
      hasEnvironment: importsEnvironment(files.content),
    };
  });
}

function findFiles(stack: string, text?: string, read = readYaml) {
  const here = process.cwd();
  const projectFile = findProjectFile(here);
  const root = projectFile === undefined ? here : dirname(projectFile);
  const raw = projectFile === undefined ? {} : read(projectFile);
  // Keys without a namespace belong to the project, which may have any name.
  const name = typeof raw["name"] === "string" ? raw["name"] : PROJECT;
  const { stackConfigFolder, config } = readSettingsBlock(name, root, raw);
  const file = relative(here, join(stackConfigFolder, fileName(stack)));
  const project = { name, file: projectFile ?? "Pulumi.yaml", config };
  const content = text === undefined ? read(file) : parseYaml(file, text);
  const own = isRecord(content["config"]) ? content["config"] : {};
  return { file, folder: relative(here, root), project, content, own };
}

function settingsOf(
  { file, folder, project }: ReturnType<typeof findFiles>,
  config: Record<string, unknown>,
  refuse: Refuse | undefined,
  decrypter: { decrypt: (ciphertext: string) => string } = CLOSED,
): StackFiles {
  const { values, secretKeys } = openConfig(project, { config }, decrypter, refuse);
  return {
    file,
    folder,
    values: new Map(Object.entries(values).flatMap(([key, value]) => ours(key, value))),
    encrypted: secretKeys.flatMap((key) => ours(key, key).map(([setting]) => setting)),
    imported: [],
  };
}

const fileName = (stack: string): string => `Pulumi.${basename(stack)}.yaml`;

function inStackFile<T>(stack: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof StackFileError)) throw error;
    const place = error instanceof NamedFileError ? "" : `${fileName(stack)}: `;
    throw new UsageError(`${place}${error.message}`);
  }
}

/**
 * An opened environment is reused for this long: a command reads the settings several times, `--watch` in every round.
 */
const REMEMBERED_MS = 60_000;
const answers = commandCache(
  new Map<string, { until: number; answer: OpenEnvironment | UsageError }>(),
);

function remembered(stack: string, content: object, open: () => OpenEnvironment) {
  const key = JSON.stringify([stack, content]);
  const last = answers.get(key);
  if (last && last.until > Date.now()) return last.answer;
  let answer: OpenEnvironment | UsageError;
  try {
    answer = open();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    answer = error;
  }
  answers.set(key, { until: Date.now() + REMEMBERED_MS, answer });
  return answer;
}

/** Compares two settings whatever the order of their keys, because Pulumi sorts those of a mapping. */
function isSameText(a = "", b = ""): boolean {
  try {
    return a === b || isDeepStrictEqual(JSON.parse(a), JSON.parse(b));
  } catch {
    return false;
  }
}

function readYaml(file: string): Record<string, unknown> {
  try {
    return parseYaml(file, readFileSync(file, "utf8"));
  } catch (error) {
    if (error instanceof StackFileError) throw error;
    throw new UsageError(
      `cannot read ${file}: ${whyUnreadable(error)}`,
      "run this where the stack's file is",
    );
  }
}

/** Skips settings of other programs, such as providers' credentials. */
function ours<T>(key: string, value: T): [string, T][] {
  return key.startsWith(`${PROJECT}:`) ? [[key.slice(PROJECT.length + 1), value]] : [];
}

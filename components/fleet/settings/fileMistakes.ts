/**
 * Finds the settings that a run would not get as they are written: those beside `config:`, those without `p2p:`, and
 * variables whose text Pulumi changes.
 */

import { existsSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { type Document, isMap, isScalar, LineCounter } from "yaml";
import { type Finding, escapeControls, severityOf } from "../../../hosts/finding";
import { invisibleIn } from "../../../hosts/invisibleCharacters";
import { pulumiDocument, valuesOf } from "../../shared/pulumiFiles/pulumiYaml";
import { convertedVariables } from "./convertedVariables";
import { SETTINGS } from "./schema";
import { SECRETS } from "./secrets";

const CODE = "setting-outside-config";

/** The name that `fleet init` gives a project. Its program has no settings of its own. */
const INIT_PROJECT = /^p2p-[0-9a-f]{8}$/;

type Fault = Pick<Finding, "message" | "hint">;

interface ParsedFile {
  readonly file: string;
  readonly document: Document;
  readonly lineCounter: LineCounter;
}

function parseFile(text: string, file: string): ParsedFile {
  const lineCounter = new LineCounter();
  return { file, document: pulumiDocument(text, lineCounter), lineCounter };
}

/**
 * Finds the settings beside `config:`.
 * @param file the name that the findings carry
 */
export function settingsOutsideConfig(text: string, file: string): Finding[] {
  return besideConfig(parseFile(text, file));
}

function besideConfig(parsed: ParsedFile): Finding[] {
  const outside = findKeys(parsed, [], (key) =>
    /^p2p(:|$)/.test(key)
      ? {
          message: "is outside config:, so it has no effect",
          hint: "move it below config:, indented by two spaces, or delete it",
        }
      : disguised(key),
  );
  return [...outside, ...findKeys(parsed, ["config"], disguised)];
}

/** A setting that is indented with no-break spaces is valid YAML, but has another name. */
function disguised(key: string): Fault | undefined {
  const cause = /^\W+p2p:/.test(key) ? invisibleIn(key) : undefined;
  return cause && { message: `has no effect, because ${cause.message}`, hint: cause.hint ?? null };
}

/** Finds the settings without `p2p:`. Pulumi gives such a key to the project, as `pulumi config set limit` shows. */
function settingsOfProject(parsed: ParsedFile, project: string): Finding[] {
  return findKeys(parsed, ["config"], (key) => {
    const name = key.replace(`${project}:`, "");
    return [...Object.keys(SETTINGS.shape), ...SECRETS].includes(name)
      ? {
          message: "lacks the prefix p2p:, so it has no effect",
          hint: `rename it to p2p:${name}, or delete it`,
        }
      : undefined;
  });
}

function converted({ file, document, lineCounter }: ParsedFile): Finding[] {
  const code = "variable-converted";
  return convertedVariables(document).map(({ path, offset, message, hint }) => {
    const { line, col: column } = lineCounter.linePos(offset);
    const place = { path: escapeControls(path), file, line, column };
    return { severity: severityOf(code), code, ...place, message, hint };
  });
}

/** Returns a finding for each key of the mapping at `path` that has a fault. */
function findKeys(
  { file, document, lineCounter }: ParsedFile,
  path: readonly string[],
  faultOf: (key: string) => Fault | undefined,
): Finding[] {
  const mapping = document.getIn(path, true);
  return (isMap(mapping) ? mapping.items : []).flatMap(({ key }): Finding[] => {
    if (!isScalar(key)) return [];
    const fault = faultOf(String(key.value));
    if (!fault) return [];
    const { line, col: column } = lineCounter.linePos(key.range?.[0] ?? 0);
    const place = { path: escapeControls(String(key.value)), file, line, column };
    return [{ severity: severityOf(CODE), code: CODE, ...place, ...fault }];
  });
}

/**
 * Finds all of these mistakes in Pulumi.yaml and the stack's file. A file that is missing has no findings.
 * @param folder of Pulumi.yaml
 */
export function fileMistakesOf(folder: string, stack: string): Finding[] {
  const project = projectIn(folder);
  const name = settingsOf(project).name ?? "";
  return [project, read(stackFileOf(folder, stack, project))].flatMap((parsed) => [
    ...besideConfig(parsed),
    ...(INIT_PROJECT.test(name) ? settingsOfProject(parsed, name) : []),
    ...converted(parsed),
  ]);
}

/** Returns the path of a stack's own file, which may not exist. */
export function stackFileOf(folder: string, stack: string, project = projectIn(folder)): string {
  return resolve(folder, settingsOf(project).stackConfigDir ?? ".", `Pulumi.${stack}.yaml`);
}

const settingsOf = ({ document }: ParsedFile): { name?: string; stackConfigDir?: string } =>
  (document.errors.length > 0 ? undefined : valuesOf(document)) ?? {};

const projectIn = (folder: string): ParsedFile => read(join(folder, "Pulumi.yaml"));

/** A run asks for Pulumi.yaml several times, so each file is parsed again only if its text has changed. */
const parsedFiles = new Map<string, { readonly text: string; readonly parsed: ParsedFile }>();

function read(path: string): ParsedFile {
  const [text, file] = [existsSync(path) ? readFileSync(path, "utf8") : "", relative(".", path)];
  const known = parsedFiles.get(file);
  if (known?.text === text) return known.parsed;
  const parsed = parseFile(text, file);
  parsedFiles.set(file, { text, parsed });
  return parsed;
}

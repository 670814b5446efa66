import * as fs from "node:fs";
import * as path from "node:path";
import {
  findProjectFile,
  isRecord,
  parseYaml,
  type ProjectSettings,
  readSettingsBlock,
} from "../../../components/shared/pulumiFiles/projectFile";
import { EngineError, Unsupported } from "../errors";

/** The contents of Pulumi.yaml. */
export interface Project extends ProjectSettings {
  name: string;
  /** Folder of Pulumi.yaml. */
  root: string;
  file: string;
  /** Folder that the program runs in: `main` of Pulumi.yaml, or the root. */
  programFolder: string;
  /** `.` unless `main` names a file. */
  entryPoint: string;
  nodeArgs: string[];
  typescript: boolean;
  tsconfig: string | undefined;
  /** `--config-file`: replaces Pulumi.<stack>.yaml. */
  stackConfigFile?: string;
}

/**
 * Finds Pulumi.yaml in `folder` or above it.
 * @param configFile the stack's settings file, relative to the process's folder; undefined: Pulumi.<stack>.yaml
 * @throws EngineError when there is no project
 */
export function loadProject(folder: string, configFile?: string): Project {
  const project = findProject(folder);
  return configFile === undefined
    ? project
    : { ...project, stackConfigFile: path.resolve(configFile) };
}

function findProject(folder: string): Project {
  const file = findProjectFile(folder);
  if (file === undefined)
    throw new EngineError(`no Pulumi.yaml project file found in ${folder} or above it`);
  return readProject(file, fs.readFileSync(file, "utf8"));
}

/** Checks the text of a Pulumi.yaml. @throws Unsupported for runtimes other than nodejs. */
export function readProject(file: string, text: string): Project {
  const raw = parseYaml(file, text);
  const name = raw["name"];
  if (typeof name !== "string" || !/^[A-Za-z0-9_.-]{1,100}$/.test(name)) {
    throw new EngineError(`${file}: name must be letters, digits, ".", "_" or "-", at most 100`);
  }
  const runtime = raw["runtime"];
  const runtimeName = isRecord(runtime) ? runtime["name"] : runtime;
  if (runtimeName !== "nodejs") throw new Unsupported(`the runtime "${String(runtimeName)}"`);
  for (const field of ["plugins", "packages", "template.config"]) {
    if (raw[field] !== undefined) throw new Unsupported(`"${field}" in ${path.basename(file)}`);
  }
  const options = isRecord(runtime) && isRecord(runtime["options"]) ? runtime["options"] : {};
  if (isRecord(raw["options"]) && raw["options"]["refresh"] === "always") {
    throw new Unsupported("options.refresh in Pulumi.yaml");
  }
  const root = path.dirname(file);
  return {
    name,
    root,
    file,
    ...resolveMain(root, raw["main"]),
    nodeArgs: splitArguments(String(options["nodeargs"] ?? "")),
    typescript: options["typescript"] !== false,
    tsconfig: typeof options["tsconfig"] === "string" ? options["tsconfig"] : undefined,
    ...readSettingsBlock(name, root, raw),
  };
}

function resolveMain(root: string, main: unknown): Pick<Project, "programFolder" | "entryPoint"> {
  if (typeof main !== "string" || main === "") return { programFolder: root, entryPoint: "." };
  const target = path.resolve(root, main);
  if (fs.existsSync(target) && fs.statSync(target).isDirectory()) {
    return { programFolder: target, entryPoint: "." };
  }
  return { programFolder: path.dirname(target), entryPoint: path.basename(target) };
}

/** Splits a command line at blanks, respecting quotes. */
export function splitArguments(text: string): string[] {
  const words = text.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

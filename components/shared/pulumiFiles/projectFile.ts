/** Finds Pulumi.yaml and reads its settings by the Pulumi CLI's rules. */

import * as fs from "node:fs";
import * as path from "node:path";
import { type YAMLError } from "yaml";
import { invisibleCause } from "../../../hosts/invisibleCharacters";
import { pulumiDocument, valuesOf } from "./pulumiYaml";

/** A mistake in Pulumi.yaml or in a stack's settings file. */
export class StackFileError extends Error {
  override readonly name = "StackFileError";
}

/** Its message begins with the file's name. */
export class NamedFileError extends StackFileError {}

export interface ProjectSettings {
  /** Folder of the files Pulumi.<stack>.yaml. */
  stackConfigFolder: string;
  config: Record<string, ProjectConfigEntry>;
}

export interface ProjectConfigEntry {
  /** True when the entry declares a type and no default. */
  required: boolean;
  /** The default, as text; objects as JSON. */
  value: string | undefined;
  secret: boolean;
  /** The declared type; undefined for none. */
  type?: string;
}

/** Finds Pulumi.yaml in `folder` or above it, or returns undefined. */
export function findProjectFile(folder: string): string | undefined {
  for (let at = path.resolve(folder); ; at = path.dirname(at)) {
    for (const name of ["Pulumi.yaml", "Pulumi.yml"]) {
      const file = path.join(at, name);
      if (fs.existsSync(file)) return file;
    }
    if (at === path.dirname(at)) return undefined;
  }
}

/** Reads the settings in Pulumi.yaml: the folder of the stacks' files, and the defaults for all stacks. */
export function readSettingsBlock(
  project: string,
  root: string,
  raw: Record<string, unknown>,
): ProjectSettings {
  const folder = String(raw["stackConfigDir"] ?? raw["config-dir"] ?? ".");
  return {
    stackConfigFolder: path.resolve(root, folder),
    config: isRecord(raw["config"]) ? readConfigBlock(project, raw["config"]) : {},
  };
}

function readConfigBlock(
  project: string,
  block: Record<string, unknown>,
): Record<string, ProjectConfigEntry> {
  const entries = Object.entries(block).map(([key, entry]) => {
    const name = normalizeKey(project, key);
    if (!isRecord(entry))
      return [name, { required: false, value: configText(entry), secret: false }];
    const value = entry["value"] ?? entry["default"];
    return [
      name,
      {
        required: entry["type"] !== undefined && value === undefined,
        value: value === undefined ? undefined : configText(value),
        secret: entry["secret"] === true,
        ...(typeof entry["type"] === "string" ? { type: entry["type"] } : {}),
      },
    ];
  });
  return Object.fromEntries(entries) as Record<string, ProjectConfigEntry>;
}

/** Turns `key` into `project:key`, and `ns:config:key` into `ns:key`. */
export function normalizeKey(project: string, key: string): string {
  const parts = key.split(":");
  if (parts.length === 1) return `${project}:${key}`;
  if (parts.length === 3 && parts[1] === "config") return `${parts[0]}:${parts[2]}`;
  if (parts.length === 2 && parts.every((part) => part !== "")) return key;
  throw new StackFileError(
    `"${key}" is not a configuration key: expected <name> or <namespace>:<name>`,
  );
}

/** Returns a configuration value as the program receives it: text, or JSON for lists and maps. */
export function configText(value: unknown): string {
  if (value === null || value === undefined) return "";
  return typeof value === "object" ? JSON.stringify(value) : String(value);
}

/** A stack's settings take some kilobytes, so a larger file is a mistake. */
const MAX_BYTES = 5_000_000;

/**
 * Returns the values of Pulumi.yaml or a stack's file, as Pulumi reads them.
 * @throws StackFileError
 */
export function parseYaml(file: string, text: string): Record<string, unknown> {
  try {
    if (text.length > MAX_BYTES) throw new Error(`the file has more than ${MAX_BYTES / 1e6} MB`);
    const value = valuesOf(pulumiDocument(text));
    if (isRecord(value)) return value;
    if (value === null) return {};
  } catch (error) {
    const { linePos, message } = error as YAMLError;
    const cause = linePos && invisibleCause(text.split(/\r?\n/), linePos[0].line - 1);
    if (cause?.line === undefined) throw new NamedFileError(`${file}: ${message}`);
    throw new NamedFileError(`${file}:${cause.line + 1}: ${cause.message}; ${cause.hint}`);
  }
  throw new NamedFileError(`${file}: expected a map`);
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

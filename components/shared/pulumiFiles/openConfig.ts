/** Computes the configuration that Pulumi passes to the program. */

import {
  configText,
  isRecord,
  normalizeKey,
  type ProjectSettings,
  StackFileError,
} from "./projectFile";

/** A stack's configuration as the program receives it. */
export interface ProgramConfig {
  values: Record<string, string>;
  secretKeys: string[];
}

export type Refuse = (key: string, message: string) => void;

const throwRefusal: Refuse = (_, message) => {
  throw new StackFileError(message);
};

/** Returns whether a value is or contains `{secure: …}`. */
export function hasSecure(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(hasSecure);
  if (!isRecord(value)) return false;
  return isSecure(value) || Object.values(value).some(hasSecure);
}

function isSecure(value: Record<string, unknown>): value is { secure: string } {
  return Object.keys(value).length === 1 && typeof value["secure"] === "string";
}

/**
 * Merges a stack's values over the project's defaults and decrypts the secrets.
 * @param refuse is told what Pulumi would refuse; if it returns, the value is taken as it is
 * @throws StackFileError naming every declared key without a value, and for secrets without a passphrase
 */
export function openConfig(
  project: { name: string; file: string; config: ProjectSettings["config"] },
  stackFile: { config: Record<string, unknown> },
  decrypter: Decrypter | undefined,
  refuse: Refuse = throwRefusal,
): ProgramConfig {
  const values: Record<string, string> = {};
  const secretKeys: string[] = [];
  for (const [rawKey, value] of Object.entries(stackFile.config)) {
    const key = normalizeKey(project.name, rawKey);
    checkStructure(key, value, project.config[key]?.type, refuse);
    values[key] = configText(openValue(value, decrypter));
    if (hasSecure(value)) secretKeys.push(key);
  }
  for (const [key, entry] of Object.entries(project.config)) {
    if (values[key] === undefined && entry.value !== undefined) values[key] = entry.value;
    if (entry.secret && values[key] !== undefined && !secretKeys.includes(key))
      secretKeys.push(key);
  }
  const missing = Object.entries(project.config).filter(
    ([key, entry]) => entry.required && values[key] === undefined,
  );
  if (missing.length > 0) {
    const keys = missing.map(([key]) => key).join(", ");
    refuse(
      keys,
      `missing configuration: ${keys}, declared in ${project.file} without a default; ` +
        `set it with \`pulumi config set\``,
    );
  }
  return { values, secretKeys };
}

/** Refuses JSON in a string where an object is declared, as the CLI does, and in its words. */
function checkStructure(
  key: string,
  value: unknown,
  type: string | undefined,
  refuse: Refuse,
): void {
  if (type !== "object" && type !== "array") return;
  if (type === "array" ? Array.isArray(value) : isRecord(value)) return;
  const name = key.slice(key.indexOf(":") + 1);
  refuse(key, `validating stack config: configuration key '${name}' must be of type '${type}'`);
}

interface Decrypter {
  decrypt(ciphertext: string): string;
}

function openValue(value: unknown, decrypter: Decrypter | undefined): unknown {
  if (Array.isArray(value)) return value.map((item) => openValue(item, decrypter));
  if (!isRecord(value)) return value;
  if (isSecure(value)) {
    if (!decrypter)
      throw new StackFileError("the stack's settings hold a secret but no encryptionsalt");
    return decrypter.decrypt(value.secure);
  }
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, openValue(item, decrypter)]),
  );
}

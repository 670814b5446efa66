/**
 * Reads a stack that imports Pulumi ESC environments. The Pulumi CLI opens them, and merges them with the stack's file.
 */

import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as z from "zod";
import { SECRETS } from "../../../components/fleet/settings/secrets";
import { isRecord } from "../../../components/shared/pulumiFiles/projectFile";
import { UsageError } from "../terminal/usageError";
import { parsePulumi, runPulumi } from "./pulumi";

export interface OpenEnvironment {
  /** The merged settings as a stack's file would have them, with an empty `{ secure }` for each secret. */
  readonly config: Record<string, unknown>;
  /** The variables `P2P_…` that `up` gets, except secret ones. */
  readonly variables: Record<string, string>;
}

const DEADLINE_MS = 60_000;
const HIDDEN = "[secret]";
const SECURE = { secure: "" };

const listSchema = z.record(
  z.string(),
  z.object({
    value: z.string().optional(),
    objectValue: z.unknown().optional(),
    secret: z.boolean().default(false),
  }),
);

const ask = (stack: string, ...args: string[]): string =>
  runPulumi(["config", ...args, "--non-interactive"], stack, "pulumi config", DEADLINE_MS);

/** Returns whether the content of a stack's file names an ESC environment. */
export function importsEnvironment({ environment }: Record<string, unknown>): boolean {
  return Object.keys(environment ?? {}).length > 0;
}

/**
 * Returns the merged settings and variables, without decrypting any secret.
 * @param file content of the stack's file
 * @param known full names of the settings that the files have
 * @throws UsageError
 */
export function openEnvironment(
  stack: string,
  file: Record<string, unknown>,
  known: readonly string[],
): OpenEnvironment {
  const listed = listSchema.safeParse(parsePulumi(ask(stack, "--json", "--open")));
  if (!listed.success) throw new UsageError("Pulumi's list of settings cannot be read");
  const entries = Object.entries(listed.data);
  if (entries.every(([key]) => known.includes(key))) requireValid(stack, file);
  // Only the table has the variables, and the readable part of a mapping that contains a secret.
  const needsValues = entries.some(([key, { secret }]) => secret && mayBeMapping(key));
  const table = parseTable(ask(stack, ...(needsValues ? ["--open"] : [])));
  const config = entries.map(([key, { value, objectValue, secret }]): [string, unknown] => {
    const row = table.settings.get(key) ?? table.settings.get(key.replace(/^p2p:/, ""));
    return [key, secret ? withSecureValues(row) : (objectValue ?? value)];
  });
  return { config: Object.fromEntries(config), variables: readable(table.variables, /^P2P_/) };
}

/**
 * Returns the variables for the APIs that the program uses, with their secrets.
 * @throws UsageError
 */
export function secretVariables(stack: string): Record<string, string> {
  return readable(parseTable(ask(stack, "--show-secrets")).variables, /^(TAILSCALE|CLOUDFLARE)_/);
}

const mayBeMapping = (key: string): boolean =>
  key === "p2p:secretEnv" || (key.startsWith("p2p:") && !SECRETS.some((n) => key === `p2p:${n}`));

/**
 * Throws if an environment is missing or has errors. `pulumi config` silently leaves such a one out, although `up`
 * stops. `config get` prints the errors, but only after a value, so it gets a file that has one.
 */
function requireValid(stack: string, file: Record<string, unknown>): void {
  using folder = mkdtempDisposableSync(join(tmpdir(), "fleet-"));
  const copy = join(folder.path, "stack.json");
  writeFileSync(copy, JSON.stringify({ ...file, config: { "fleet:any": "value" } }));
  const printed = ask(stack, "get", "fleet:any", "--open", "--config-file", copy);
  const [, errors] = printed.split("Environment diagnostics:");
  if (errors !== undefined) throw new UsageError(errors.trim().replace(/\s+/g, " "));
}

type Rows = ReadonlyMap<string, string>;

function parseTable(text: string): { settings: Rows; variables: Rows } {
  const [settings = "", variables = ""] = text.split(/^ENVIRONMENT VARIABLE +VALUE *$/m);
  const rows = (part: string): Rows =>
    new Map(
      [...part.matchAll(/^(\S+) {2,}(.*?) *$/gm)].map(([, key = "", value = ""]) => [key, value]),
    );
  return { settings: rows(settings), variables: rows(variables) };
}

function readable(variables: Rows, names: RegExp): Record<string, string> {
  const isShown = (value: string): boolean => value !== HIDDEN && value !== "[unknown]";
  return Object.fromEntries(
    [...variables].filter(([name, value]) => names.test(name) && isShown(value)),
  );
}

function withSecureValues(row = HIDDEN): unknown {
  try {
    const value: unknown = JSON.parse(row, (_, one: unknown) => (one === HIDDEN ? SECURE : one));
    return isRecord(value) || Array.isArray(value) ? value : SECURE;
  } catch {
    return SECURE;
  }
}

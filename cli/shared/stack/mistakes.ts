/** A mistake in the stack's settings stops only the commands that need that setting. */

import { isPresetSetting } from "../../../components/fleet/settings/preset";
import { SETTINGS } from "../../../components/fleet/settings/schema";
import { findNearIn } from "../../../hosts/suggestions";
import { UsageError } from "../terminal/usageError";
import { commandCache } from "./commandCache";

export type Setting = keyof typeof SETTINGS.shape;

/** Names the settings without which a command would do the wrong thing, or print it. */
export type NeededSettings = "all" | readonly Setting[];

/** These settings decide how nodes reach each other, and with that which ones are deployed and vote. */
export const NETWORK = ["fleetId", "tailnet", "cloudflare", "paths", "relay"] as const;

export interface Mistake {
  /** The setting's name without `p2p:`, or undefined for a key of another program. */
  readonly setting: string | undefined;
  readonly text: string;
}

/**
 * Finds the setting that a mistake is in. A misspelt key counts as the one that was meant.
 * @param text a sentence of `readSettings`, which starts with its key
 */
export function mistakeOf(text: string, key = text): Mistake {
  const name = /^p2p:([^\s.:[]+)/.exec(key)?.[1];
  if (name === undefined || Object.hasOwn(SETTINGS.shape, name)) return { setting: name, text };
  return { setting: findNearIn(Object.keys(SETTINGS.shape))(name), text };
}

/** Each warning is printed once, because `status --watch` reads the settings again and again. */
const warned = commandCache(new Set<string>());

/** Lets every command go on with the files' settings if the stack's ESC environment cannot be opened. */
export const ESC_OPTIONAL = "FLEET_ESC_OPTIONAL";

/**
 * Warns that the stack's environment cannot be opened, if the command may go on without it.
 * @param isHarmless the environment cannot change which hosts the command acts on, or how
 * @throws UsageError otherwise
 */
export function goOnWithout({ message, hint }: UsageError, isHarmless = false): void {
  if (!isHarmless && !/^(1|true)$/i.test(process.env[ESC_OPTIONAL] ?? ""))
    throw new UsageError(message, `${hint}; with ${ESC_OPTIONAL}=1, only the files count`);
  if (warned.has(message)) return;
  warned.add(message);
  const consequence = "this command goes on with the files alone; fleet up may see other settings";
  process.stderr.write(`warning: ${message}\n  ${consequence}\n`);
}

/**
 * Warns on standard error of mistakes in other settings than those needed.
 * @param more further lines for the error
 * @throws UsageError with every mistake, if one is in a needed setting
 */
export function refuseOrWarn(
  mistakes: readonly Mistake[],
  needs: NeededSettings,
  more: readonly string[] = [],
): void {
  const texts = mistakes.map(({ text }) => text);
  const isNeeded = ({ setting }: Mistake) =>
    needs === "all" ||
    needs.some((n) => n === setting || (setting === "ringrift" && isPresetSetting(n)));
  if (mistakes.some(isNeeded)) throw new UsageError([...texts, ...more].join("\n"));
  const fresh = texts.filter((text) => !warned.has(text));
  if (fresh.length === 0) return;
  for (const text of fresh) warned.add(text);
  const lines = fresh.map((text) => `warning: ${text}\n`);
  process.stderr.write(`${lines.join("")}  this command goes on without it; fleet up would stop\n`);
}

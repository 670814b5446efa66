/**
 * Interprets a host's `status`. Every accepted word is listed, because the other programs that read the inventory
 * disagree about which words mean that a host is active.
 */

import { findNearIn } from "./suggestions";

export const ACTIVE_WORDS = ["ready", "active"] as const;

/** A host with one of these statuses is not deployed. */
export const INACTIVE_WORDS = [
  "archived",
  "destroyed",
  "disabled",
  "maintenance",
  "offline",
  "pending_setup",
  "proxy_only",
  "retired",
  "setup",
  "ssh_key_issue",
  "stopped",
  "terminated",
] as const;

/**
 * These statuses mean that the host has left for good. Any other host may return, so it keeps its tunnel, DNS name and
 * tailnet device.
 */
const GONE_WORDS: readonly string[] = ["destroyed", "retired", "terminated"];

export function isGoneWord(word: string): boolean {
  return GONE_WORDS.includes(word);
}

/** Maps words that people often write to the accepted status with the same meaning. It is used only for suggestions. */
const SYNONYMS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    "online up running live enabled ok okay healthy available deployed on true yes production"
      .split(" ")
      .map((word) => [word, "ready"]),
  ),
  ...Object.fromEntries(
    "down off dead broken unreachable unavailable unready not_ready failed lost"
      .split(" ")
      .map((word) => [word, "offline"]),
  ),
  ...Object.fromEntries("inactive false no paused".split(" ").map((word) => [word, "disabled"])),
  ...Object.fromEntries(
    "removed decommissioned decommission leaving".split(" ").map((word) => [word, "retired"]),
  ),
  deleted: "destroyed",
  gone: "destroyed",
  new: "setup",
  provisioning: "setup",
  pending: "pending_setup",
  repair: "maintenance",
};

const findNear = findNearIn([...ACTIVE_WORDS, ...INACTIVE_WORDS]);

/** Suggests an accepted status for an unknown word: a synonym, or else one with a similar spelling. */
export function knownStatusFor(word: string): string | undefined {
  return Object.hasOwn(SYNONYMS, word) ? SYNONYMS[word] : findNear(word);
}

export type Status =
  | { readonly kind: "active"; readonly word: string }
  | { readonly kind: "inactive"; readonly word: string }
  | { readonly kind: "unknown"; readonly word: string };

/** Classifies a status that is already trimmed and in lower case. A host without a status counts as ready. */
export function readStatus(word: string | undefined): Status {
  if (word === undefined) return { kind: "active", word: "absent, taken as ready" };
  if ((ACTIVE_WORDS as readonly string[]).includes(word)) return { kind: "active", word };
  if ((INACTIVE_WORDS as readonly string[]).includes(word)) return { kind: "inactive", word };
  return { kind: "unknown", word };
}

/** Matches the words with which notes in real inventories say that a machine no longer exists. */
const DEAD =
  /\b(terminated|destroyed|retired|decommissioned|deleted|dead|exited|gone|key rejected|no longer exists|shut ?down)\b/i;

/** Returns the first word in a note which says that the machine no longer exists. */
export function deadWord(note: string | undefined): string | undefined {
  return DEAD.exec(note ?? "")?.[0];
}

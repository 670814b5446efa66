/** Adds a dated mark to a host's note when `fleet sync` sets its status, so that the change can be reverted. */

import { type Host } from "../../hosts/checkedInventory";

/** Both statuses only skip a host, whereas `retired` would uninstall it. */
export type MarkedStatus = "stopped" | "terminated";

const MARK = /(^|; )seen (stopped|gone) at [\w. ]+ on \d{4}-\d\d-\d\d \(fleet sync\)/;
const SEEN: Readonly<Record<MarkedStatus, string>> = { stopped: "stopped", terminated: "gone" };

export interface StatusValues {
  readonly status?: string;
  /** null removes the note. */
  readonly note?: string | null;
  readonly p2p_key_generation?: string;
}

/** A run revokes the certificate of a terminated host for good, so the host needs a new one to return. */
const afterTermination = ({ status, keyGeneration = 1 }: Host): StatusValues =>
  status.word === "terminated" ? { p2p_key_generation: String(keyGeneration + 1) } : {};

/**
 * Returns the values that make a run skip the host, or none if it has them already, or if a user has disabled it.
 * @param title the provider's name
 * @param today such as `2026-11-30`
 */
export function markHost(
  host: Host,
  wanted: MarkedStatus,
  title: string,
  today: string,
): StatusValues {
  const { status, note } = host;
  const isOurs = MARK.test(note);
  const isDone = status.word === wanted;
  if (status.kind !== "active" && (isDone || !isOurs)) return {};
  const mark = `seen ${SEEN[wanted]} at ${title} on ${today} (fleet sync)`;
  const own = note.replace(MARK, "");
  return { status: wanted, note: own === "" ? mark : `${own}; ${mark}`, ...afterTermination(host) };
}

/** Reverts our own mark; a user's own values stay. */
export function unmarkHost(host: Host): StatusValues {
  const { status, note } = host;
  if (!MARK.test(note)) return {};
  const own = note.replace(MARK, "").replace(/^; /, "");
  const isOurs = status.kind === "inactive" && Object.hasOwn(SEEN, status.word);
  return {
    ...(isOurs ? { status: "ready", ...afterTermination(host) } : {}),
    note: own === "" ? null : own,
  };
}

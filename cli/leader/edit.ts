/** Edits the inventory's text so that a host leads. Only the affected values change. Pure. */

import { isDeepStrictEqual } from "node:util";
import { isAlias, isMap, isScalar } from "yaml";
import { type CheckedInventory } from "../../hosts/checkedInventory";
import { type Failover } from "../../hosts/plan/types";
import { editHosts } from "../hostField";
import { type Change, type HostField, insertion, replacement, written } from "../hostLine";
import { type Mapping, pairOf, readInventoryText, startOf } from "../inventoryText";

export interface LeaderChange {
  /** Dotted path in the file. */
  readonly key: string;
  readonly before: string | null;
  readonly after: string;
}

type LeaderKeys = Pick<
  CheckedInventory,
  "hosts" | "preferredLeader" | "eloCoordinator" | "undoFailover"
>;

const ROLE: HostField = { name: "role", neighbours: ["status", "p2p_enabled"], shields: true };

const UNDO = "undo_failover";

/**
 * The values that have to change. The old leader keeps its role, and so stays a standby.
 * @param failover that overrules the file; the file still chooses the leader that it replaced, so that is not enough
 */
export function changesFor(name: string, fleet: LeaderKeys, failover?: Failover): LeaderChange[] {
  const { preferredLeader, eloCoordinator } = fleet;
  const changes = [
    { key: "preferred_leader", before: preferredLeader ?? null, after: name },
    {
      key: `hosts.${name}.role`,
      before: fleet.hosts.get(name)?.role ?? null,
      after: "coordinator",
    },
    ...(eloCoordinator === undefined
      ? []
      : [{ key: "elo_sync.coordinator", before: eloCoordinator, after: name }]),
    ...(failover?.from === name
      ? [{ key: UNDO, before: fleet.undoFailover ?? null, after: failover.at }]
      : []),
  ];
  return changes.filter(({ before, after }) => before !== after);
}

/** @returns undefined if an edit would change anything else too, for example through an anchor */
export function withLeader(
  text: string,
  name: string,
  fleet: LeaderKeys,
  failover?: Failover,
): string | undefined {
  let edited: string | undefined = text;
  if (fleet.hosts.get(name)?.role !== "coordinator") {
    const wanted = new Map([[name, { value: "coordinator", replace: true }]]);
    const result = editHosts(text, { ...ROLE, keepsQuotes: true }, wanted);
    edited = result.refused.size === 0 ? result.text : undefined;
  }
  if (edited !== undefined && fleet.preferredLeader !== name)
    edited = setValue(edited, undefined, "preferred_leader", name);
  if (edited !== undefined && (fleet.eloCoordinator ?? name) !== name)
    edited = setValue(edited, "elo_sync", "coordinator", name);
  if (edited !== undefined && failover?.from === name)
    edited = setValue(edited, undefined, UNDO, failover.at);
  return edited;
}

/** Sets a key at the top level or in a section, and checks that nothing else has changed. */
function setValue(
  text: string,
  section: string | undefined,
  key: string,
  value: string,
): string | undefined {
  const file = readInventoryText(text);
  if (!file) return undefined;
  const root = file.document.contents;
  const map = section === undefined ? root : pairOf(root, section)?.value;
  const change = isMap(map) ? changeIn(text, map as Mapping, key, value) : undefined;
  if (!change) return undefined;
  const edited = text.slice(0, change.from) + change.text + text.slice(change.to);
  const values = file.values as Record<string, object>;
  const expected =
    section === undefined
      ? { ...values, [key]: value }
      : { ...values, [section]: { ...values[section], [key]: value } };
  return isDeepStrictEqual(readInventoryText(edited)?.values, expected) ? edited : undefined;
}

function changeIn(text: string, map: Mapping, key: string, value: string): Change | undefined {
  const field = { name: key, neighbours: [], shields: false, keepsQuotes: true };
  // YAML readers would take some names for a number, a date or a boolean.
  const needsQuotes = /^(\d|(true|false|yes|no|on|off|null)$)/i.test(value);
  const old = pairOf(map, key);
  const change = old
    ? (isScalar(old.value) || isAlias(old.value)) && replacement(text, old, map, field, value)
    : (insertion(text, map, field, value) ?? topLevelLine(text, map, key, value));
  if (!change) return undefined;
  const isBare = change.text.trimEnd().endsWith(value);
  if (!needsQuotes || !isBare) return change;
  const at = change.text.lastIndexOf(value);
  const quoted = `${change.text.slice(0, at)}"${value}"${change.text.slice(at + value.length)}`;
  return { ...change, text: quoted };
}

/** A line before the first key and the comments that belong to it, but below a file's opening comment. */
function topLevelLine(text: string, map: Mapping, key: string, value: string): Change {
  const start = startOf(map.items[0]?.key);
  const attached = /(?<=\n\r?\n)(#[^\n]*\n)+$/.exec(text.slice(0, start))?.[0] ?? "";
  const at = start - attached.length;
  const eol = text.includes("\r\n") ? "\r\n" : "\n";
  return { from: at, to: at, text: `${key}: ${written(value, map)}${eol}` };
}

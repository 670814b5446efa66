/** Renders the result of comparing the inventory with a provider's list, as text and as JSON. Pure. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { hostList } from "../../components/shared/hostList";
import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { type InstanceList } from "../shared/providerLists/readList";
import { type InstanceDecision } from "./decideInstances";
import { renderHosts } from "./newHosts";

export interface SyncOutcome {
  readonly refused: readonly string[];
  readonly isWritten: boolean;
  /** False if new hosts could not be added to the file. */
  readonly isExtended: boolean;
  /** The list is from the provider's API, not from `--from`. */
  readonly isFetched: boolean;
  /** The command itself goes on to pin the new hosts' keys. @default false */
  readonly onboards?: boolean;
}

/**
 * Returns false if the list lacks pages or addresses, so that the file may be outdated without a visible difference.
 */
export function isConclusive(
  { withoutAddress }: InstanceDecision,
  { gaps }: InstanceList,
): boolean {
  return withoutAddress.length === 0 && !gaps.some(({ isCertain }) => isCertain);
}

export function asJson(
  { changes, added, unlisted, withoutAddress, remarks }: InstanceDecision,
  { isComplete, gaps }: InstanceList,
  { refused, isWritten }: SyncOutcome,
): object {
  return {
    hosts: Object.fromEntries(
      changes.map(({ host, reason, values }) => [host, { reason, values }]),
    ),
    added: Object.fromEntries(added),
    unlisted,
    withoutAddress,
    remarks,
    complete: isComplete,
    gaps: gaps.map(({ reason }) => reason),
    refused,
    written: isWritten,
  };
}

/** One line names at most this many hosts. `--json` has all of them. */
const SHOWN_HOSTS = 12;

export function report(
  file: string,
  provider: ProviderName,
  decision: InstanceDecision,
  list: InstanceList,
  { refused, isWritten, isExtended, isFetched, onboards }: SyncOutcome,
): string {
  const { title } = PROVIDERS[provider];
  const { changes, added, unlisted, withoutAddress, remarks } = decision;
  const isUnchanged = changes.length === 0 && added.size === 0;
  const agrees = isUnchanged && isConclusive(decision, list) && unlisted.length === 0;
  const { api } = PROVIDERS[provider];
  const lines = [
    ...changes.map(({ host, reason }) => `${host}: ${reason}`),
    ...[...added.keys()].map((name) => `${name}: new at ${title}`),
    ...remarks,
    withoutAddress.length > 0 && api?.detailPath
      ? `a pod has an SSH address only with a public port 22/tcp${isFetched ? "" : `. The list may still lack it: run without --from, with ${api.variable} set`}`
      : "",
    ...refused.map((host) => `${host}: its entry cannot be edited safely; change it by hand`),
    isExtended ? "" : `${file} cannot be extended safely; add by hand:\n${renderHosts(added)}`,
    ...gapLines(provider, list, isFetched),
    unlistedLine(provider, unlisted, list),
    agrees ? `${file} agrees with ${title}'s list of ${list.instances.length}` : "",
    isExtended && !onboards ? nextStep(added, isWritten) : "",
    isWritten ? `${file}: written` : isUnchanged ? "" : "nothing is written without --write",
  ];
  return lines
    .filter((line) => line !== "")
    .map((line) => `${line}\n`)
    .join("");
}

function gapLines(provider: ProviderName, { gaps }: InstanceList, isFetched: boolean): string[] {
  if (gaps.length === 0) return [];
  const { api } = PROVIDERS[provider];
  const forWhole = api
    ? `run without --from, with ${api.variable} set`
    : `use: ${PROVIDERS[provider].list.command}`;
  const advice = isFetched
    ? "It may have changed while its pages were read: run the command again"
    : `For the whole list, ${forWhole}`;
  return [
    ...gaps.map(
      ({ reason, isCertain }) => `the list ${isCertain ? "is" : "may be"} incomplete: ${reason}`,
    ),
    `no host is marked as gone for being absent from it. ${advice}`,
  ];
}

function unlistedLine(
  provider: ProviderName,
  unlisted: readonly string[],
  { isComplete }: InstanceList,
): string {
  if (unlisted.length === 0) return "";
  const names = hostList(unlisted, SHOWN_HOSTS);
  if (!isComplete) return `not on these pages, and left unchanged: ${names}`;
  const { scope } = PROVIDERS[provider].list;
  const advice =
    scope !== "account"
      ? `The list may not cover their ${scope}; if it does, --unlisted mark marks them`
      : "If it is the list of their account, --unlisted mark marks them";
  return `not in the list, and left unchanged: ${names}. ${advice}`;
}

/** Tells the user what to do with the hosts that were added. */
export function nextStep(added: InstanceDecision["added"], isWritten: boolean): string {
  if (added.size === 0) return "";
  if (added.values().some((entry) => entry["p2p_enabled"] === "true"))
    return "new hosts are deployed once fleet trust has recorded their keys";
  const hosts = isWritten && added.size <= SHOWN_HOSTS ? [...added.keys()] : ["HOSTS"];
  return `new hosts are switched off; ${isWritten ? "" : "after --write, "}to deploy them run: ${commandLine({}, "enable", ...hosts)}`;
}

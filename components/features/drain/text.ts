/** Sentences about drains, and about data that only one host has. */

import { plural, size } from "../../fleet/common/amounts";
import { minute } from "../../fleet/report/text";
import { type DrainFact } from "../../host/facts/drain";
import { hostList } from "../../shared/hostList";
import { type UniqueData } from "./uniqueData";

const SHOWN_HOSTS = 6;

const NOT_ENFORCED: Readonly<Record<DrainFact["forwarder"], string | null>> = {
  enforcing: null,
  absent: "it has no path forwarder (p2p:paths)",
  outdated: "its forwarder is too old to refuse work (`fleet up` updates it)",
  silent: "its forwarder does not answer",
};

/** Returns why new work may still reach a drained host; null if it cannot. */
export function whyNotEnforced({ forwarder }: Pick<DrainFact, "forwarder">): string | null {
  return NOT_ENFORCED[forwarder];
}

/** Describes a drain for the host's line in status. */
export function describeDrain(drain: DrainFact): string {
  const since = drain.since === null ? "" : ` since ${oneLine(minute(drain.since))}`;
  const operator = drain.operator === null ? "" : ` by ${oneLine(drain.operator)}`;
  const gap = whyNotEnforced(drain);
  return `drained${since}${operator}${gap === null ? "" : `, but may still get work: ${gap}`}`;
}

/** Returns whether every game and model of the host is known to have a copy. */
export function isAllCopied(data: UniqueData): boolean {
  return data.known && data.models + data.games + data.notCompared === 0;
}

/** Describes the host's unique data in one sentence, without the names of files. */
export function summarizeData(data: UniqueData): string {
  if (!data.known) return `its games and models could not be listed: ${oneLine(data.reason)}`;
  const { models, games, bytes, notCompared, comparedWith, notAsked } = data;
  if (isAllCopied(data)) return "no games or models exist only there";
  const rest =
    notCompared === 0 ? [] : [`${notCompared} more files or folders could not be compared`];
  if (models + games === 0) return ["the files that were compared have copies", ...rest].join("; ");
  const amounts = [plural(models, "model"), plural(games, "game file")].filter(Boolean);
  const verb = notAsked.length > 0 ? "may exist" : models + games === 1 ? "exists" : "exist";
  const others = comparedWith.length > 0 ? hostList(comparedWith, SHOWN_HOSTS) : "no other host";
  return [
    `${amounts.join(" and ")} (${size(bytes)}) ${verb} only there`,
    `compared with ${others}`,
    ...(notAsked.length > 0 ? [`${hostList(notAsked, SHOWN_HOSTS)} could not be searched`] : []),
    ...rest,
  ].join("; ");
}

/** Returns the first files without a copy, and the number of the others. */
export function listFiles(data: UniqueData, most: number): string[] {
  if (!data.known) return [];
  const shown = data.files.slice(0, most);
  const more = data.models + data.games - shown.length;
  return [
    ...shown.map(({ path, bytes }) => `${oneLine(path)} (${size(bytes)})`),
    ...(more > 0 ? [`and ${more} more`] : []),
  ];
}

/** Removes newlines and tabs, with which a text from a host could fake a line of output. */
export function oneLine(text: string): string {
  return text.replace(/[\n\t]+/g, " ");
}

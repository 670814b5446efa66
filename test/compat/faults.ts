/** Compares what a script does today with what it did on its release. Pure. */

import { type RunResult } from "../../lab/fleet/run";
import { type Script } from "./releases";

/**
 * @param released its standard output on the release, for a script that `keeps` it:
 *   - `text`: byte for byte;
 *   - `json`: every key and value. Keys and objects in lists may be added, and sentences reworded;
 *   - `json keys`: every key and its type, where the values differ from run to run.
 * @returns one line for each broken expectation
 */
export function faultsOf(script: Script, ran: RunResult, released: string): string[] {
  // Tables and Pulumi's diagnostics wrap their lines.
  const said = `${ran.stdout} ${ran.stderr}`.replace(/\s+/g, " ");
  return [
    ...(ran.code === script.code ? [] : [`exit code ${ran.code}, not ${script.code}`]),
    ...script.says.filter((text) => !said.includes(text)).map((text) => `does not say: ${text}`),
    ...outputFaults(script.keeps, ran.stdout, released),
  ];
}

function outputFaults(keeps: Script["keeps"], today: string, released: string): string[] {
  if (keeps === undefined) return [];
  if (keeps === "text") return today === released ? [] : [changed("the text", released, today)];
  let value: unknown;
  try {
    value = JSON.parse(today);
  } catch {
    return ["prints no JSON"];
  }
  return losses(JSON.parse(released), value, "", keeps === "json");
}

const changed = (what: string, before: unknown, now: unknown): string =>
  `${what} was ${JSON.stringify(before)}, is ${JSON.stringify(now)}`;

const typeOf = (value: unknown): string =>
  value === null ? "null" : Array.isArray(value) ? "list" : typeof value;

const isSentence = (value: unknown): boolean => typeof value === "string" && /\s/.test(value);

function losses(before: unknown, now: unknown, path: string, withValues: boolean): string[] {
  if (now === undefined) return [`${path} is missing`];
  // On live hosts, much is null until it is known.
  if (!withValues && (before === null || now === null)) return [];
  if (typeOf(before) !== typeOf(now)) return [changed(path, before, now)];
  if (Array.isArray(before)) return listLosses(before, now as unknown[], path, withValues);
  if (typeOf(before) === "object")
    return Object.entries(before as object).flatMap(([key, value]) =>
      losses(value, (now as Record<string, unknown>)[key], `${path}.${key}`, withValues),
    );
  return !withValues || before === now || isSentence(before) ? [] : [changed(path, before, now)];
}

function listLosses(
  before: unknown[],
  now: unknown[],
  path: string,
  withValues: boolean,
): string[] {
  if (withValues && ![...before, ...now].some((one) => typeOf(one) === "object")) {
    const words = (list: unknown[]) => JSON.stringify(list.filter((one) => !isSentence(one)));
    return words(before) === words(now) ? [] : [changed(path, before, now)];
  }
  if (now.length === 0) return withValues && before.length > 0 ? [changed(path, before, now)] : [];
  // Each item is compared with the most similar one of today.
  return before.flatMap((item, index) =>
    now
      .map((candidate) => losses(item, candidate, `${path}[${index}]`, withValues))
      .reduce((best, found) => (found.length < best.length ? found : best)),
  );
}

import { type Diagnostic } from "../deployment/events";
import { equalValues, type ValueMap } from "../wire";
import { type RunRecord } from "./record";
import { durationLine, summaryLines } from "./summary";
import { diffLines, valueLines } from "./valueDiff";
import { resourceLabel } from "./words";

/** What follows the steps: diagnostics by resource, outputs, counts, duration. */
export function reportLines(
  record: RunRecord,
  options: { isPreview: boolean; suppressOutputs: boolean; now: number },
): string[] {
  const blocks = [
    diagnosticLines(record.diagnostics),
    options.suppressOutputs ? [] : outputLines(record),
    summaryLines(record.counts, options.isPreview),
    [durationLine(options.now - record.startedAt)],
  ];
  return blocks
    .filter((block) => block.length > 0)
    .flatMap((block) => [...block, ""])
    .map((line) => record.masker.mask(line));
}

function diagnosticLines(diagnostics: readonly Diagnostic[]): string[] {
  const byResource = Map.groupBy(diagnostics, ({ urn }) =>
    urn ? resourceLabel(urn) : "pulumi:pulumi:Stack",
  );
  if (byResource.size === 0) return [];
  const groups = [...byResource].flatMap(([label, group]) => [
    `  ${label}:`,
    ...group.flatMap(messageLines),
  ]);
  return ["Diagnostics:", ...groups];
}

function messageLines({ severity, message }: Diagnostic): string[] {
  const [first = "", ...rest] = message.trimEnd().split("\n");
  const prefix = severity === "info" ? "" : `${severity}: `;
  return [`    ${prefix}${first}`, ...rest.map((line) => `    ${line}`)];
}

function outputLines(record: RunRecord): string[] {
  const { outputs } = record;
  if (!outputs) return [];
  const isFirst = Object.keys(outputs.before).length === 0;
  if (isFirst && Object.keys(outputs.after).length === 0) return [];
  // Like the CLI: the first run shows every output. Later, if some are hidden, the others are shown only if they
  // changed.
  const hidden = isFirst ? [] : outputs.hidden.filter((key) => key in outputs.after);
  const before = without(outputs.before, hidden);
  const after = without(outputs.after, hidden);
  const head = ["Outputs:", ...hidden.map((key) => `  ~ ${key} (hidden)`)];
  if (equalValues(before, after))
    return hidden.length > 0 ? head : [...head, ...valueLines(after, " ", 2)];
  const unchanged = Object.fromEntries(
    Object.entries(after).filter(([key, value]) => equalValues(before[key], value)),
  );
  return [...head, ...diffLines(before, after, 2), ...valueLines(unchanged, " ", 2)];
}

function without(values: ValueMap, keys: readonly string[]): ValueMap {
  return Object.fromEntries(Object.entries(values).filter(([key]) => !keys.includes(key)));
}

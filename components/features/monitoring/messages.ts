/** Completes the messages' templates, so that an ending states how long the problem lasted. Pure. */

import { parse } from "yaml";
import { readSource } from "../../host/sources";

interface Rule {
  readonly alert?: string;
  readonly for?: string;
  readonly keep_firing_for?: string;
}

const UNIT_SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };

function secondsOf(duration = "0s"): number {
  const unit = UNIT_SECONDS[duration.replace(/^\d+/, "")];
  if (unit === undefined) throw new Error(`the rules: write ${duration} in s, m or h`);
  return parseInt(duration, 10) * unit;
}

/**
 * Returns the seconds by which a problem outlasts its alert, at the least. Returns null for an alert that fires at
 * once, because its delay is hidden in its expression.
 */
function delayOf(rules: readonly Rule[]): number | null {
  if (rules.some((rule) => rule.for === undefined)) return null;
  return Math.min(...rules.map((rule) => secondsOf(rule.for) - secondsOf(rule.keep_firing_for)));
}

/** @param rulesText the result of `renderRules` */
export function renderMessages(rulesText: string): string {
  const { groups } = parse(rulesText) as { groups: { rules: Rule[] }[] };
  const rules = groups.flatMap((group) => group.rules);
  const lines = [...new Set(rules.flatMap(({ alert }) => alert ?? []))].flatMap((name) => {
    const seconds = delayOf(rules.filter(({ alert }) => alert === name));
    if (seconds === null) return [];
    return `{{ if eq .Labels.alertname "${name}" }}{{ $end = .EndsAt.Add ${seconds * 1e9} }}{{ end -}}`;
  });
  return readSource("components/features/monitoring/messages.tmpl").replace(/^.*@DELAYS@.*$/m, () =>
    lines.join("\n"),
  );
}

/** Converts between Alertmanager's silences and names of hosts and providers. Pure. */

import * as z from "zod";
import { list, text } from "../../components/shared/untrusted";
import { type FleetPlan } from "../../hosts/plan/types";
import { UsageError } from "../shared/terminal/usageError";

const matcher = z.object({ name: text(100), value: text(300), isRegex: z.boolean() });

export const silences = list(
  z.object({
    id: text(100),
    status: z.object({ state: z.enum(["active", "pending", "expired"]) }),
    matchers: list(matcher, 20),
    endsAt: text(40),
    createdBy: text(100),
    comment: text(1000),
  }),
  1000,
);

export type Silence = z.infer<typeof silences>[number];

/** Describes a silence as the list shows it. */
export interface Silenced {
  /** `node` or `provider` for those of this command; otherwise the matchers of another author. */
  readonly what: string;
  readonly until: string;
  readonly by: string;
  readonly why: string;
}

/**
 * Returns the label under which alerts have this name.
 * @throws UsageError if it is neither a host nor a provider
 */
export function labelOf(name: string, plan: FleetPlan): "node" | "provider" {
  if (plan.hosts.has(name)) return "node";
  if (plan.hosts.values().some(({ provider }) => provider === name)) return "provider";
  throw new UsageError(`${JSON.stringify(name)} is neither a host nor a provider of the inventory`);
}

const UNITS: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };

/**
 * Converts a time such as `2h` to milliseconds.
 * @throws UsageError
 */
export function durationOf(given: string): number {
  const [, count = "", unit = ""] = /^(\d{1,4})([mhd])$/.exec(given) ?? [];
  const seconds = Number(count) * (UNITS[unit] ?? 0);
  if (seconds > 0) return seconds * 1000;
  throw new UsageError(`expected a time such as 30m, 2h or 3d, got ${JSON.stringify(given)}`);
}

/** Returns whether a silence is for exactly this host or provider. */
export function isOf({ matchers }: Silence, label: string, name: string): boolean {
  const [only] = matchers;
  return matchers.length === 1 && only?.name === label && only.value === name && !only.isRegex;
}

/** Merges the silences of all monitors. The first to end comes first. */
export function silencedOf(all: readonly Silence[]): Silenced[] {
  const found = all
    .filter(({ status }) => status.state !== "expired")
    .map(({ matchers, endsAt, createdBy, comment }): Silenced => ({
      what: matchers
        .map(({ name, value, isRegex }) => `${name}${isRegex ? "=~" : "="}${value}`)
        .join(", "),
      until: new Date(endsAt).toISOString().slice(0, 19) + "Z",
      by: createdBy,
      why: comment,
    }));
  const unique = new Map(found.map((one) => [JSON.stringify(one), one]));
  return [...unique.values()].sort((a, b) => (a.until < b.until ? -1 : 1));
}

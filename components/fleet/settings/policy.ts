/**
 * `p2p:policy` says how many hosts may be missing or failed. The values for all hosts apply to roles without their own.
 */

import * as z from "zod";
import { mapping } from "./kinds";

/** A number of hosts, or a share such as `25%`. */
export type Share = number | `${number}%`;

export interface Policy {
  /** Hosts that could not be checked. */
  readonly maxUnreachable: Share;
  /** Hosts on which something failed, or that were held. */
  readonly maxFailed: Share;
}

export interface FleetPolicy {
  readonly workers: Policy;
  readonly voters: Policy;
}

/** Parses a count or a share, or returns undefined if the value is neither. */
export function parseShare(value: unknown): Share | undefined {
  if (typeof value === "number" && Number.isInteger(value) && value >= 0) return value;
  if (typeof value !== "string") return undefined;
  if (/^\d{1,6}$/.test(value)) return Number(value);
  const match = /^(\d{1,3})%$/.exec(value);
  return match && Number(match[1]) <= 100 ? `${Number(match[1])}%` : undefined;
}

export const DEFAULT_POLICY: Policy = { maxUnreachable: "34%", maxFailed: 0 };

const share = z
  .unknown()
  .transform((value, context): Share => {
    const found = parseShare(value);
    if (found !== undefined) return found;
    context.addIssue({ code: "custom", message: "a count or a share such as 25%" });
    return z.NEVER;
  })
  .meta({ inputType: "number | `${number}%`" });

const role = {
  maxUnreachable: share.optional().meta({
    description: "Hosts that cannot be reached: a count, or a share such as `25%`.",
    unset: `\`${DEFAULT_POLICY.maxUnreachable}\``,
  }),
  maxFailed: share.optional().meta({
    description: "Hosts that failed: a count or a share.",
    unset: `\`${DEFAULT_POLICY.maxFailed}\``,
  }),
};

const own = mapping(role).prefault({});

export const policy = mapping({
  ...role,
  workers: own.meta({ description: "Overrides both limits for workers.", unset: "as for all" }),
  voters: own.meta({ description: "Overrides both limits for voters.", unset: "as for all" }),
})
  .transform(({ workers, voters, ...all }): FleetPolicy => {
    const of = (bounds: Partial<Policy>): Policy => ({
      maxUnreachable: bounds.maxUnreachable ?? all.maxUnreachable ?? DEFAULT_POLICY.maxUnreachable,
      maxFailed: bounds.maxFailed ?? all.maxFailed ?? DEFAULT_POLICY.maxFailed,
    });
    return { workers: of(workers), voters: of(voters) };
  })
  .prefault({});

/**
 * `p2p:policy` says how many hosts may be missing or failed. The values for all hosts apply to roles without their own.
 */

import * as z from "zod";
import { type FleetPolicy, parseShare, type Policy, type Share } from "../report/policy";
import { mapping } from "./kinds";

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

/** `p2p:repair`: whether `fleet repair` may run, and within which limits. */

import * as z from "zod";
import { count, feature } from "../kinds";

const DAY_MINUTES = 1440;

const limits = feature({
  maxPerDay: count(3, 1000).meta({
    description: "Passes that may change one host within 24 hours.",
  }),
  lockMinutes: count(60, DAY_MINUTES).meta({
    description: "A lock of the stack that stays for this long raises an alert.",
  }),
  silentMinutes: count(60, 7 * DAY_MINUTES).meta({
    description: "Time without a pass after which `RepairStopped` fires.",
  }),
});

/** Pulumi passes `on` and `true` as text. */
function asMapping(value: unknown): unknown {
  if ([true, "true", "on"].includes(value as string)) return { enabled: true };
  return [false, "false", "off"].includes(value as string) ? {} : value;
}

export type RepairSettings = NonNullable<z.output<typeof limits>>;

export const repairSettings = {
  repair: z.preprocess(asMapping, limits).prefault({}).meta({
    inputType:
      "boolean | { readonly enabled?: boolean; readonly maxPerDay?: number; readonly lockMinutes?: number; readonly silentMinutes?: number }",
    description:
      "`true` allows `fleet repair` to restore the last confirmed `up` unattended: [docs/reference/repair.md](docs/reference/repair.md).",
    unset: "off",
  }),
};

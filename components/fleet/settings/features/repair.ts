/** `p2p:repair` says whether `fleet repair` may run, and within which limits. */

import type * as z from "zod";
import { count, onOrMapping } from "../kinds";

const DAY_MINUTES = 1440;

const repair = onOrMapping({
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

export type RepairSettings = NonNullable<z.output<typeof repair>>;

export const repairSettings = {
  repair: repair.meta({
    description:
      "`on` allows `fleet repair` to restore the last confirmed `up` unattended: [docs/operate/repair.md](docs/operate/repair.md).",
  }),
};

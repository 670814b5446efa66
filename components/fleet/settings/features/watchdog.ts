/** `p2p:watchdog` says how long a daemon may hang before its host restarts it, and `p2p:observer` records where. */

import * as z from "zod";
import { flag } from "../kinds";

const EXPECTED = "off, or a number of seconds from 5 to 86400";

/** Pulumi passes numbers as text, and YAML may read `off` as false. */
const watchdog = z
  .unknown()
  .transform((value, context): number | null => {
    if (value === false || value === "off" || value === "false") return null;
    const seconds = typeof value === "string" || typeof value === "number" ? Number(value) : NaN;
    if (!(seconds >= 5 && seconds <= 86_400)) context.addIssue(EXPECTED);
    return seconds;
  })
  .prefault("240");

export const watchdogSettings = {
  watchdog: watchdog.meta({
    inputType: 'number | "off" | false',
    description:
      "Seconds after which a host restarts a hung daemon, or `off` ([docs/troubleshoot/hosts.md](docs/troubleshoot/hosts.md#a-hung-daemon)).",
  }),
  observer: flag(true).meta({
    description:
      "Record where the daemon and the training loop stall, and what uses the memory when it runs short, from each program's next start ([docs/troubleshoot/hosts.md](docs/troubleshoot/hosts.md#stalls-and-memory)).",
  }),
};

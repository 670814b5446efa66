/** Describes the watchdog's record on a host. */

import * as z from "zod";
import { count, list } from "../../shared/untrusted";

const restart = z.object({
  at: z.iso.datetime(),
  /** What the daemon's main thread was doing. */
  cause: z.enum(["stopped", "blocked", "spinning", "disk"]),
  silentSeconds: count,
  /** The daemon had not answered since its start. */
  starting: z.boolean(),
});

export type HangRestart = z.infer<typeof restart>;

/** Lists the watchdog's last restarts, oldest first. A damaged record counts as none. */
export const hangFact = z
  .object({ restarts: list(restart, 10) })
  .nullable()
  .catch(null)
  .optional();

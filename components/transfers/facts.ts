/** What payload/host/transfers.py reports. */

import * as z from "zod";
import { alteration } from "../host/serviceFacts";

export const NO_TRANSFERS = { access: "absent", rsync: false, inbox: false, guard: null } as const;

export const transfersFact = z
  .object({
    /** The list of folders that other nodes may read. */
    access: z.enum(["absent", "current", "other"]),
    rsync: z.boolean(),
    inbox: z.boolean(),
    /** How our file in ssh_config.d differs. */
    guard: alteration.nullable(),
  })
  .default(NO_TRANSFERS);

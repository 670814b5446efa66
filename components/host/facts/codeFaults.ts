/** Describes the known faults of the team's code that a probe finds (payload/agent/facts/code_faults.py). */

import * as z from "zod";
import { FAULTS } from "../../ringrift/faults";

/** Every probe looks for these signs. They are in no specification, so a change of the table changes no host. */
export const FAULT_SIGNS = FAULTS.map(({ id, file, sign }) => ({ id, file, sign }));

/** Only IDs of the table are kept, in its order, so a host cannot put any text into a message. */
export const codeFaultsFact = z
  .array(z.unknown())
  .transform((found) => FAULTS.map(({ id }) => id).filter((id) => found.includes(id)));

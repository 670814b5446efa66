/** Describes the known faults of the team's code that a probe finds (payload/agent/facts/code_faults.py). */

import * as z from "zod";
import { FAULT_SIGNS } from "../../ringrift/faults";

export { FAULT_SIGNS };

const KNOWN_IDS = [...new Set(FAULT_SIGNS.map(({ id }) => id))];

/** Only IDs of the table are kept, in its order, so a host cannot put any text into a message. */
export const codeFaultsFact = z
  .array(z.unknown())
  .transform((found) => KNOWN_IDS.filter((id) => found.includes(id)));

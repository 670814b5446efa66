import * as z from "zod";
import { text } from "./untrusted";

/** An operator's drain (`fleet drain`). Both fields are null if its record cannot be read. */
export const drainFact = z
  .object({ since: text(40).nullable(), operator: text(128).nullable() })
  .nullable()
  .optional();

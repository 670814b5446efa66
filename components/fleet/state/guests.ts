/** Defines what a stack remembers about guests from one run to the next. */

import * as z from "zod";
import { byName, number, type Stored, text, textOrNull } from "./fields";

/** The stack output `guests`: state for the next run, and the pin for start scripts. */
export const guestsOutput = z.object({
  generation: number,
  /** Name of each voter's issuing certificate, by voter; empty while no guest is admitted. */
  issuers: byName(text),
  /** Numbers that no guest of this generation may have, sorted. */
  retired: z.array(number),
  /** SHA-256 of the newest join client, which start scripts pin; null while no machine can join. */
  client: textOrNull,
  /** Fingerprint of the root certificate in that client. */
  root: text,
  /** Whether start scripts with the shared secret were still served. Only releases up to 0.13.0 have stored `true`. */
  servesOldScripts: z.boolean(),
});
export type GuestsOutput = Stored<typeof guestsOutput>;

/** Defines what a stack remembers of the code that it has tried, in its output `verdicts`. */

import * as z from "zod";
import { check, type CodeVerdict, verdictState } from "../../host/facts/verdicts";
import { number, type Stored, text, textOrNull, texts } from "./fields";

const verdict = z.object({
  commit: textOrNull,
  content: text.optional().describe("Commits with this digest of `p2p:daemonPaths` share it."),
  runtimes: texts.describe("Digests of the interpreters and requirements that it covers."),
  state: verdictState,
  serial: number.describe("The highest one decides."),
  checks: z.array(check).optional().describe("The checks that have failed."),
  hosts: texts.optional().describe("The hosts on which the code has failed."),
  soakSeconds: number.optional(),
} satisfies Record<keyof CodeVerdict, z.ZodType>);

export const verdictsState = z.object({
  code: z.array(verdict),
  rollbacks: texts.describe("The times of the rollbacks that are accounted for."),
  pinned: text.optional().describe("The commit that the last run had. Added in 0.14.0."),
});
export type VerdictsState = Stored<typeof verdictsState>;

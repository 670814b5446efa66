/** Defines the output `recap`. An optional key is omitted if it has nothing to say, and by older versions. */

import * as z from "zod";
import { type NextStep, type Urgency } from "../next/nextStep";
import { number, type Stored, text, textOrNull, texts, word, trueOrAbsent } from "./fields";
import { debt } from "./hosts";
import {
  type FailedCheck,
  type LeadershipState,
  type NoContact,
  type OutcomeKind,
} from "./recapWords";

const listOf = <Shape extends z.ZodRawShape>(shape: Shape) => z.array(z.object(shape));

const voters = z.object({
  declared: number,
  effective: number,
  alive: number.optional().describe("The voters that are alive after the run, if that is known."),
  quorum: number,
  margin: number.describe("The voters that are alive, else the effective ones, minus the quorum."),
  noContact: word<NoContact>().optional().describe("`network` or `login` if no host was reached."),
});

const leader = z.object({
  state: word<LeadershipState>(),
  planned: textOrNull,
  leaders: texts,
  text: text.describe("The state in words; in a preview, with what `up` would change."),
});
export type RecapLeader = Stored<typeof leader>;

const line = text.optional().describe("The end of `detail`, if that is a line to be pasted.");
const groups = listOf({
  kind: word<OutcomeKind>(),
  detail: text.describe("What has changed, why it has failed, or why it is pending."),
  summary: text.optional().describe("`detail` in the user's terms, such as `installed`."),
  code: text.optional().describe("The condition for which the hosts wait or have failed."),
  line,
  also: listOf({ code: text, detail: text, line }).optional().describe("Their further holds."),
  hosts: texts,
});

const failedChecks = listOf({
  kind: word<FailedCheck["kind"]>(),
  name: text,
  direction: word<FailedCheck["direction"]>(),
  cause: word<FailedCheck["cause"]>(),
  reason: text,
  hosts: texts,
} satisfies Record<keyof FailedCheck, z.ZodType>);

const nextStep = z.object({ text, command: text });

const action = z.object({
  advice: text,
  command: text.optional(),
  up: z
    .object({ stack: text.optional(), limit: texts, variables: texts.optional() })
    .optional()
    .describe("In place of a command: a further `up` on these hosts, or on all if there are none."),
});
export type StoredAction = Stored<typeof action>;

const step = action.extend({
  effect: word<NextStep["effect"]>(),
  urgency: word<Urgency>(),
  or: z.array(action).optional().describe("Other ways, of which at most one is taken instead."),
  isAlwaysShown: trueOrAbsent,
  topic: text.optional().describe("What the step is about; usually the code of a condition."),
});
export type StoredStep = Stored<typeof step>;

const conditions = listOf({ code: text, remedy: text });
const providers = listOf({ provider: text, hosts: number, well: number });
const shortForms = listOf({ text, short: text.optional(), isBackground: z.boolean().optional() });
const paid = listOf({
  since: text,
  hosts: texts,
  byItself: trueOrAbsent.describe("They have switched without a run."),
});
const badCommit = z.object({ commit: text, hosts: texts });

export const recap = z.object({
  version: text.optional().describe("The version of p2p-fleet. Added in 0.4.0."),
  light: z.enum(["green", "yellow", "red"]).describe("Yellow problems are within `p2p:policy`."),
  reasons: texts.describe("One for each exceeded limit of `p2p:policy`, or each kind of problem."),
  conditions: conditions.optional().describe("The conditions behind the light."),
  isUninstall: z.boolean().optional().describe("The run has `p2p:state: absent`."),
  voters,
  leader: leader.nullish().describe("As in `fleet leader --json`; null if no daemon is to run."),
  groups: groups.describe("The hosts by outcome, worst first."),
  providers: providers.describe("How many nodes each provider has, and how many are healthy."),
  notes: listOf({ note: text, hosts: texts }).describe("Remarks that are not failures."),
  notices: texts.optional().describe("Remarks about the whole fleet."),
  shortForms: shortForms.optional().describe("The form in which screens show each long remark."),
  next: nextStep.optional().describe("A takeover's next step, or the way back from a bad release."),
  steps: z.array(step).optional().describe("What screens list under `Next:`. Added in 0.13.0."),
  forOperator: texts.optional().describe("The reasons that no run can mend, such as a bad disk."),
  failedChecks: failedChecks.optional().describe("Paths, relays and monitors that do not work."),
  debts: listOf({ hosts: texts, ...debt.shape }).describe("The pending hosts, oldest first."),
  paid: paid.describe("Hosts that were pending until this run."),
  retry: textOrNull.describe("The `P2P_LIMIT` that retries the pending and failed hosts, if any."),
  badCommit: badCommit.optional().describe("A new commit that has failed and was rolled back."),
  overrideLimit: texts.optional().describe("The host patterns of a partial run's overrides."),
});
export type Recap = Stored<typeof recap>;

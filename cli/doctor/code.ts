/** Reports the known faults of the team's code, as the stack's last run has found them. No host is contacted. */

import { faultyCode, rememberedCheckouts } from "../../components/features/faults/checkouts";
import { describeCode } from "../../components/features/faults/notices";
import {
  adviceFor,
  countDiagnosed,
  idsOf,
  MEND_TOGETHER,
  whyUnmended,
} from "../../components/ringrift/advice";
import { type Fault } from "../../components/ringrift/faults";
import { type Check, reasonOf, skipped, warning } from "./check";
import { lastOutputs } from "./lastRuns";
import { type PulumiCall } from "./pulumiCall";

/** Returns the warnings about the team's code, with a fix for each. Faults that can only be diagnosed share one warning. */
export async function checkCode(
  pulumi: PulumiCall,
  stack: string,
  env: NodeJS.ProcessEnv,
): Promise<Check[]> {
  let outputs;
  try {
    outputs = await lastOutputs(pulumi, stack, env);
  } catch (error) {
    return [skipped("code", `needs the stack's last run: ${reasonOf(error)}`)];
  }
  const groups = faultyCode(rememberedCheckouts(outputs));
  const { edits, withheld, diagnosed } = adviceFor(groups.flatMap(({ faults }) => faults));
  const had = (ids: readonly string[], what: string, fix: string): Check =>
    warning("code", `at the last up, ${describeCode(groups, ids)} had ${what}`, fix);
  const hadFault = ({ id, consequence }: Fault, fix: string): Check =>
    had([id], `the fault ${id}. ${consequence}`, fix);
  const diagnosis = `${countDiagnosed(diagnosed)}: ${idsOf(diagnosed).join(", ")}`;
  return [
    ...edits.map((fault) => hadFault(fault, `in ${fault.file}: ${fault.edit.text}`)),
    ...withheld.map((fault) => hadFault(fault, whyUnmended([fault]))),
    ...(diagnosed.length > 0 ? [had(idsOf(diagnosed), diagnosis, MEND_TOGETHER)] : []),
  ];
}

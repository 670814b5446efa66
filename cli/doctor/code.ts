/** Reports the known faults of the team's code, as the stack's last run has found them. No host is contacted. */

import { faultyCode, rememberedCheckouts } from "../../components/faults/checkouts";
import { describeCode } from "../../components/faults/notices";
import { FAULTS } from "../../components/ringrift/faults";
import { type Check, reasonOf, skipped, warning } from "./check";
import { lastOutputs } from "./lastRuns";
import { type PulumiCall } from "./pulumiCall";

/** Returns one warning for each fault. */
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
  return FAULTS.flatMap(({ id, file, consequence, edit }) => {
    const having = groups.filter(({ faults }) => faults.includes(id));
    if (having.length === 0) return [];
    const message = `at the last up, ${describeCode(having)} had the fault ${id}. ${consequence}`;
    return [warning("code", message, `in ${file}: ${edit}`)];
  });
}

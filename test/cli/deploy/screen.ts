import { stepsAfter } from "../../../cli/deploy/advice";
import { type Deployment } from "../../../cli/deploy/deployment";
import { renderEnding } from "../../../cli/deploy/recapText";
import { type MacResult } from "../../../cli/shared/mac/turn";
import { asText, renderNext } from "../../../components/fleet/next/render";
import { type RunRecap } from "../../../components/fleet/report/commits";

/** Returns all that `fleet deploy` prints after this run, if its commit stays pinned. */
export function endingAfter(
  given: Pick<Deployment, "target" | "pinned">,
  result: RunRecap,
  macs: readonly MacResult[] = [],
): string {
  const plain = { file: "Pulumi.prod.yaml", limit: null, hasRepair: false, hasOtherStacks: false };
  const [deployment, ending] = [{ ...plain, ...given }, { pin: "new", result } as const];
  const next = renderNext(stepsAfter(deployment, ending, macs), asText(300));
  return renderEnding(deployment, ending, 300, macs) + next.join("\n");
}

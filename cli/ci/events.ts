/** Reads the engine's event log of a preview, which has every resource with its old and new inputs. */

import { createReadStream, existsSync } from "node:fs";
import { createInterface } from "node:readline";
import { type PlannedStep } from "../../components/fleet/plan/steps";
import { parseJson } from "../../components/shared/json";

interface State {
  readonly inputs?: PlannedStep["before"];
}
interface EngineEvent {
  readonly resourcePreEvent?: {
    readonly metadata: {
      readonly op: string;
      readonly urn: string;
      readonly old?: State | null;
      readonly new?: State | null;
    };
  };
}

/** Returns the flag and the variable that make Pulumi write the event log, as its Automation API uses them. */
export const recordTo = (file: string) => ({
  args: ["--event-log", file],
  environment: { PULUMI_DEBUG_COMMANDS: "true" },
});

/** Returns the log's changing steps, or none if there is no log. A line that was cut off is left out. */
export async function readSteps(file: string): Promise<PlannedStep[]> {
  if (!existsSync(file)) return [];
  const steps: PlannedStep[] = [];
  for await (const line of createInterface({ input: createReadStream(file) })) {
    const event = parseJson(line) as EngineEvent | undefined;
    const metadata = event?.resourcePreEvent?.metadata;
    if (metadata === undefined || metadata.op === "same") continue;
    const { op, urn } = metadata;
    steps.push({ op, urn, before: metadata.old?.inputs, after: metadata.new?.inputs });
  }
  return steps;
}

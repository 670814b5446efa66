/** Reads the engine's event log of a preview, which has every resource with its old and new inputs. */

import { createReadStream, existsSync } from "node:fs";
import { createInterface } from "node:readline";

type Inputs = Readonly<Record<string, unknown>>;

/** A resource that the next `up` makes, changes or deletes. */
export interface PlannedStep {
  readonly op: string;
  readonly type: string;
  readonly urn: string;
  readonly name: string;
  readonly before: Inputs;
  readonly after: Inputs;
}

interface State {
  readonly inputs?: Inputs;
}
interface EngineEvent {
  readonly resourcePreEvent?: {
    readonly metadata: {
      readonly op: string;
      readonly type: string;
      readonly urn: string;
      readonly old?: State | null;
      readonly new?: State | null;
    };
  };
}

/** A replacement is three steps; the one named `replace` stands for all. */
const CHANGES: readonly string[] = ["create", "update", "delete", "replace"];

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
    const metadata = readEvent(line)?.resourcePreEvent?.metadata;
    if (metadata === undefined || !CHANGES.includes(metadata.op)) continue;
    const { op, type, urn } = metadata;
    const name = urn.split("::").slice(3).join("::");
    const [before, after] = [metadata.old, metadata.new].map((state) => state?.inputs ?? {});
    steps.push({ op, type, urn, name, before: before ?? {}, after: after ?? {} });
  }
  return steps;
}

function readEvent(line: string): EngineEvent | undefined {
  try {
    return JSON.parse(line) as EngineEvent;
  } catch {
    return undefined;
  }
}

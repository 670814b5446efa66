/** Reads the stack's outputs with the Pulumi CLI. */

import { readFileSync } from "node:fs";
import * as z from "zod";
import { type Recap } from "../../../components/fleet/report/report";
import { plainOutputs } from "../../../components/fleet/state/outputs";
import { UsageError } from "../terminal/usageError";
import { parseOutputs, readFleetOutputs } from "./fleetOutputs";

const { peers, seeds, voters, quorum, nodeConf, p2pDiscovery } = plainOutputs.shape;

/** The other outputs are printed as they are stored. */
const schema = z.looseObject({ peers, seeds, voters, quorum, nodeConf, p2pDiscovery }).extend({
  // Written by our own program, so it is not checked in detail.
  recap: z.custom<Recap>((value) => typeof value === "object" && value !== null).optional(),
  report: z.string().optional(),
});

export type StackOutputs = z.infer<typeof schema>;

export interface OutputSource {
  /** Stack name. @default the selected one */
  readonly stack?: string;
  /** A file with the JSON of `pulumi stack output --json`; `-` is standard input. */
  readonly from?: string;
  /** @default false */
  readonly showSecrets?: boolean;
}

function readValue({ stack, from, showSecrets }: OutputSource): unknown {
  if (from === undefined) return readFleetOutputs(stack, showSecrets);
  let text: string;
  try {
    text = readFileSync(from === "-" ? 0 : from, "utf8");
  } catch (error) {
    throw new UsageError(`cannot read ${from}: ${(error as Error).message}`);
  }
  return parseOutputs(text);
}

/**
 * Reads and checks the outputs.
 * @throws UsageError if there are none, or they come from another program
 */
export function readOutputs(source: OutputSource): StackOutputs {
  const result = schema.safeParse(readValue(source));
  if (result.success) return result.data;
  const missing = result.error.issues.map((issue) => issue.path.join(".")).join(", ");
  throw new UsageError(
    `the stack has no outputs of this program yet (${missing})`,
    "run pulumi up",
  );
}

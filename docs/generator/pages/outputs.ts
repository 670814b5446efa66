/** Generates the files that follow from the schema of the stack's outputs. */

import * as z from "zod";
import { hasTrait, plainOutputs, SECRET_OUTPUTS } from "../../../components/fleet/state/outputs";

const $comment = "npm run docs generates this file from components/fleet/state/outputs.ts.";
const visible = plainOutputs.omit({ deployment: true, inputs: true });

export const STACK_OUTPUTS = Object.keys({ ...visible.shape, ...SECRET_OUTPUTS });

/** Without `--show-secrets`, Pulumi prints a placeholder for each secret. */
export function stackSchema(): string {
  const secrets = Object.entries(SECRET_OUTPUTS).map(
    ([name, schema]) => [name, schema.or(z.literal("[secret]")).optional()] as const,
  );
  const whole = visible.extend(Object.fromEntries(secrets)).meta({
    title: "The outputs of a p2p-fleet stack",
    $comment,
  });
  return JSON.stringify(z.toJSONSchema(whole, { io: "input", unrepresentable: "any" }));
}

/** With these lists, the CLI and the program's preload start without building the schema. */
export function outputLists(): string {
  const hidden = Object.keys(visible.shape).filter((name) => !hasTrait(name, "printed"));
  const packed = Object.keys(plainOutputs.shape).filter((name) => hasTrait(name, "packed"));
  return JSON.stringify({ $comment, hidden: hidden.sort(), packed: packed.sort() });
}

/** Exports a stack's state, and describes the parts of it that commands read. */

import * as z from "zod";
import { UsageError } from "../terminal/usageError";
import { parsePulumi, runPulumi } from "./pulumi";

const EXPORT = ["stack", "export"];

const values = z.record(z.string(), z.unknown()).optional();
const resource = z.object({
  urn: z.string().default(""),
  type: z.string(),
  id: z.string().optional(),
  inputs: values,
  outputs: values,
  parent: z.string().optional(),
  provider: z.string().optional(),
  retainOnDelete: z.boolean().optional(),
  deletedWith: z.string().optional(),
  dependencies: z.array(z.string()).readonly().optional(),
});
const operation = z.object({ type: z.string(), resource: resource.pick({ urn: true }) });
const deployment = z.object({
  resources: z.array(resource).nullish(),
  pending_operations: z.array(operation).nullish(),
});

export type StoredResource = z.infer<typeof resource>;
export type StackState = ReturnType<typeof parseState>;

/** Runs a Pulumi command and returns its output; throws if the command fails. */
export type Pulumi = (...args: string[]) => string | Promise<string>;

export function parseState(text: string) {
  const found = z.object({ deployment: deployment.nullable() }).safeParse(parsePulumi(text)).data;
  if (!found) throw new UsageError("the stack's state cannot be read");
  const { resources, pending_operations: pending } = found.deployment ?? {};
  return { text, resources: resources ?? [], pending: pending ?? [] };
}

/** Reads the state, which unlike the outputs needs no passphrase. @throws UsageError */
export const exportState = (stack: string | undefined, deadline?: number): StackState =>
  parseState(runPulumi(EXPORT, stack, "no state", deadline));

/** Does the same for a caller that has its own way to run Pulumi. */
export const exportStateWith = async (pulumi: Pulumi, ...options: string[]): Promise<StackState> =>
  parseState(await pulumi(...EXPORT, ...options));

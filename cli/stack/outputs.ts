/** Reads the stack's outputs with the Pulumi CLI. */

import { readFileSync } from "node:fs";
import * as z from "zod";
import { type Recap } from "../../components/fleet/report/report";
import { parseOutputs, readFleetOutputs } from "./fleetOutputs";
import { UsageError } from "../usageError";

const discoveryNode = z.object({
  number: z.number(),
  loopback: z.string(),
  tailscale_ip: z.string().nullable(),
  p2p_url: z.string().nullable(),
  direct: z.string().nullable(),
  // Missing in outputs of older versions.
  direct_port: z.number().nullable().default(null),
  methods: z.array(z.string()).nullable().default(null),
  paths: z.array(z.object({ path: z.string(), address: z.string() })).default([]),
});

const schema = z.looseObject({
  peers: z.array(z.string()),
  seeds: z.array(z.string()),
  voters: z.array(z.string()),
  quorum: z.object({
    declared: z.number(),
    effective: z.number(),
    required: z.number(),
    margin: z.number(),
  }),
  nodeConf: z.record(z.string(), z.string()),
  p2pDiscovery: z.object({
    methods: z.array(z.string()),
    cloudflare_endpoint: z.string().nullable(),
    entry: z.array(z.string()),
    nodes: z.record(z.string(), discoveryNode),
  }),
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

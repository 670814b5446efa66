/** Describes what a host's forwarder and Prometheus report about the requests that they have sent. */

import * as z from "zod";
import { count, nodeNames, record, text } from "../../shared/untrusted";

/** Describes requests that have not succeeded. `untried` means that none has failed yet either. */
const attempt = z.object({ state: z.enum(["fails", "untried"]), reason: text(300) });
const problem = attempt.extend({ peers: nodeNames });

/** The service itself does not answer. */
const silent = z.object({ silent: attempt });

const forwarder = z.object({
  /** The nodes that the forwarder checks, or null if it checks all. */
  peers: nodeNames.nullable(),
  /** Its host has a public address, so the others' firewalls admit it. */
  hasAddress: z.boolean(),
  /** Counts for each path the nodes that the forwarder has reached over it. */
  working: record(count),
  problems: z.array(problem.extend({ path: text(160) })),
  /** Has null for each relay of the fleet that is connected, and the reason for each that is not. */
  relays: record(text(300).nullable()),
});

const monitor = z.object({
  /** Nodes whose metrics it has not read. */
  problems: z.array(problem),
  alertmanager: attempt.nullable(),
});

/** A report is null if the host has no such service. */
export const checksFact = z
  .object({
    forwarder: z.union([silent, forwarder]).nullable(),
    monitor: z.union([silent, monitor]).nullable(),
  })
  .optional();

export type Attempt = z.infer<typeof attempt>;
export type ForwarderReport = z.infer<typeof forwarder>;

/**
 * Names a node's state in one word, from its port, service and journal. Process lists are not used, because other
 * programs can have the same name. payload/exporter/daemon_state.py decides the same for the metrics;
 * test/components/fleet/report/daemonCases.ts is run against both.
 */

import { type Facts } from "../../host/facts";
import { jobRemarks } from "../../host/facts/jobs";
import { pendingRemark } from "../../host/facts/pending";
import { type ProbeResult } from "../../host/probe/types";
import { refusalOf } from "../run/work";
import { CRASH_LOOP, isAlive, isSilent, listens } from "../voters/quorum";
import { workRemark } from "../work/text";
import { type WorkStatus } from "../work/types";
import { hangRemark } from "./hangRemark";

export type NodeState =
  | "HEALTHY"
  | "STARTING"
  /** The process runs and is past its start, but does not answer as this node. */
  | "NOT ANSWERING"
  | "NOT STARTED"
  | "CRASHED"
  | "BLOCKED"
  /** The daemon runs but has no peer, although others run. */
  | "ISOLATED"
  | "DEGRADED"
  | "SLOW"
  | "UNREACHABLE"
  | "UNTRUSTED";

/** A daemon without an answer counts as starting for this many seconds. */
const START_SECONDS = 60;

export interface NodeStatus {
  readonly state: NodeState;
  /** Last error, what blocks the port, or why it could not be checked; empty if it is healthy. */
  readonly detail: string;
}

/**
 * Returns the host's state from the probe's facts. `healthy: false` from the daemon is HEALTHY; `work` has its cause.
 */
export function stateOf(
  node: string,
  probe: ProbeResult,
  work?: WorkStatus,
  port?: number,
): NodeStatus {
  return withRemarks(daemonState(node, probe, work, port), "facts" in probe ? probe.facts : null);
}

/** Adds what holds in any state: restarts by the watchdog, jobs that the daemon does not count, and a pending switch. */
export function withRemarks(
  { state, detail }: NodeStatus,
  facts: Facts | null | undefined,
): NodeStatus {
  const remarks = facts ? [hangRemark(facts), ...jobRemarks(facts), pendingRemark(facts)] : [];
  return { state, detail: [detail, ...remarks].filter(Boolean).join("; ") };
}

function daemonState(
  node: string,
  probe: ProbeResult,
  work?: WorkStatus,
  port?: number,
): NodeStatus {
  if (probe.class === "unreachable") return { state: "UNREACHABLE", detail: probe.reason };
  if (probe.class === "untrusted") return { state: "UNTRUSTED", detail: probe.reason };
  if (probe.class === "slow") return { state: "SLOW", detail: probe.reason };
  const { facts } = probe;
  const reason = probe.class === "degraded" ? probe.reason : "";
  if (!facts) return { state: "DEGRADED", detail: reason };
  const { service, lastError } = facts;
  // Without root, Linux hides whose process holds the port. On a Mac, the probe never lists the daemon as a stranger.
  const isOwnerKnown = facts.elevated || facts.init === "launchd";
  const foreign = isOwnerKnown ? facts.port.find((owner) => !owner.ours) : undefined;
  const isOld = facts.oldDaemon && facts.health?.status === 200;
  const what = isOld
    ? `an old daemon that ${answered(facts.health?.nodeId)}`
    : `another program on the daemon's port${port === undefined ? "" : ` ${port}`}`;
  if (foreign) return { state: "BLOCKED", detail: `blocked by ${foreign.name}, ${what}` };
  if (service === null || service.state === "absent")
    return { state: "NOT STARTED", detail: reason || "the service is not installed" };
  if (service.state === "failed" || service.state === "restarting")
    return { state: "CRASHED", detail: lastError ?? service.detail };
  if (service.state === "stopped") return { state: "NOT STARTED", detail: service.detail };
  if (isAlive(node, facts)) {
    const isHealthy = facts.health?.healthy !== false;
    const limit = work ? workRemark(work, isHealthy) : isHealthy ? "" : "busy";
    const remarks = [limit, reason, refusalOf(facts)].filter(Boolean);
    return { state: "HEALTHY", detail: remarks.join("; ") };
  }
  // A daemon in a crash loop also runs for a moment after each start.
  if (service.restarts >= CRASH_LOOP && !listens(facts) && lastError !== null)
    return { state: "CRASHED", detail: lastError };
  if (isPastStart(facts)) return { state: "NOT ANSWERING", detail: whyNoAnswer(facts) };
  if (!facts.health || !listens(facts)) {
    // An error from before a start by hand or by `up` says nothing about this start.
    const why = service.restarts > 0 ? lastError : null;
    return { state: "STARTING", detail: why ?? "does not listen yet" };
  }
  return { state: "STARTING", detail: facts.health.error ?? answered(facts.health.nodeId) };
}

/** Returns whether the daemon should be up by now. It opens its port last, so one that holds it has already started. */
function isPastStart(facts: Facts): boolean {
  const { service, at } = facts;
  if (service?.state !== "running") return false;
  const age = service.startedAt ? Date.parse(at) / 1000 - service.startedAt : 0;
  return (listens(facts) && isSilent(facts)) || age > START_SECONDS;
}

function whyNoAnswer(facts: Facts): string {
  const { health } = facts;
  if (!listens(facts)) return "the daemon runs, but does not listen";
  if (health && health.status !== 0)
    return health.status === 200 ? answered(health.nodeId) : `answers with status ${health.status}`;
  return `the daemon holds its port, but does not answer${health?.error ? `: ${health.error}` : ""}`;
}

function answered(node: string | null | undefined): string {
  return node ? `answers as ${node}` : "answers, but does not report a node ID";
}

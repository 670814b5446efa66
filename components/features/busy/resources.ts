/** Sends the requests of `p2p:busyWorkers` to the workers, and remembers those that have failed. */

import * as pulumi from "@pulumi/pulumi";
import { noteOwnWork } from "../../fleet/resources/stackRun";
import { failureOf } from "../../fleet/run/commandResult";
import { type Task } from "../../fleet/run/task";
import { packAgent } from "../../host/agent";
import { type Connector } from "../../host/connector";
import { isStillPending } from "../../host/facts/pending";
import { stageScript } from "../../host/remoteText";
import { type PendingRequest } from "./request";

const STAGE_MILLISECONDS = 60_000;

export class Requests {
  /** This run has copied its agent to these hosts. */
  private readonly withAgent = new Set<string>();
  /** Says for each host why its first request has failed. */
  readonly failures = new Map<string, string>();

  constructor(private readonly connector: Connector) {}

  /** Sends a request, and returns whether it was carried out. A preview assumes that it would be. */
  async send(task: Task, request: PendingRequest): Promise<boolean> {
    const [arms, wasPending] = [
      request.action === "arm",
      isStillPending(task.facts?.pendingSwitch),
    ];
    if (wasPending) noteOwnWork();
    const failure = pulumi.runtime.isDryRun() ? undefined : await this.deliver(task, request);
    const what = arms ? "armed" : request.action === "cancel" ? "cancelled" : "checked";
    if (failure !== undefined && (arms || wasPending) && !this.failures.has(task.name))
      this.failures.set(task.name, `its switch could not be ${what}: ${failure}`);
    return failure === undefined;
  }

  /** Returns the reason if the request has failed. */
  private async deliver(task: Task, request: PendingRequest): Promise<string | undefined> {
    const { name, connection, facts } = task;
    const { connector } = this;
    if (facts?.installedAgent !== packAgent().digest && !this.withAgent.has(name)) {
      const script = { ...stageScript(), deadline: STAGE_MILLISECONDS };
      const failure = await connector.stage(connection, script);
      if (failure !== undefined) return failure;
      this.withAgent.add(name);
    }
    const stdin = JSON.stringify({ node: name, ...request });
    const result = await connector.runPhase(connection, "pending", stdin);
    // A worker may switch between the probe and this request. Cancelling then succeeds, but has come too late.
    const release =
      result.kind === "verdict" && request.action === "cancel" && result.verdict.release;
    const hasSwitched = release && ![facts?.release.good, facts?.release.current].includes(release);
    return failureOf(result) ?? (hasSwitched ? "it has switched during this run" : undefined);
  }
}

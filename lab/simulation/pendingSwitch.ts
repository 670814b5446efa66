/** A simulated host's pending switch and its drain, as in payload/agent/pending/. */

import { type ArmRequest, type PendingRequest } from "../../components/busy/request";
import { type Facts } from "../../components/host/facts";
import { type PendingSwitch as Fact } from "../../components/host/facts/pending";

const LEASE_MS = 1_200_000;

/** Says what a host sees of itself, and of the leader if that answers. */
export interface View {
  readonly release: string | null;
  /** The `codeDigest` of what has been prepared. */
  readonly code: string | undefined;
  readonly isUp: boolean;
  readonly hasJob: boolean;
  readonly leader?: {
    name: string;
    commit: string | null;
    rolledBackAt: number;
    switchedAt: number;
  };
}

export class PendingSwitch {
  private armed: (ArmRequest & { readonly at: number }) | undefined;
  private state: Fact["state"] = "job";
  private drainedUntil = 0;

  get isDrained(): boolean {
    return Date.now() < this.drainedUntil;
  }

  drain(isOn: boolean): void {
    this.drainedUntil = isOn ? Date.now() + LEASE_MS : 0;
  }

  /** Carries out a request, or returns why it is refused. */
  receive(request: PendingRequest, view: View): string | undefined {
    const arms = request.action === "arm";
    if (arms && (request.release !== view.release || request.code !== view.code))
      return "other code has been prepared there";
    [this.armed, this.state] = [arms ? { ...request, at: Date.now() } : undefined, "job"];
    this.drain(request.action !== "cancel");
    return undefined;
  }

  /** Makes the switch if it is due. `activate` returns whether it has succeeded. */
  look(view: View, activate: (spec: ArmRequest["spec"]) => boolean): void {
    const { armed } = this;
    if (!armed || ["expired", "outdated", "failed"].includes(this.state)) return;
    this.state = stateOf(armed, view);
    if (this.state !== "leader-silent") this.drain(["job", "out-of-service"].includes(this.state));
    if (this.state === "switching" && !activate(armed.spec))
      [this.armed, this.state] = [armed, "failed"];
  }

  facts(): Pick<Facts, "pendingSwitch" | "hasDrainLease"> {
    const { armed, state, isDrained: hasDrainLease } = this;
    if (!armed) return { hasDrainLease };
    const { spec, commit, code, at, seconds } = armed;
    const secondsLeft = Math.max(0, Math.floor(seconds - (Date.now() - at) / 1000));
    const pendingSwitch = { digest: spec.digest, commit, code, state, error: null, secondsLeft };
    return { hasDrainLease, pendingSwitch };
  }
}

function stateOf(armed: ArmRequest & { at: number }, view: View): Fact["state"] {
  const { leader } = view;
  if (Date.now() >= armed.at + armed.seconds * 1000) return "expired";
  if (view.release !== armed.release || view.code !== armed.code) return "outdated";
  if (!view.isUp) return "out-of-service";
  if (!leader) return "leader-silent";
  const wasRolledBack = leader.rolledBackAt >= armed.at - armed.runSeconds * 1000;
  if (armed.isLeaderDone && leader.switchedAt > armed.at) return "leader-differs";
  if (leader.name !== armed.leader || leader.commit !== armed.commit || wasRolledBack)
    return "leader-differs";
  return view.hasJob ? "job" : "switching";
}

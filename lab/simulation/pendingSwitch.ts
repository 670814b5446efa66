/** A simulated host's pending switch and its drain, as in payload/agent/pending/. */

import {
  type ArmRequest,
  type PendingRequest,
  type WayBackRequest,
} from "../../components/features/busy/request";
import { type Facts } from "../../components/host/facts";
import { type PendingSwitch as Fact } from "../../components/host/facts/pending";

const LEASE_SECONDS = 1200;
const ENDED = ["expired", "outdated", "failed"];

interface Leader {
  readonly name: string;
  readonly commit: string | null;
  readonly deploy: string | null;
  readonly rolledBackAt: number;
  readonly switchedAt: number;
}

/** Says what a host sees of itself, and of the leader if that answers. */
export interface View {
  readonly release: string | null;
  readonly previous: string | undefined;
  /** The `codeDigest` of what has been prepared. */
  readonly code: string | undefined;
  readonly isUp: boolean;
  readonly hasJob: boolean;
  readonly leader?: Leader;
}

interface Armed {
  readonly request: ArmRequest | WayBackRequest;
  readonly at: number;
  isWayBack: boolean;
  lastDeploy: string | undefined;
  idleAt?: number;
}

export class PendingSwitch {
  private armed: Armed | undefined;
  private state: Fact["state"] = "job";
  private since = 0;
  private drainedUntil = 0;
  private heldUntil = 0;

  get isDrained(): boolean {
    return Date.now() < Math.max(this.drainedUntil, this.heldUntil);
  }

  drain(isOn: boolean): void {
    this.drainedUntil = isOn ? Date.now() + LEASE_SECONDS * 1000 : 0;
  }

  /** Removes the switch. A command's drain stays. */
  remove(): void {
    this.armed = undefined;
    this.drain(false);
  }

  /** Carries out a request, or returns why it is refused. */
  receive(request: PendingRequest, view: View): string | undefined {
    if (request.action === "arm") return this.arm(request, view);
    const seconds = request.action === "hold" ? (request.seconds ?? LEASE_SECONDS) : 0;
    this.heldUntil = Date.now() + Math.min(seconds, LEASE_SECONDS) * 1000;
    const hasEnded = !this.armed || ENDED.includes(this.state);
    if (request.action === "cancel" || (request.action === "hold" && hasEnded)) this.remove();
    if (request.action !== "release") return undefined;
    if (this.armed && request.deploy)
      Object.assign(this.armed, { isWayBack: true, lastDeploy: request.deploy.id });
    if (hasEnded) this.drain(false);
    else this.update(view);
    return undefined;
  }

  /** Makes the switch if it is due. `perform` returns whether it has succeeded. */
  look(view: View, perform: (request: Armed["request"]) => boolean): void {
    const { armed } = this;
    if (!armed || ENDED.includes(this.state) || this.update(view) !== "report") return;
    const { heldUntil } = this;
    if (!perform(armed.request)) [this.armed, this.state] = [armed, "failed"];
    this.heldUntil = heldUntil;
  }

  facts(): Pick<Facts, "pendingSwitch" | "hasDrainLease"> {
    const { armed, isDrained: hasDrainLease } = this;
    if (!armed) return { hasDrainLease };
    const { request, at } = armed;
    const secondsLeft = Math.max(0, Math.floor(request.seconds - (Date.now() - at) / 1000));
    const target =
      "returnsTo" in request
        ? { digest: request.returnsTo, code: "", isRollback: true }
        : { digest: request.spec.digest, code: request.code };
    const isAwaited = this.state === "leader-differs" && hasDrainLease && leaderSeconds(armed) > 0;
    const waits = isAwaited ? "leader-awaited" : this.state;
    const state = secondsLeft === 0 && !ENDED.includes(waits) ? "expired" : waits;
    const [commit, deploy] = [request.commit, request.spec.deploy?.to.id];
    const pendingSwitch = { ...target, commit, deploy, state, error: null, secondsLeft };
    return { hasDrainLease, pendingSwitch };
  }

  private arm(request: Armed["request"], view: View): string | undefined {
    const isRollback = "returnsTo" in request;
    if (request.release !== view.release) {
      const isThere = view.release === (isRollback ? request.returnsTo : request.spec.digest);
      return isThere ? this.receive({ action: "cancel" }, view) : "its release has changed";
    }
    if (!isRollback && this.armed && this.state === "failed") return "it has failed during the run";
    if (!isRollback && request.code !== view.code) return "other code has been prepared there";
    const { deploy } = request.spec;
    const isWayBack = isRollback || deploy?.action === "rollback";
    const lastDeploy = request.hasOwnLeader === false ? undefined : deploy?.id;
    this.armed = { request, at: Date.now(), isWayBack, lastDeploy };
    this.state = isRollback && request.returnsTo === "" ? "run-awaited" : "job";
    this.heldUntil = 0;
    this.drain(true);
    return undefined;
  }

  /** Brings the state and the drain up to date, and returns the state. */
  private update(view: View): Fact["state"] {
    const armed = this.armed as Armed;
    const state = stateOf(armed, view);
    if (state !== this.state) [this.state, this.since] = [state, Date.now()];
    if (!view.hasJob) armed.idleAt ??= Date.now();
    const outlastsSilence = Date.now() - this.since < 600_000 || !!withdrawnOf(armed);
    if (state === "leader-silent") this.drain(this.isDrained && outlastsSilence);
    else if (state === "leader-differs") this.drain(awaitsInstallation(armed, view.leader));
    else this.drain(!ENDED.includes(state));
    return state;
  }
}

const leaderSeconds = ({ request }: Armed): number =>
  "leaderSeconds" in request ? request.leaderSeconds : 0;

const withdrawnOf = ({ request }: Armed): ArmRequest["withdrawn"] =>
  "withdrawn" in request ? request.withdrawn : undefined;

const hasLaterDeploy = ({ lastDeploy }: Armed, leader: Leader): boolean =>
  lastDeploy !== undefined && (leader.deploy ?? "") > lastDeploy;

const isWantedAgain = (armed: Armed, leader: Leader | undefined, commit: string | null): boolean =>
  leader?.name === armed.request.leader &&
  hasLaterDeploy(armed, leader) &&
  [null, leader.commit].includes(commit);

const hasSameDeploy = ({ request }: Armed, leader: Leader): boolean =>
  leader.deploy === request.spec.deploy?.to.id;

function isSuperseded(armed: Armed, leader: Leader): boolean {
  const { request, at } = armed;
  if ("returnsTo" in request || leader.name !== request.leader) return true;
  const isRolledBack = leader.rolledBackAt >= at - request.runSeconds * 1000;
  if (hasSameDeploy(armed, leader)) return isRolledBack && leader.rolledBackAt > leader.switchedAt;
  const hasSwitched = request.isLeaderDone && leader.switchedAt > at;
  return hasLaterDeploy(armed, leader) || isRolledBack || hasSwitched;
}

function awaitsInstallation(armed: Armed, leader: Leader | undefined): boolean {
  if (!leader || armed.isWayBack || isSuperseded(armed, leader)) return false;
  return Date.now() - (armed.idleAt ?? Date.now()) < leaderSeconds(armed) * 1000;
}

function leaderObstacle(armed: Armed, leader: Leader | undefined): Fact["state"] | undefined {
  const { request } = armed;
  if (armed.isWayBack || "returnsTo" in request)
    return isWantedAgain(armed, leader, request.spec.deploy?.from.commit ?? null)
      ? "leader-differs"
      : undefined;
  if (!leader) return "leader-silent";
  const { withdrawn } = request;
  if (isSuperseded(armed, leader))
    return !withdrawn || isWantedAgain(armed, leader, withdrawn.commit)
      ? "leader-differs"
      : "run-awaited";
  const hasCode = [request.commit, ...request.sameAs].includes(leader.commit);
  return hasCode || hasSameDeploy(armed, leader) ? undefined : "leader-differs";
}

function stateOf(armed: Armed, view: View): Fact["state"] {
  const { request, at } = armed;
  if (Date.now() >= at + request.seconds * 1000) return "expired";
  const hasTarget =
    "returnsTo" in request
      ? ["", view.previous].includes(request.returnsTo)
      : view.code === request.code;
  if (view.release !== request.release || !hasTarget) return "outdated";
  if ("returnsTo" in request && request.returnsTo === "") return "run-awaited";
  if (!view.isUp) return "out-of-service";
  return leaderObstacle(armed, view.leader) ?? (view.hasJob ? "job" : "report");
}

/**
 * A host has failed in its turn. This decides whether the hosts after it are held, or go on ("it fails alone"). Pure.
 * Example: w1 is healthy on the new release, and w2 rolls back from it. That is probably w2's fault, so w3 goes on.
 * Rules: components/fleet/rollout/README.md#who-fails-alone
 */

import { type Verdict } from "../../host/verdict";
import { type Wave } from "./waves";

/** The run goes on after this many failures that are only probably the host's fault. The next one stops it. */
const TOLERATED = 3;

/** These steps only check the host. If one of them fails first, its daemon has noticed nothing. */
const CHECKS_HOST = ["lock", "source", "supervisord", "journal", "previous release"];
/** These steps of a switch come before anything of the new release runs, so the release is unlikely to be at fault. */
const CHANGES_HOST = ["service stop", "owners", "checkout", "venv"];

/** Says whose fault a failure is: certainly the host's, probably the host's, or possibly that of the change. */
export type Blame = "host" | "probably host" | "change";

/** @param worksElsewhere true if other hosts have shown that the change works */
export function blameFor({ steps, outcome }: Verdict, worksElsewhere: boolean): Blame {
  const step = steps.find(({ status }) => status === "failed" || status === "held")?.name ?? "";
  if (CHECKS_HOST.includes(step)) return "host";
  const isBack = outcome === "rolled-back";
  return isBack && (worksElsewhere || CHANGES_HOST.includes(step)) ? "probably host" : "change";
}

/** @param isLatecomer true if most hosts run the canary's code already */
export function blameForCanary(verdict: Verdict, wasAlive: boolean, isLatecomer: boolean): Blame {
  if (verdict.failedChecks) return blameFor(verdict, false);
  // A daemon that was down, and does not start on its old release either, says nothing about the new one.
  const staysDown = !wasAlive && verdict.rollback?.ok === false;
  return staysDown ? "host" : blameFor(verdict, isLatecomer);
}

/** Describes the turn of a host that needs no canary. */
interface Turn {
  readonly wave: Wave;
  readonly isVoter: boolean;
  /** True if another daemon has started with this run's settings. */
  readonly hasStarted: boolean;
  readonly getsProvenCode: boolean;
  /** True if the run replaces a leader that is down. */
  readonly isFailover: boolean;
}

export function blameForTurn(verdict: Verdict, turn: Turn): Blame {
  // In a failover, a worker's failure must not keep the dead leader from being replaced: nobody works without one.
  const isAlone = turn.hasStarted || turn.getsProvenCode || turn.isFailover;
  return blameFor(verdict, isAlone && !turn.isVoter && turn.wave !== "services");
}

export class Failures {
  /** Once this reason is set, every host whose turn has not come is held. */
  stopped: string | undefined;
  private tolerated = 0;

  /** Counts a failure, and returns why other hosts have to wait because of it, or undefined if it fails alone. */
  weigh(name: string, wave: Wave, blame: Blame): string | undefined {
    if (blame === "host" || (blame === "probably host" && ++this.tolerated <= TOLERATED))
      return undefined;
    return `${wave === "services" ? "a service on" : wave} ${name} failed`;
  }

  /** Records a failure, which may stop the run. A daemon that was down, or was not restarted, fails alone. */
  record(name: string, wave: Wave, blame: Blame): void {
    if (!["starting", "running", "paths"].includes(wave))
      this.stopped ??= this.weigh(name, wave, blame);
  }
}

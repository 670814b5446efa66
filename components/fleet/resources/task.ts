/** Defines a task, which is what a run does on one host, and its result. */

import type * as pulumi from "@pulumi/pulumi";
import { type CommandDecision } from "../commandDecision";
import { type Connection } from "../../../hosts/plan/types";
import { type PhaseRunner } from "../../host/connector";
import { type Facts } from "../../host/facts";
import { type ActivateSpec, type PrepareSpec, type SecretsSpec } from "../../host/spec";
import { type SettingLogin } from "../../host/urlCredentials";
import { type VoterStep } from "../membership/voterStep";
import { type JoinSpec } from "../../host/join";
import { type ProbeAgain, type ProbeTarget } from "../../host/probe/types";
import { type Reason } from "../report/outcome";
import { type CommandResult } from "./commandResult";
import { type Enclosed, type Step } from "./p2pHost";

/** Holds all decisions about one host. */
export interface Task {
  readonly name: string;
  readonly connection: Connection;
  readonly isVoter: boolean;
  readonly prepare: Step<PrepareSpec>;
  readonly secrets: Step<SecretsSpec> | undefined;
  /** This is undefined if the fleet has no tailnet, or the host is leaving. */
  readonly join?: Step<JoinSpec> & { readonly key: pulumi.Output<string> | null };
  readonly activate: Step<ActivateSpec>;
  /**
   * Is set if the daemon has to restart together with all others, because it will require another token or lose the
   * forwarder that connects it. Changed and unchanged daemons could not reach each other.
   */
  readonly together?: "token" | "paths";
  /** The host's part in a move of the leader: `from` has to stop leading before `to` starts. @default none */
  readonly handover?: "from" | "to";
  /**
   * True if a failover replaces the host, and no other node hears it, so that it has no vote to lose or regain.
   * @default false
   */
  readonly isCutOff?: boolean;
  /** True if the daemon is down, and unattended runs have started it as often as they may. @default false */
  readonly isGivenUp?: boolean;
  /**
   * Copies the data of a leader that still runs to this new one. It resolves with the reason if it cannot. @default
   * none
   */
  readonly fetchData?: (probe: ProbeAgain) => Promise<string | undefined>;
  /**
   * Is set on a leader that restarts only so that its queue knows these hosts. It restarts after all others. @default
   * none
   */
  readonly restartsFor?: readonly string[];
  /**
   * Says why the daemon restarts even though the voters have no quorum meanwhile. @default it waits for a spare vote
   */
  readonly interruptsQuorum?: string;
  /** True for an old leader that kills other daemons. It then restarts as early as the quorum allows. @default false */
  readonly killsDaemons?: boolean;
  /** The host's place in a change of voters. @default none */
  readonly voterStep?: VoterStep;
  /** Says how to probe the host again after the run. @default it is not */
  readonly target?: ProbeTarget;
  /** The probe's facts; undefined if the host could not be probed. */
  readonly facts: Facts | undefined;
  /** The name under which the host's machine was installed. @default its own */
  readonly formerName?: string;
  /** Says why nothing is done for this entry: its machine belongs to another one. @default it is its own */
  readonly skipped?: string;
  /** True if the daemon keeps running, because `activate` only changes files beside it. @default false */
  readonly keepsRunning?: boolean;
  /** `prepare` needs these texts. Its input has only their digests. */
  readonly contents: ReadonlyMap<string, string>;
  /** Runs a Mac's commands, each of which takes its folder along. @default the staged agent runs them */
  readonly installer?: PhaseRunner;
  /** The packed texts that each command takes along, by digest. @default none */
  readonly enclosed?: Enclosed;
  /** Says what the host does not get in this run, and why. Everything else is applied. @default nothing */
  readonly waits?: Reason;
  /** These logins are secret: they are sent with `prepare`, and are in no resource. @default none */
  readonly logins?: readonly SettingLogin[];
  /**
   * True if the inputs in the state may have passwords. They are then replaced even if there is no work. @default false
   */
  readonly replacesInputs?: boolean;
  /** Warnings for the user, shown beside the host's name. */
  readonly warnings: readonly string[];
  /** Says what `up` would interrupt or undo on this host, for the recap of a preview. @default nothing */
  readonly plannedNotes?: readonly string[];
}

/** Holds the results of a host's commands. `activateDecision` says whether the rollout has postponed `activate`. */
export interface TaskResult {
  readonly prepare: CommandResult;
  readonly secrets: CommandResult;
  readonly join: CommandResult;
  readonly activate: CommandResult;
  readonly activateDecision: CommandDecision;
}

/** Returns whether the host runs the wanted release because of this run. */
export function isActivated(result: TaskResult | undefined): boolean {
  if (result?.activate.kind !== "verdict") return false;
  const { ok, outcome, switched = false } = result.activate.verdict;
  return switched || (ok && outcome !== "deferred");
}

/** Returns whether the old daemon is back after our removal, or undefined if the run has not waited for one. */
export function oldDaemonAnswers(result: TaskResult | undefined): boolean | undefined {
  return result?.activate?.kind === "verdict"
    ? result.activate.verdict.oldDaemonAnswers
    : undefined;
}

/** Returns whether the run starts or restarts the host's daemon. */
export function restarts({ activate, keepsRunning }: Task): boolean {
  return activate.decision.kind === "needed" && keepsRunning !== true;
}

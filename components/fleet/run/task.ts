/** Defines a task, which is what a run does on one host, and its result. */

import { type Connection } from "../../../hosts/plan/types";
import { type PhaseRunner, type Connector } from "../../host/connector";
import { type Facts } from "../../host/facts";
import { type VotersRecord } from "../../host/facts/fleetRecord";
import { type JoinSpec } from "../../host/join";
import { type ProbeAgain, type ProbeTarget } from "../../host/probe/types";
import { type Phase } from "../../host/remoteText";
import {
  type ActivateSpec,
  type PrepareSpec,
  type SecretsSpec,
  type ActivatePresent,
} from "../../host/spec";
import { type SettingLogin } from "../../host/urlCredentials";
import { type Output } from "../common/pulumiTypes";
import { type CommandDecision } from "../conditions/commandDecision";
import { type Waiting } from "../conditions/hold";
import { type Reason } from "../conditions/outcome";
import { type VoterStep } from "../voters/voterStep";
import { type CommandResult } from "./commandResult";

/** Holds everything that a run has decided about one host. */
export interface Task extends TaskHost, TaskCommands, CommandDelivery, RestartRules, TaskMessages {}

/** Identifies the host, and holds what the probe found there. */
interface TaskHost {
  readonly name: string;
  readonly connection: Connection;
  readonly isVoter: boolean;
  /** Holds what the probe found. It is undefined if the host could not be probed. */
  readonly facts: Facts | undefined;
  /** Says how to probe the host again after the run. Without it, the host is not probed again. */
  readonly target?: ProbeTarget;
  /** If the host was renamed, this is the name under which it was installed. */
  readonly formerName?: string;
}

/** Lists the host's commands in the order in which they run. */
interface TaskCommands {
  readonly prepare: PlannedCommand<PrepareSpec>;
  readonly secrets: PlannedCommand<SecretsSpec> | undefined;
  /** This is undefined if the fleet has no tailnet, or the host is leaving. */
  readonly join?: PlannedCommand<JoinSpec> & { readonly key: Output<string> | null };
  readonly activate: PlannedCommand<ActivateSpec>;
}

/** Says how the commands reach the host, and what is sent with them. */
interface CommandDelivery {
  /** `prepare` needs these texts. Its input has only their digests. */
  readonly contents: ReadonlyMap<string, string>;
  /** Holds the packed texts that are sent with each command, by digest. */
  readonly enclosed?: Enclosed;
  /** These logins are secret: they are sent with `prepare`, and are in no resource. @default none */
  readonly logins?: readonly SettingLogin[];
  /** A voter keeps this when it gets `prepare`. It is in no resource either. @default nothing */
  readonly fleetRecord?: VotersRecord;
  /** On a Mac, this runs the commands through the installer instead of the agent. */
  readonly installer?: PhaseRunner;
  /**
   * True if the inputs in the state may have passwords. They are then replaced even if there is no work. @default false
   */
  readonly replacesInputs?: boolean;
}

/** Tells the rollout whether and when to restart the host's daemon. */
interface RestartRules {
  /** True if the daemon keeps running, because `activate` only changes files beside it. @default false */
  readonly keepsRunning?: boolean;
  /**
   * Is set if the daemon has to restart together with all others, because it will require another token or lose the
   * forwarder that connects it. Changed and unchanged daemons could not reach each other.
   */
  readonly together?: "token" | "paths";
  /** True if an evaluation defers the restart too, and the host may switch by itself after its job. @default false */
  readonly finishesJobs?: boolean;
  /** True if a pending switch needs other code than this run would prepare. Only the host's turn replaces that. @default false */
  readonly hasSwitchToOtherCode?: boolean;
  /** Says why the host keeps its code, packages and settings. It may still restart, for what the agent carries. */
  readonly heldRelease?: Waiting;
  /** Is the commit that most voters run, if the host has no release. It starts on that while its release is held. */
  readonly votersCommit?: string;
  /** Says when the host restarts during a change of voters. */
  readonly voterStep?: VoterStep;
  /**
   * Says why the daemon restarts even though the voters have no quorum meanwhile. @default it waits for a spare vote
   */
  readonly interruptsQuorum?: string;
  /**
   * True if a failover replaces the host, and no other node hears it, so that it has no vote to lose or regain.
   * @default false
   */
  readonly isCutOff?: boolean;
  /** True if the daemon is down, and unattended runs have started it as often as they may. @default false */
  readonly isGivenUp?: boolean;
  /** Says which side of a leader change the host is on: `from` has to stop leading before `to` starts. */
  readonly handover?: "from" | "to";
  /** Copies the running leader's data to this new leader. If that fails, it resolves to the reason. */
  readonly fetchData?: (probe: ProbeAgain) => Promise<string | undefined>;
  /** Lists the new hosts that the leader's queue has to learn of, if it restarts only for that. It then restarts last. */
  readonly restartsFor?: readonly string[];
  /** Lists those hosts also if the leader restarts for its release. If that is held, it still restarts for them. */
  readonly learnsOf?: readonly string[];
  /** True for an old leader that kills other daemons. It then restarts as early as the quorum allows. @default false */
  readonly killsDaemons?: boolean;
}

/** Holds what the user is told about the host. */
interface TaskMessages {
  /** These warnings are shown beside the host's name. */
  readonly warnings: readonly string[];
  /** Says what `up` would interrupt or undo on this host, for the recap of a preview. @default nothing */
  readonly plannedNotes?: readonly string[];
  /** Says what the host does not get in this run, and why. Everything else is applied. @default nothing */
  readonly waits?: Reason;
  /** True if the fleet has had the wanted commit before the one that this host runs. @default false */
  readonly goesBack?: boolean;
  /** Says why the host is skipped, if another inventory entry owns the same machine or it is uninstalled. */
  readonly skipped?: string;
  /** True if an earlier run has uninstalled this host, so that it need not answer. @default false */
  readonly isUninstalled?: boolean;
}

/** Holds the results of a host's commands. `activateDecision` says whether the rollout has postponed `activate`. */
export interface TaskResult {
  readonly prepare: CommandResult;
  readonly secrets: CommandResult;
  readonly join: CommandResult;
  readonly activate: CommandResult;
  readonly activateDecision: CommandDecision;
  /** True if the host has had no turn, so that it still has the code for its pending switch. @default false */
  readonly keepsPreparedCode?: boolean;
  /** This task has replaced the host's own during the rollout, which has held its release. */
  readonly carried?: Task;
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

/** Pairs the desired state of one phase with the decision whether its command has to run. */
export interface PlannedCommand<Spec> {
  readonly spec: Spec;
  readonly decision: CommandDecision;
  /** Makes the command take turns with those of other hosts. @default all run at once */
  readonly inTurn?: (work: () => Promise<CommandResult>) => Promise<CommandResult>;
  /** True for a `join` whose tailscaled `prepare` has yet to start. @default false */
  readonly needsPrepare?: boolean;
}

/** Holds the packed texts that each phase needs on the host, by digest. */
export type Enclosed = ReadonlyMap<Phase, Readonly<Record<string, string>>>;

/** These options belong to one run. The program sends them beside the spec, so they are neither in the state nor in a diff. */
export type ActivateOptions = Pick<
  ActivatePresent,
  | "soakSeconds"
  | "checks"
  | "trial"
  | "isLatecomer"
  | "mustShowWork"
  | "verdicts"
  | "expectsSameCode"
  | "drainSeconds"
  | "keepsClaims"
  | "endJobs"
  | "operator"
  | "runStart"
  | "deploy"
>;

export interface Runner {
  readonly connector: Pick<Connector, "runPhase" | "disarm">;
  /** `p2p:commandRunner`. @default "program" */
  readonly commandRunner?: "program" | "plugin";
  /** `p2p:showInputs`. @default false */
  readonly showInputs?: boolean;
}

/** What a run does on one host, and how it ended. */

import type * as pulumi from "@pulumi/pulumi";
import { type CommandDecision } from "../commandDecision";
import { type Connection } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { type ActivateSpec, type PrepareSpec, type SecretsSpec } from "../../host/spec";
import { type SettingLogin } from "../../host/urlCredentials";
import { type VoterStep } from "../membership/voterStep";
import { type JoinSpec } from "../../host/join";
import { type ProbeAgain, type ProbeTarget } from "../../host/probe/types";
import { type CommandResult } from "./commandResult";
import { type Step } from "./p2pHost";

/** One host with all decisions about it. */
export interface Task {
  readonly name: string;
  readonly connection: Connection;
  readonly isVoter: boolean;
  readonly prepare: Step<PrepareSpec>;
  readonly secrets: Step<SecretsSpec> | undefined;
  /** undefined: no tailnet, or the host is leaving. */
  readonly join?: Step<JoinSpec> & { readonly key: pulumi.Output<string> | null };
  readonly activate: Step<ActivateSpec>;
  /**
   * Its daemon runs and has to change together with all others, because it will require another token or lose the
   * forwarder that connects it: changed and unchanged daemons could not reach each other.
   */
  readonly together?: "token" | "paths";
  /** Its part in a move of the leader: `from` has to stop leading before `to` starts. @default none */
  readonly handover?: "from" | "to";
  /** A failover replaces it, and no other node hears it: its daemon has no vote to lose or to get back. @default false */
  readonly isCutOff?: boolean;
  /** Its daemon is down, and unattended runs have started it as often as they may. @default false */
  readonly isGivenUp?: boolean;
  /** Copies the data of a leader that still runs to this new one; resolves with the reason if it cannot. @default none */
  readonly fetchData?: (probe: ProbeAgain) => Promise<string | undefined>;
  /** It leads, and restarts only so that its queue knows these hosts: after all others. @default none */
  readonly restartsFor?: readonly string[];
  /** Why it restarts even though the voters have no quorum meanwhile. @default it waits for a spare vote */
  readonly interruptsQuorum?: string;
  /** Its place in a change of voters. @default none */
  readonly voterStep?: VoterStep;
  /** How the host is probed again after the run. @default it is not */
  readonly target?: ProbeTarget;
  /** The probe's facts; undefined if the host could not be probed. */
  readonly facts: Facts | undefined;
  /** The name that its machine was installed under. @default its own */
  readonly formerName?: string;
  /** Why nothing is done for this entry, whose machine is another one's. @default it is its own */
  readonly skipped?: string;
  /** Its daemon runs, and `activate` only changes files beside it. @default false */
  readonly keepsRunning?: boolean;
  /** Texts by digest that `prepare` needs, staged with the agent, because its input only has their digests. */
  readonly contents: ReadonlyMap<string, string>;
  /** What the host does not get in this run, and why; everything else is applied. @default nothing */
  readonly waits?: string;
  /** Secret: sent with `prepare`, and in no resource. @default none */
  readonly logins?: readonly SettingLogin[];
  /** The inputs in the state may have passwords: they are replaced also where there is no work. @default false */
  readonly replacesInputs?: boolean;
  /** Warnings for the user, shown beside the host's name. */
  readonly warnings: readonly string[];
  /** What `up` would interrupt or undo here, for the recap of a preview. @default nothing */
  readonly plannedNotes?: readonly string[];
}

/** How a host's commands ended; `activate` may have been postponed. */
export interface TaskResult {
  readonly prepare: CommandResult;
  readonly secrets: CommandResult;
  readonly join: CommandResult;
  readonly activate: CommandResult;
  readonly activateDecision: CommandDecision;
}

/** True when the host runs the wanted release because of this run. */
export function isActivated(result: TaskResult | undefined): boolean {
  if (result?.activate.kind !== "verdict") return false;
  const { ok, outcome, switched = false } = result.activate.verdict;
  return switched || (ok && outcome !== "deferred");
}

/** Whether the run starts or restarts the host's daemon. */
export function restarts({ activate, keepsRunning }: Task): boolean {
  return activate.decision.kind === "needed" && keepsRunning !== true;
}

/** @param decision replaces that of every command that would run */
export function postponeTask(task: Task, decision: CommandDecision): Task {
  const held = <T extends { readonly decision: CommandDecision }>(step: T): T =>
    step.decision.kind === "needed" ? { ...step, decision } : step;
  return {
    ...task,
    prepare: held(task.prepare),
    secrets: task.secrets && held(task.secrets),
    ...(task.join ? { join: held(task.join) } : {}),
    activate: held(task.activate),
  };
}

/**
 * Defines what a rollout needs to know besides its hosts' tasks: how many may restart together or fail, who leads and
 * votes, and what each host records about the run.
 * Rules: components/fleet/rollout/README.md
 */

import { type ActivatePresent } from "../../host/spec";
import { type FleetPolicy } from "../conditions/policy";
import { type Scope } from "../run/fleetConfig";
import { type RolloutGuard } from "../run/rolloutGuard";
import { type Runner } from "../run/task";
import { type RolloutSettings } from "../settings/rollout";
import { type GroupOptions } from "./groups";
import { type QuorumGuardOptions } from "./quorumGuard";

export interface RolloutOptions extends QuorumGuardOptions, Runner {
  /** @default directly below the stack */
  readonly scope?: Scope;
  readonly maxParallel: number;
  /** With this, voters restart in groups. @default one at a time */
  readonly groups?: Pick<GroupOptions, "relaySets">;
  readonly settings: RolloutSettings;
  /** Says how many hosts may be lost before the others are held. @default none */
  readonly policy?: FleetPolicy;
  /** The patterns of `p2p:limit`. @default every host */
  readonly limit?: readonly string[];
  /** The planned leader. @default only the one that reports itself */
  readonly leader?: string | null;
  /** Says where a canary can ask that leader. @default nowhere */
  readonly leaderAt?: NonNullable<ActivatePresent["checks"]>["leader"];
  /** True for a pass of `fleet repair`, which gives rejected code no second trial. @default false */
  readonly isUnattended?: boolean;
  /** True if other stacks of the fleet have workers. @default false */
  readonly hasOtherWorkers?: boolean;
  /** True if not even the replacement of a dead leader may interrupt the quorum. @default false */
  readonly keepsQuorum?: boolean;
  /** Who started the run. @default unknown */
  readonly operator?: string;
  /** When the run started, in ISO 8601. @default unknown */
  readonly runStart?: string;
  /** Stops the rollout if the new code proves bad after the canary, or somebody rolls back. @default nobody looks */
  readonly rolloutGuard?: RolloutGuard;
  /** Returns the deploy that a host records with its release. @default none */
  readonly deployOn?: (name: string) => ActivatePresent["deploy"];
  /** Is set if the whole fleet is uninstalled, and lists the hosts that go last. */
  readonly backbone?: readonly string[];
  /**
   * The inventory's voters. One that the plan calls unreachable may still be connected by a path that this run removes,
   * so it is never restarted together with another.
   * @default the effective ones
   */
  readonly declared?: readonly string[];
}

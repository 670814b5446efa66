/** Describes what the stack stores for `fleet repair`, and the result that a pass's program hands to that command. */

import { readState } from "../../fleet/state/read";
import { type Confirmation, type RepairState } from "../../fleet/state/repair";

export type { Confirmation, RepairState };

/** A digest of each input of a run, by the name that messages give it. */
export type Inputs = Readonly<Record<string, string>>;

/** ISO 8601. */
export type TimesByHost = Readonly<Record<string, readonly string[]>>;

export function repairStateIn(outputs: Readonly<Record<string, unknown>>): RepairState {
  return readState(outputs, "repair").repair ?? { confirmed: null, withheld: {}, passes: {} };
}

/** Why a pass changes nothing. */
export interface PassRefusal {
  readonly outcome: "paused" | "refused";
  readonly why: string;
}

export interface FinishedPass {
  readonly outcome: "finished";
  /** The program has failed the run, after saving its outputs. */
  readonly hasFailed: boolean;
  /** In a preview: `up` would change a host, or do something else that the engine does not know of. */
  readonly hasWork: boolean;
  /** Names of the resources that an ordinary `up` would delete. */
  readonly kept: readonly string[];
  /** The recap's sentences about credentials that a person has to renew. @default none */
  readonly renewals?: readonly string[];
  /** The recap's sentences that the pass reports also when the run is not red. @default none */
  readonly news?: readonly string[];
  readonly movedLeader: { readonly from: string; readonly to: string } | null;
}

export type PassResult = PassRefusal | FinishedPass;

/** What the stack keeps for `fleet repair`, and what a pass tells the command. */

/** A digest of each input of a run, by the name that messages give it. */
export type Inputs = Readonly<Record<string, string>>;

export interface Confirmation {
  /** Start of the first `up` with these inputs since the last rollback. ISO 8601. */
  readonly at: string;
  readonly inputs: Inputs;
  /** The digest by which `fleet repair --fetch` finds the stack's file. It is no input: a new comment stops no pass. */
  readonly stackFile?: string;
  /** Times of the rollbacks that it has overruled, by clocks that may be ahead. */
  readonly rollbacks: readonly string[];
  /** The commit of each host's checkout; empty with `p2p:source`. */
  readonly checkouts: Readonly<Record<string, string>>;
}

export interface RepairState {
  /** null after an `up` that gave new inputs to only some hosts. */
  readonly confirmed: Confirmation | null;
  /** Hosts that must not get the wanted release, each with the host on which that failed. */
  readonly withheld: Readonly<Record<string, string>>;
  /** When passes have changed each host whose daemon was up. */
  readonly passes: TimesByHost;
  /** When passes have tried to bring back each host's daemon. @default never */
  readonly starts?: TimesByHost;
}

/** ISO 8601. */
export type TimesByHost = Readonly<Record<string, readonly string[]>>;

export function repairStateIn(outputs: Readonly<Record<string, unknown>>): RepairState {
  const stored = outputs["repair"] as RepairState | undefined;
  return stored ?? { confirmed: null, withheld: {}, passes: {} };
}

/** Why a pass changes nothing. */
export interface Refusal {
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

export type PassResult = Refusal | FinishedPass;

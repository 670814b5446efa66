/** Describes a self-managed node in a run. */

import { type Outcome } from "./report/outcome";

/** The output `hosts` says this about a node's folder. */
export interface FolderOutput {
  readonly digest: string;
  /** The time of the run that first made this digest, in ISO 8601. */
  readonly since: string;
  /** A person has said that this folder is installed. Without forwarders, nothing else can tell. */
  readonly confirmed?: true;
}

export interface Member {
  readonly folder: FolderOutput;
  /**
   * True if the node runs with the present folder. Without forwarders that is assumed unless the folder is new in this
   * run.
   */
  readonly isCurrent: boolean;
  readonly outcome: Pick<Outcome, "kind" | "detail" | "notes">;
  /** What the team has to do; undefined if nothing. */
  readonly advice: string | undefined;
}

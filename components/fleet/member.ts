/** A self-managed node in a run. */

import { type Outcome } from "./report/outcome";

/** What the output `hosts` says about a node's folder. */
export interface FolderOutput {
  readonly digest: string;
  /** ISO 8601: the run that first made this digest. */
  readonly since: string;
}

export interface Member {
  readonly folder: FolderOutput;
  /** It runs with the present folder; without forwarders, it may, because the folder is not new in this run. */
  readonly isCurrent: boolean;
  readonly outcome: Pick<Outcome, "kind" | "detail" | "notes">;
  /** What the team has to do; undefined if nothing. */
  readonly advice: string | undefined;
}

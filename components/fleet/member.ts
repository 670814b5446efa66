/** Describes a self-managed node in a run. */

import { type Outcome } from "./report/outcome";
import { type FolderOutput } from "./state/hosts";

export type { FolderOutput };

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
  /** It is a Mac that a run would install if its sudo needed no password. */
  readonly needsPassword?: true;
  /** Names a part that its folder still waits for. */
  readonly lacks?: string;
}

/** Describes one difference between what is wanted on a host and what a probe found there. */

import { type Alteration } from "./facts";

export type DriftKind =
  /** A managed file, a secret file, a pinned program or a service. `name` says which. */
  | "file"
  | "secret"
  | "tool"
  | "support-service"
  | "team-service"
  /** The checkout is at another commit. */
  | "commit"
  /** Files of the checkout differ from those that the daemon last started on. */
  | "sources"
  /** The interpreter, or an import that `prepare` repairs in place. */
  | "python"
  /** Something that needs a new venv. */
  | "venv"
  | "release"
  | "carried"
  /** The daemon does not run or answer as it should, or has to restart. */
  | "daemon"
  /** The daemon's unit or program file. */
  | "daemon-service"
  /** The run restarts the daemon. */
  | "restart"
  /** The team's games and models lie in a doubled folder. `files` says how many. */
  | "misplaced-data"
  | "firewall"
  | "tailnet"
  | "transfers"
  | "host-keys"
  | "version"
  /** The fleet and the stack that the host records. */
  | "owner"
  | "other";

/** Decisions read these fields. */
export interface DriftSubject {
  readonly kind: DriftKind;
  /** The path of the file, or the name of the program or service. */
  readonly name?: string;
  /** Set if the thing has to be created or removed, and not changed. */
  readonly presence?: "missing" | "unwanted";
  /** Set if it was right once, and somebody or something has changed it. */
  readonly isDamage?: boolean;
  /** Set if its content differs, and not its mode or its state. */
  readonly isOfContent?: true;
  readonly files?: number;
}

/** These fields are for people. They also go into commands' inputs, so that a preview shows them. */
export interface DriftText {
  readonly what: string;
  readonly want: string;
  readonly is: string;
  /** The changed lines of an edited file: `-` marks what is there, and `+` what will be there. */
  readonly detail?: string;
}

export type Drift = DriftSubject & DriftText;

/** Returns the drift of something that the host lacks. */
export function missing(subject: DriftSubject, what: string, want: string, is = "absent"): Drift {
  return { ...subject, presence: "missing", what, want, is };
}

/** Returns the drift of something that has to be removed. */
export function unwanted(subject: DriftSubject, what: string, is = "present"): Drift {
  return { ...subject, presence: "unwanted", what, want: "absent", is };
}

/** Returns the drift of something that was edited, has stopped, or has failed. */
export function damaged(subject: DriftSubject, what: string, want: string, is: string): Drift {
  return { ...subject, isDamage: true, what, want, is };
}

/** Returns the drift of something that is there, but not as it is wanted. */
export function differs(subject: DriftSubject, what: string, want: string, is: string): Drift {
  return { ...subject, what, want, is };
}

/** Returns the drift that the agent has found by itself. */
export function reported(
  subject: DriftSubject,
  { what, want, is, detail, fault }: Alteration,
): Drift {
  const presence = fault === "missing" || fault === "unwanted" ? fault : undefined;
  return { ...subject, ...(presence && { presence }), what, want, is, ...(detail && { detail }) };
}

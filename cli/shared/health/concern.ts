import { type NextStep } from "../../../components/fleet/next/nextStep";
import { type Problem } from "../../../components/fleet/work/types";

/** One cause of trouble, which the screens count as one problem. */
export interface Concern {
  /** The hosts that it is about, of which the text may name only some. @default the fleet */
  readonly hosts?: readonly string[];
  readonly text: string;
  /** What fails because of it. @default nothing */
  readonly details?: readonly string[];
  /** It is undefined if the trouble will mend itself. */
  readonly next: NextStep | undefined;
}

/** Lists what can be wrong with a host, besides the kinds of problem. */
export const TOPICS = [
  /** Its daemon is not healthy, or the host does not answer. */
  "state",
  /** Its disk is full, or over the daemon's limit. */
  "disk",
  /** Its memory, its GPU or its paths keep work away. */
  "obstacle",
  /** Its peers refuse its certificate, or it has none. */
  "certificate",
  /** Its forwarder does not answer, or reports a problem. */
  "forwarder",
  /** It has a training, and its GPU is idle. */
  "training",
  /** It lacks the wanted commit, and will not get it by itself. */
  "code",
  /** Something of ours is missing or was changed there, which a run restores. */
  "upkeep",
  /** Its sudo needs a password, so no run can change it. */
  "sudo",
  /** It leads, and its queue refuses some nodes. */
  "queue",
  "stale-keys",
] as const;

/** Says what is wrong with a host, and so which step it needs. */
export type Topic = (typeof TOPICS)[number] | Problem;

import { type Problem } from "../../components/fleet/work/types";
import { type NextCommand } from "../why/next";

/** Something that needs a person. */
export interface Concern {
  /** The host whose whole detail is in the text, if it is about only one. */
  readonly about?: string | undefined;
  readonly text: string;
  /** What fails because of it. @default nothing */
  readonly details?: readonly string[];
  readonly next: NextCommand;
}

/** Knows the commands for the user's inventory and stack. */
export interface Adviser {
  /** Returns the next step for hosts that are alike: for this problem, or else for their state. */
  readonly forHosts: (hosts: readonly string[], problem?: Problem | "stale-keys") => NextCommand;
  readonly command: (name: string, ...words: string[]) => string;
}

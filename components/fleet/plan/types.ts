/** Defines the plan that a preview, `fleet deploy` and a pull request's comment show. */

/** Describes one change, always from the present to the wanted state. */
export interface Change {
  /** Names what changes, such as a variable or a file. It is left out if `text` is a whole statement. */
  readonly name?: string;
  /** Says how it changes, such as `8770 → 8780`. */
  readonly text: string;
  /** Has further lines, such as those of a file. */
  readonly lines?: readonly string[];
}

/** Has a change with all hosts that get it. A change that concerns no particular host has none. */
export interface SharedChange extends Change {
  readonly hosts: readonly string[];
}

/** Has each section's title, in the order in which they are shown. */
export const SECTIONS = {
  irreversible: "Cannot be undone",
  members: "Hosts, voters and leader",
  installs: "First installations",
  restarts: "Restarts",
  inPlace: "Without a restart of the daemon",
  values: "Changed values",
  inventory: "Changed keys in the daemons' copy of the inventory",
  off: "Edited, but not deployed",
  outside: "Outside the hosts",
  settings: "Other settings",
  leftOut: "Left out of this plan",
  unprobed: "Not probed, and judged by the stack's state",
} as const;

export type Section = keyof typeof SECTIONS;

export interface PlanEntry extends SharedChange {
  readonly section: Section;
}

export interface ChangePlan {
  /** The hosts that are meant to run a daemon, and that a run may log in to. */
  readonly hosts: readonly string[];
  /** The hosts that leave the fleet. */
  readonly leaving: readonly string[];
  readonly entries: readonly PlanEntry[];
  /** The recap's notes that the entries make unnecessary. */
  readonly coveredNotes: readonly string[];
  /** The names of the resources whose steps the entries describe. @default none */
  readonly coveredSteps?: readonly string[];
  /** True if nothing can be planned for any host before `fleet trust`. @default false */
  readonly awaitsTrust?: boolean;
  /** Has the inputs' digests if the entries do not show every value. They cover secrets, and must never be shown. */
  readonly unshown?: Readonly<Record<string, string>> | undefined;
}

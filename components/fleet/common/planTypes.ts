/** Defines the plan that a preview, `fleet deploy` and a pull request's comment show. */

/** Describes one change, always from the present to the wanted state. */
export interface Change {
  /** Names what changes, such as a variable or a file. It is left out if `text` is a whole statement. */
  readonly name?: string;
  /** Says how it changes, such as `8770 → 8780`. */
  readonly text: string;
  /** Has further lines, such as those of a file. */
  readonly lines?: readonly string[];
  /** It follows from a change that the plan names, so screens show it only with `--details`. */
  readonly isDetail?: true | undefined;
  /** Screens show this statement in place of `name` and `text`, except with `--details`. */
  readonly short?: string | undefined;
  /** A review compares this in place of `text`, whose figures change by themselves. */
  readonly reviewed?: string | undefined;
  /** Screens show it below this heading. @default that of its section */
  readonly shownIn?: Heading | undefined;
  /** A person has made it, in the inventory, the settings or on the host. So every host's own is shown. */
  readonly isEdit?: true | undefined;
  /** Says how to avoid its harm. It becomes a step before the one that applies the plan. */
  readonly precaution?: string | undefined;
}

/** Has a change with all hosts that get it. A change that concerns no particular host has none. */
export interface SharedChange extends Change {
  readonly hosts: readonly string[];
}

/** Has the headings in the order in which they are shown. `fleet upgrade` of 0.12.0 looks for that of `values`. */
export const HEADINGS = {
  members: "Hosts, voters and leader",
  installs: "First installations",
  code: "Code",
  outside: "Network and access",
  irreversible: "Cannot be undone",
  restarts: "Restarts",
  inPlace: "Without a restart of the daemon",
  values: "Changed values",
  inventory: "Changed keys of the inventory",
  off: "Edited, but not deployed",
  settings: "Changed settings",
  resources: "Other resources of the stack",
  leftOut: "Left out of this plan",
  unprobed: "Not probed, and judged by the stack's state",
} as const;

export type Heading = keyof typeof HEADINGS;

/** Programs read an entry's section in JSON, so an entry keeps it even if screens show it below another heading. */
export type Section = Exclude<Heading, "code" | "resources">;

export interface PlanEntry extends SharedChange {
  readonly section: Section;
}

/** Has the inventory's findings and the run's warnings as lines. */
export interface PlanRemarks {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  /** The inventory had these warnings before. Screens only count them, and name the command that lists them. */
  readonly standing?: {
    readonly count: number;
    readonly lines: readonly string[];
    readonly since: string;
    readonly command: string;
  };
}

export interface ChangePlan extends Partial<PlanRemarks> {
  /** The hosts that are meant to run a daemon, and that a run may log in to. */
  readonly hosts: readonly string[];
  /** A shortened list of hosts still names these. @default none */
  readonly voters?: readonly string[];
  /** The hosts that leave the fleet. */
  readonly leaving: readonly string[];
  readonly entries: readonly PlanEntry[];
  /** Says which host has each loopback address. @default none */
  readonly loopbacks?: Readonly<Record<string, string>>;
  /** Says which `up` applies the plan. It is undefined if that needs Pulumi's targets, or may undo a rollback. */
  readonly run?: { readonly stack: string; readonly limit: readonly string[] } | undefined;
  /** Set if the preview is part of an `up`, which goes on by itself. Only with `p2p:repair` does that confirm a state. */
  readonly ofUp?: { readonly confirms: boolean } | undefined;
  /** The recap's notes that the entries make unnecessary. */
  readonly coveredNotes: readonly string[];
  /** The names of the resources whose steps the entries describe. @default none */
  readonly coveredSteps?: readonly string[];
  /** True if nothing can be planned for any host before `fleet trust`. @default false */
  readonly awaitsTrust?: boolean;
  /** Has the inputs' digests if the entries do not show every value. They cover secrets, and must never be shown. */
  readonly unshown?: Readonly<Record<string, string>> | undefined;
}

/** Describes what the next `up` does with a resource. */
export interface PlannedStep {
  readonly op: string;
  readonly urn: string;
  readonly before?: Readonly<Record<string, unknown>> | undefined;
  readonly after?: Readonly<Record<string, unknown>> | undefined;
}

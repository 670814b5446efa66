import { type Diff } from "../plan/decision";
import { type ResourceState } from "../state/resource";
import { type ValueMap } from "../wire";

/** The CLI's names of operations, as `preview --json` prints them. */
export type Op =
  | "same"
  | "create"
  | "update"
  | "delete"
  | "replace"
  | "create-replacement"
  | "delete-replaced"
  | "import"
  | "read"
  | "discard";

export interface StepEvent {
  op: Op;
  urn: string;
  provider?: string;
  old?: ResourceState;
  next?: ResourceState;
  diff?: Diff;
}

export type Severity = "info" | "warning" | "error";

export interface Diagnostic {
  severity: Severity;
  message: string;
  /** The resource it is about; undefined when it is about the run. */
  urn?: string;
  /** Part of a streamed output: shown as it arrives, not repeated at the end. */
  isStream?: boolean;
}

/** Receives the events of a run. */
export interface Events {
  stepStarted(step: StepEvent): void;
  /** `next` is the state with its outputs. */
  stepEnded(step: StepEvent, outcome: "done" | "failed", next?: ResourceState): void;
  diagnostic(diagnostic: Diagnostic): void;
  /** Masks the secrets in these values from now on. */
  known(values: ValueMap): void;
  /** The stack's outputs before and after, and the names of those that are not printed. */
  stackOutputs(olds: ValueMap, news: ValueMap, hidden: readonly string[]): void;
}

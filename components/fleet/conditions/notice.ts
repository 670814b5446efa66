import { type Note } from "../../host/notes/note";
import { type Condition } from "./catalogue";
import { type RunStep } from "./step";

export type Light = "green" | "yellow" | "red";

/**
 * A remark about the whole fleet, which the recap prints. Its light is the best that the run can still get. A green one
 * is only a note, and every other has the code of a condition.
 */
export type Notice = Remark &
  (
    | { readonly light: "green"; readonly code?: string }
    | { readonly light: Light; readonly code: string }
  );

/** Reports a condition. A `light` is given where this case is milder than the condition's worst. */
export function notice(
  entry: Condition,
  reason: string,
  light: Light = entry.light === "policy" ? "yellow" : entry.light,
): Notice {
  return light === "green" ? { light, reason } : { light, reason, code: entry.code };
}

/**
 * Appends advice to a notice's reason, for the JSON and the chat. Screens leave it out, because they end with the step.
 * @param step @default the step of its condition
 */
export const withAdvice = (given: Notice, advice: string, step?: RunStep | null): Notice => ({
  ...given,
  reason: given.reason + advice,
  short: given.reason,
  step,
});

/**
 * Returns the notice for a step that says how the run goes on.
 * @param text is the step's advice for `recap.next`
 */
export const nextNotice = (step: RunStep, text = `${step.advice}:`): Notice => ({
  light: "green",
  reason: text,
  isNext: true,
  step: { urgency: "code", isDecisive: true, isAlwaysShown: true, ...step },
});

/**
 * The recap prints every notice. The flags say who else repeats it: `fleet deploy` in its last lines, or `fleet repair`
 * in its report and the chat. `isBackground` applies to green notices, as it does to a note about one host.
 */
interface Remark extends Omit<Note, "text"> {
  readonly reason: string;
  /** Says whether a background notice is old. @default true if the last `up` had the same text */
  readonly wasShown?: boolean;
  /** `fleet deploy` ends with this green notice too. */
  readonly isShownByDeploy?: true;
  /** The notice says that these hosts switch by themselves, so they need no further run. */
  readonly pendingHosts?: readonly string[];
  /** It says what busy hosts wait for, which a later run decides anew. */
  readonly isAboutSwitch?: true;
  /** Its advice holds only while the stack's file pins the run's commit. */
  readonly needsNewPin?: true;
  /** No run can mend it, so `fleet repair` reports it, also to the chat. */
  readonly isForOperator?: true;
  /** A pass of `fleet repair` reports it also when the run is not red. */
  readonly isNews?: true;
  /** Says what to do about it; null if nothing. @default the step of its condition, and none if it is green */
  readonly step?: RunStep | null;
  /** The notice says only what its step does. It is no note, but `recap.next`. */
  readonly isNext?: true;
  /** It asks a person to renew a credential. A pass of `fleet repair` tells the chat of it. */
  readonly isRenewal?: true;
  /** It names what an uninstall leaves: on purpose, or because a step has failed. `fleet destroy` ends with these. */
  readonly leftover?: "stays" | "failed";
  /** Only `fleet destroy` shows this leftover, because its advice is wrong while the stack may be used again. */
  readonly isOnlyForDestroy?: true;
}

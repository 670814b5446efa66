/** Renders the block `Next:`, with which every screen ends, for a terminal or Markdown. Pure. */

import { wrap } from "../../shared/columns";
import { fenced, inline } from "../../shared/markdownText";
import { singleLine } from "../../shared/untrusted";
import { type Action, chooseSteps, type NextStep } from "./nextStep";

/** Lays out the block in one format. Each step comes as its actions, whose advice is a finished sentence. */
export type StepFormat = (steps: readonly (readonly Action[])[], more: string | null) => string[];

/**
 * Returns the lines of the block, or none if there is nothing to do.
 * @param most the number of steps to show, besides those that always show. @default 3
 */
export function renderNext(
  steps: readonly NextStep[],
  format: StepFormat,
  most?: number,
): string[] {
  const { shown, more } = chooseSteps(steps, most);
  if (shown.length === 0) return [];
  const rest = more === 1 ? "1 less urgent step is" : `${more} less urgent steps are`;
  return format(shown.map(actionsOf), more === 0 ? null : `${rest} not shown.`);
}

/** Returns the step and its alternatives, each with a finished sentence. */
export const actionsOf = (step: NextStep): Action[] => [
  sentence(step, false),
  ...(step.or ?? []).map((one) => sentence(one, true)),
];

/** Ends the advice with a colon before a command, and with a full stop otherwise. */
function sentence({ advice, command }: Action, isAlternative: boolean): Action {
  const text = singleLine(advice).trim().replace(/[.:]$/, "");
  // A first word that may be a path or a setting keeps its case, because it is typed that way.
  const start = isAlternative
    ? `Or ${text.replace(/^[A-Z](?=[a-z]*,? )/, (letter) => letter.toLowerCase())}`
    : text.replace(/^[a-z](?=[a-z]*,? )/, (letter) => letter.toUpperCase());
  return command ? { advice: `${start}:`, command: singleLine(command) } : { advice: `${start}.` };
}

/**
 * Lays out the steps as a numbered list. A command has a line of its own and is never wrapped, so that it can be copied.
 * @param paint colours a command
 */
export const asText =
  (width: number, paint = (command: string): string => command): StepFormat =>
  (steps, more) => [
    "Next:",
    ...steps.flatMap((actions, index) =>
      actions.flatMap(({ advice, command }, place) => [
        ...wrap(advice, width, place === 0 ? `${index + 1}. `.padStart(5) : "     ", "     "),
        ...(command ? [`       ${paint(command)}`] : []),
      ]),
    ),
    ...(more === null ? [] : [`  ${more}`]),
  ];

export const asMarkdown: StepFormat = (steps, more) => [
  "**Next:**",
  ...steps.flatMap((actions, index) => {
    const marker = `${index + 1}. `;
    const indent = " ".repeat(marker.length);
    return actions.flatMap(({ advice, command }, place) => [
      "",
      (place === 0 ? marker : indent) + inline(advice),
      ...(command ? ["", ...fenced(command, "bash").map((line) => indent + line)] : []),
    ]);
  }),
  ...(more === null ? [] : ["", more]),
];

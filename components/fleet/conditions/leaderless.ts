/**
 * Has the steps that give the fleet a leader at once. Runs, `status` and `why` all take them from here. Pure.
 * Example: hub-1 is dead, and its successor hub-2 trains. The step ends that one job, and its alternative names hub-3.
 */

import { END_JOBS } from "../common/overrides";
import { type Action, type NextStep } from "../next/nextStep";
import { ALL_HOSTS, change, type StepSubject } from "./step";

type Subject = Pick<StepSubject, "successor" | "command">;

/** Returns the action that lets another voter lead in place of one that answers. */
export const chooseOther = ({ successor, command }: Subject): Action[] =>
  successor
    ? [
        {
          advice: `let ${successor.name} lead instead from the next up; this says what becomes of the data`,
          command: command("leader", successor.name, "--write"),
        },
      ]
    : [];

/** Returns the step for a chosen leader that no run has started as the leader yet. */
export function startLeader(leader: string, hasJob: boolean, subject: Subject): NextStep {
  const start = `start ${leader} as the leader, with the code that it has`;
  const step = hasJob
    ? change(`Nobody leads, so end the job on ${leader}, which is then lost, and ${start}`, {
        limit: [leader],
        variables: [END_JOBS],
      })
    : change(`Nobody leads, so ${start}`, ALL_HOSTS);
  return { ...step, urgency: "fleet", ...(hasJob && { or: chooseOther(subject) }) };
}

/**
 * Adds the choice of a successor to a step about the leader.
 * @param isFirst true if nobody leads, and nothing can be done on the leader from here
 */
export function withSuccessor(
  step: NextStep,
  choices: readonly Action[],
  isFirst: boolean,
): NextStep {
  const [choice] = choices;
  if (!choice) return step;
  if (!isFirst) return { ...step, or: [choice] };
  const or = [{ advice: step.advice, command: step.command }];
  return { ...change(choice.advice, choice.command, "fleet"), or };
}

/** Names the next step of a takeover, as a command that can be pasted. Pure. */

import { shellWord } from "../../../../hosts/finding";
import { trainingOf } from "../../../host/facts/jobs";
import { hostList } from "../../report/hostList";
import { type NextStep } from "../../report/report";
import { failureOf } from "../../resources/commandResult";
import { type RunEnd, type RunStart } from "../../resources/feature";
import { isActivated, type Task } from "../../resources/task";
import { leads } from "../../leader/leadership";
import { awaitsTakeover, CHOWN } from "../succession";

const SHOWN_HOSTS = 4;

/**
 * Returns the next step, or undefined if no takeover is under way.
 * @param stack the stack's name for `--stack`
 */
export function nextStep(start: RunStart, end: RunEnd, stack: string): NextStep | undefined {
  const { config } = start;
  const tasks = [...end.tasks.values()].filter(({ facts }) => facts);
  if (config.state !== "present" || tasks.length === 0) return undefined;
  const left = tasks.filter(({ name }) => !isActivated(end.results.get(name)));
  const old = left.filter(({ facts }) => awaitsTakeover(facts));
  const option = `--stack ${shellWord(stack)}`;
  const up = (hosts: readonly Task[]) =>
    `${hosts.some(hasForeignFiles) ? `${CHOWN}=true ` : ""}npx fleet up ${option}`;

  if (old.length > 0 && !config.takeover) {
    const isNew = tasks.every(({ facts }) => !facts?.release.good);
    const command = isNew ? "npx fleet init --takeover" : "pulumi config set p2p:takeover true";
    return {
      text: "Next, allow the takeover of the old daemons:",
      command: `${command} ${option}`,
    };
  }
  const hasFailed = [...end.results.values()].some(
    ({ prepare, activate }) => failureOf(prepare) ?? failureOf(activate),
  );
  const next = hasFailed ? "Mend what has failed. Then" : "Next,";
  const hasOurs = left.length < tasks.length || tasks.some(({ facts }) => facts?.release.good);
  const first = hasOurs ? undefined : firstWorker(old);
  if (first) {
    const command = `${up([first])} --limit ${shellWord(first.name)}`;
    return { text: `${next} take over one worker:`, command };
  }
  if (old.length > 0) {
    const names = hostList(
      old.map(({ name }) => name),
      SHOWN_HOSTS,
    );
    return {
      text: `${next} take over ${names}. A host that trains is left for a later run:`,
      command: up(old),
    };
  }
  if (left.some(hasForeignFiles))
    return { text: "To give the daemons' files to their new users:", command: up(left) };
  if (!config.takeover || config.inventoryCopy !== "whole" || !hasOurs) return undefined;
  return {
    text: "No old daemon is left on the hosts that answer. Next, turn on the forwarders and take the logins from the leader, which restarts every daemon:",
    command: [...endOfStage(start), "npx fleet secrets", "npx fleet up"]
      .map((command) => `${command} ${option}`)
      .join(" && "),
  };
}

const hasForeignFiles = ({ facts }: Task): boolean => Boolean(facts?.succession?.foreign);

/** Prefers a worker that nothing holds, and that does not train. */
function firstWorker(old: readonly Task[]): Task | undefined {
  const workers = old.filter(({ isVoter, name, facts }) => !isVoter && !leads(name, facts));
  const idle = workers.filter(({ facts }) => trainingOf(facts).length === 0);
  return idle.find(({ activate }) => activate.decision.kind === "needed") ?? idle[0] ?? workers[0];
}

function endOfStage({ config, plan }: RunStart): string[] {
  const needsRelay = [...plan.hosts.values()].some(
    (host) => host.action === "deploy" && (host.relay || host.transport.kind === "none"),
  );
  return [
    "pulumi config set p2p:inventoryCopy without-ssh",
    "pulumi config set --path p2p:paths.enabled true",
    ...(needsRelay && !config.relay ? ["pulumi config set p2p:relay on"] : []),
  ];
}

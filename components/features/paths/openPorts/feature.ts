/** A run is yellow while a port of RingRift's loop listens on all addresses of a node that has a forwarder. */

import { condition } from "../../../fleet/conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../../fleet/conditions/notice";
import { fixThenUp } from "../../../fleet/conditions/step";
import { isPlanned } from "../../../fleet/run/forecast";
import { type Feature, type RunEnd } from "../../../fleet/run/hooks";
import { type Facts } from "../../../host/facts";
import { describeOpenPorts } from "../../../host/notes/openPorts";
import { groupBy } from "../../../shared/groupBy";
import { hostList } from "../../../shared/hostList";

const OPEN_PORTS = condition({
  code: "open-ports",
  light: "yellow",
  text: "A training loop or data server that has started without our guard gives files to anybody who reaches its ports.",
  remedy: "end the program on those ports, and run the loop as a service of the fleet",
  step: ({ detail }) => ({
    ...fixThenUp(
      `End the program that our guard does not cover, and whatever starts it again, because on ${detail}. With p2p:ringrift, the loop runs with the guard`,
    ),
    urgency: "host",
  }),
});

const SHOWN_HOSTS = 5;

export const openPortsFeature: Feature = ({ config, plan }) => {
  let seen: ReadonlyMap<string, Facts | undefined> = new Map();
  let notices: Notice[] = [];
  return Promise.resolve({
    publish(facts) {
      if (config.state === "present") seen = facts;
      return Promise.resolve();
    },
    finish(end) {
      const open = [...seen].flatMap(([name, facts]) => {
        const host = plan.hosts.get(name);
        const text =
          host?.action === "deploy" && host.forwarded && facts && describeOpenPorts(facts);
        return text && !closesPorts(name, facts, end) ? [{ name, text }] : [];
      });
      notices = groupBy(
        open,
        ({ text }) => text,
        ([{ text }], members) => {
          const names = members.map(({ name }) => name);
          const found = notice(OPEN_PORTS, `${hostList(names, SHOWN_HOSTS)}: ${text}`);
          // Our own loop is mended by the step for which its host waits.
          const isOurs = names.every((name) => runsOnlyOurLoop(seen.get(name)));
          return isOurs && names.every((name) => awaitsChange(name, end))
            ? withAdvice(found, " until the host takes this run's release", null)
            : found;
        },
      );
      return Promise.resolve();
    },
    notices: () => notices,
  });
};

const runsOnlyOurLoop = (facts: Facts | undefined): boolean =>
  Object.keys(facts?.teamServices ?? {}).length > 0 && (facts?.ownLoops ?? []).length === 0;

function awaitsChange(name: string, { tasks }: RunEnd): boolean {
  const task = tasks.get(name);
  return task === undefined || task.activate.decision.kind !== "in-order";
}

/** Returns whether the run has restarted the host's loop since the probe, or would do so. */
function closesPorts(name: string, facts: Facts, { tasks, results }: RunEnd): boolean {
  const result = results.get(name);
  if (!result || tasks.get(name)?.activate.decision.kind !== "needed") return false;
  const isDone = result.activate.kind === "verdict" && result.activate.verdict.ok;
  return (isDone || isPlanned(result)) && runsOnlyOurLoop(facts);
}

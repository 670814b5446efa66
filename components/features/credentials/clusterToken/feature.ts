/** Names the hosts on which a replaced cluster token still works, and remembers them for runs that cannot reach them. */

import { isGone } from "../../../../hosts/plan/action";
import { tokenOf } from "../../../fleet/converge/fleetToken";
import { wasDeployed } from "../../../fleet/run/dropped";
import { isPlanned } from "../../../fleet/run/forecast";
import { type Feature, type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { isActivated, type Task } from "../../../fleet/run/task";
import { readState } from "../../../fleet/state/read";
import { type TokenState } from "../../../fleet/state/token";
import { voterFactsOf } from "../../../fleet/voters/voterFacts";
import { requiredToken } from "../../../host/render";
import { type HostToken, oldTokens } from "./oldTokens";

export const clusterTokenFeature: Feature = async (start) => {
  const { config } = start;
  const isRequired = config.requireAuth && config.state === "present" && !start.onlyDeclares;
  const wanted = isRequired ? (await tokenOf(config))?.digest : undefined;
  if (wanted === undefined) return {};
  let token: TokenState | undefined;
  return {
    finish(end) {
      const last = readState(config.scope.lastOutputs, "token").token ?? assumedState(start, end);
      const given = [...end.tasks.values()].map(tokenGiven).filter((one) => one !== undefined);
      token = {
        digest: given.every((digest) => digest === wanted) ? wanted : last.digest,
        old: oldTokens(wanted, tokensAfter(wanted, start, end), last),
      };
      return Promise.resolve();
    },
    notices() {
      const names = Object.keys(token?.old ?? {}).sort();
      const reason = `the old cluster token still works on: ${names.join(", ")}`;
      return names.length === 0 ? [] : [{ light: "green", reason, isShownByDeploy: true }];
    },
    outputs: () => Promise.resolve({ token }),
  };
};

const tokenGiven = ({ activate: { spec } }: Task): string | null | undefined =>
  spec.state === "present" ? requiredToken(spec.release) : undefined;

/** Without a record, a silent host is taken to have the token that a voter had before this run. */
function assumedState({ shardPlan }: RunStart, { tasks }: RunEnd): TokenState {
  const seen = new Map([...tasks].map(([name, { facts }]) => [name, facts]));
  const [voter] = voterFactsOf(shardPlan, seen).values();
  return { digest: voter?.release.requires ?? null, old: {} };
}

/** Paused hosts count too, because they keep their daemons. */
function tokensAfter(wanted: string, { shardPlan, previous }: RunStart, end: RunEnd): HostToken[] {
  const requiredBy = (name: string): HostToken["requires"] => {
    const [task, result] = [end.tasks.get(name), end.results.get(name)];
    if (!task) return end.members?.get(name)?.isCurrent ? wanted : undefined;
    if (isActivated(result) || isPlanned(result)) return tokenGiven(task);
    return task.facts?.release.requires;
  };
  return [...shardPlan.hosts.values()]
    .filter((host) => !isGone(host) && wasDeployed(previous.hosts[host.name]))
    .map(({ name }) => ({ name, requires: requiredBy(name) }));
}

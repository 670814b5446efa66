/**
 * Refuses a run in which a mistake in the inventory would take the lead from the stack's leader.
 * Example: a typo in the role of the leader hub-1 would make hub-2 lead, without hub-1's data. The run is red, names
 * the line, and changes no host.
 * Rules: components/fleet/leader/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { type Finding } from "../../../../hosts/finding";
import { locateReport } from "../../../../hosts/inventory";
import { LOG_WIDTH } from "../../../shared/columns";
import { findingLine } from "../../common/findings";
import { condition } from "../../conditions/catalogue";
import { notice } from "../../conditions/notice";
import { NO_SINGLE_LEADER } from "../../conditions/run";
import { look } from "../../conditions/step";
import { isFirstRun } from "../../membership/owner";
import { commandLine } from "../../next/commandLine";
import { type NextStep } from "../../next/nextStep";
import { asText, renderNext } from "../../next/render";
import { InventoryRunError } from "../../resources/inventory";
import { wasDeployed } from "../../run/dropped";
import { type Feature, type RunStart } from "../../run/hooks";
import { readState } from "../../state/read";
import { leaderMistakes } from "../mistakes";

const NO_LEADER_NAMED = condition({
  code: "no-leader-named",
  light: "yellow",
  text: "The inventory names no host that can lead.",
  remedy: "choose a voter with fleet leader",
  step: ({ command }) => ({
    ...look("Choose a voter as the leader. To see which ones can lead", command("leader")),
    urgency: "fleet",
    covers: { codes: [NO_SINGLE_LEADER.code] },
  }),
});

/** It comes before all features that register a resource or ask an API, so a refused run changes nothing. */
export const leaderGuardFeature: Feature = (start) => {
  const { config, plan } = start;
  if (config.state === "absent") return Promise.resolve({});
  const leader = guardedLeader(start);
  const mistakes = leader === undefined ? [] : mistakesAgainst(leader, start);
  if (leader !== undefined && mistakes.length > 0) refuse(leader, mistakes, start);
  const hasDaemons = plan.hosts.values().some(({ action }) => action === "deploy");
  const reason = "the inventory names no leader, so no host gets work";
  return Promise.resolve({
    notices: () =>
      plan.coordinator === null && hasDaemons ? [notice(NO_LEADER_NAMED, reason)] : [],
  });
};

/** Returns the recorded leader, unless it belongs to another stack, or does not run our daemon yet. */
function guardedLeader({ config, previous, onlyDeclares }: RunStart): string | undefined {
  const leader = previous.leader?.node ?? undefined;
  const last = leader === undefined ? undefined : previous.hosts[leader];
  if (!last || config.fromVoters || isFirstRun(previous.hosts)) return undefined;
  // `fleet diff` cannot see how far a takeover has come.
  return config.takeover && (onlyDeclares || !wasDeployed(last)) ? undefined : leader;
}

function mistakesAgainst(leader: string, start: RunStart): Finding[] {
  const { config, plan, previous, text } = start;
  const { fleet, findings } = start.inventory;
  if (!fleet) return [];
  const failover = previous.leader?.failover;
  const lastInventory = readState(config.scope.lastOutputs, "inputs").inputs?.inventory;
  const hasVanished = start.vanished?.includes(leader) === true;
  const edit = { leader, failover, lastInventory, fleet, plan, findings, hasVanished };
  return leaderMistakes(edit).map((one) =>
    "line" in one ? one : locateReport(one, text, config.inventory),
  );
}

function refuse(leader: string, mistakes: readonly Finding[], start: RunStart): never {
  const stack = start.onlyDeclares ? undefined : pulumi.getStack();
  const step: NextStep = {
    effect: "manual",
    urgency: "leader",
    advice: `correct ${mistakes.length === 1 ? "that line" : "those lines"}, and look at the plan again`,
    command: commandLine({ stack }, start.onlyDeclares ? "diff" : "preview"),
  };
  throw new InventoryRunError(
    [
      `Fleet: red (${leader} would lose the lead by a mistake in the inventory, so no host is changed)`,
      ...mistakes.map((mistake) => `  ${findingLine(mistake)}`),
      ...renderNext([step], asText(LOG_WIDTH)),
    ].join("\n"),
  );
}

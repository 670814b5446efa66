/** Decides which cluster token each daemon has to require in a run, and warns of what a change means. */

import { isLoopback } from "../../../hosts/checkedInventory";
import { selfManagedHosts } from "../../../hosts/plan/selfManaged";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { clusterTokenPath } from "../../host/names";
import { type ProbeResult } from "../../host/probe/types";
import { type ActivateSpec } from "../../host/spec";
import { matchesLimit } from "../common/limit";
import { decideToken, type TokenDecision, type TokenHolder } from "../common/token";
import { factsOf } from "../conditions/commandDecision";
import { ConfigError } from "../resources/config";
import { warn } from "../resources/previewLog";
import { keyedSecret } from "../resources/secretText";
import { wasDeployed } from "../run/dropped";
import { type FleetConfig } from "../run/fleetConfig";
import { type HostGoal, type GoalOptions, rebuildGoals } from "../run/goals";
import { listenOf } from "../run/warnings";
import { isUnattended } from "../settings/unattended";
import { readState } from "../state/read";
import { isSeenAlive } from "../voters/quorum";
import { voterFactsOf } from "../voters/voterFacts";

/**
 * Returns the fleet's cluster token with its digest, or null if none is set.
 * @throws ConfigError if it cannot be sent in a header; the message does not contain the token
 */
export async function tokenOf({ clusterToken }: Pick<FleetConfig, "clusterToken">) {
  if (!clusterToken) return null;
  const token = await keyedSecret(clusterToken, "p2p cluster token");
  const mistake = whyTokenInvalid(token.text);
  if (mistake === undefined) return token;
  throw new ConfigError(`p2p:clusterToken: ${mistake}. Make one with openssl rand -hex 32`);
}

/** Shorter tokens are easily guessed, and longer ones do not fit into the headers. */
const [MIN_LENGTH, MAX_LENGTH] = [8, 4096];

/** Returns why a token cannot be used. It travels as a header's value, which has no leading or trailing blanks. */
export function whyTokenInvalid(token: string): string | undefined {
  if (token.trim() === "") return "it is blank";
  if (/^\s|\s$/.test(token)) return "it has a blank or a line break before or after it";
  if (!/^[\x21-\x7e]+$/.test(token))
    return "only visible ASCII characters without blanks can be sent";
  if (token.length < MIN_LENGTH)
    return `it has fewer than ${MIN_LENGTH} characters, and can be guessed`;
  return token.length > MAX_LENGTH ? `it has more than ${MAX_LENGTH} characters` : undefined;
}

export interface SettledToken {
  readonly goals: readonly HostGoal[];
  /** Whether daemons that will require another token restart together. */
  readonly atOnce: boolean;
  /** These hosts lack the token, so no daemon may require it yet. */
  readonly missing: readonly string[];
}

/** The report has this note for each host in `missing`. */
export const TOKEN_MISSING =
  "this host does not have the cluster token yet, so p2p:requireAuth waits for it";

/** Adds the wanted token to every host's goal, unless the switch has to wait. */
export function settleToken(
  goals: readonly HostGoal[],
  probes: ReadonlyMap<string, ProbeResult>,
  plan: FleetPlan,
  options: GoalOptions,
): SettledToken {
  const { token, config } = options;
  const configured = config.requireAuth ? (token?.digest ?? null) : null;
  const voters = voterFactsOf(
    plan,
    new Map([...probes].map(([name, one]) => [name, factsOf(one)])),
  );
  const holders = tokenHolders(goals, probes, token?.digest ?? "", config).map((holder) => ({
    ...holder,
    isWorker: !voters.has(holder.name),
  }));
  const isDefault = configured !== null && config.isAuthByDefault;
  const unforwarded = isDefault ? wouldBeCutOff(holders, probes, plan, config) : [];
  if (unforwarded.length > 0)
    warn(
      `p2p:clusterToken is required only once every node has a forwarder; none is seen yet on ${unforwarded.join(", ")}`,
    );
  const wanted = unforwarded.length > 0 ? null : configured;
  const decision = decideToken(wanted, holders, {
    firstWaitsForAll: config.paths === null || config.takeover,
    // A pass of repair only finishes the switch that a person's run has begun.
    beginsNothing:
      isUnattended() && readState(config.scope.lastOutputs, "token").token?.digest !== wanted,
  });
  for (const note of tokenNotes(decision, config)) warn(note);
  const atOnce = decision.change === "at once";
  const { required, missing } = decision;
  if (required.values().every((digest) => digest === configured)) return { goals, atOnce, missing };
  const requiredToken = (node: string) => required.get(node) ?? null;
  return {
    goals: rebuildGoals(goals, plan, probes, { ...options, requiredToken }),
    atOnce,
    missing,
  };
}

/**
 * Returns the nodes that are not known to be behind a forwarder, and so would send no token. Once the fleet requires
 * one, there are none: a new or silent node must not turn the protection off.
 */
function wouldBeCutOff(
  holders: readonly TokenHolder[],
  probes: ReadonlyMap<string, ProbeResult>,
  plan: FleetPlan,
  { takeover, scope }: GoalOptions["config"],
): string[] {
  const voters = holders.filter(({ isWorker, requires }) => !isWorker && requires !== undefined);
  const deciding = voters.length > 0 ? voters : holders;
  if (deciding.some(({ requires }) => requires)) return [];
  const managed = holders.filter(
    ({ name, requires, addsToken }) =>
      !addsToken && (requires !== undefined || factsOf(probes.get(name))?.oldDaemon),
  );
  const isHeard = (node: string): boolean =>
    deciding.some(({ name }) => factsOf(probes.get(name))?.paths?.watched[node]?.up.length);
  const { hosts = {} } = readState(scope.lastOutputs, "hosts");
  const seen = new Map(deciding.map(({ name }) => [name, factsOf(probes.get(name))]));
  // Only during a takeover may a node that has fallen silent return without a forwarder.
  const hasFallenSilent = (node: string): boolean =>
    !takeover && wasDeployed(hosts[node]) && !isSeenAlive(node, seen);
  const members = selfManagedHosts(plan).filter(
    ({ name }) => !isHeard(name) && !hasFallenSilent(name),
  );
  return [...managed, ...members].map(({ name }) => name).sort();
}

/** Returns the warnings about a change of the token: who delays it, and why daemons restart together. */
export function tokenNotes(
  { change, missing, withoutForwarder }: TokenDecision,
  { paths }: Pick<FleetConfig, "paths">,
): string[] {
  const waits =
    missing.length === 0
      ? []
      : [`p2p:requireAuth waits for hosts that do not have the token yet: ${missing.join(", ")}`];
  if (change !== "at once") return waits;
  const [why, instead] =
    paths === null
      ? ["p2p:paths is off", ": to avoid it, turn the forwarders on and run up first"]
      : [`there is no path forwarder on ${withoutForwarder.join(", ")}`, ""];
  return [
    ...waits,
    `the cluster token is switched by all daemons at once, since ${why}: during that restart there is no quorum for some ` +
      `seconds; with a forwarder on every host the daemons restart in waves, without an interruption${instead}`,
  ];
}

/** Returns for every deployed host whether it can have the fleet's token, and which token it requires now. */
export function tokenHolders(
  goals: readonly HostGoal[],
  probes: ReadonlyMap<string, ProbeResult>,
  digest: string,
  { limit }: Pick<FleetConfig, "limit">,
): TokenHolder[] {
  return goals
    .filter((goal) => goal.activate.state === "present")
    .map(({ name, activate }) => {
      const probe = probes.get(name);
      const facts = factsOf(probe);
      const found = facts?.secrets[clusterTokenPath(digest)];
      const isRunning = facts !== undefined && facts.release.current !== null;
      return {
        name,
        canHave: facts !== undefined && (found?.digest === digest || matchesLimit(name, limit)),
        requires: isRunning ? facts.release.requires : undefined,
        addsToken: facts !== undefined && addsToken(activate, facts),
      };
    });
}

/** Returns whether the daemon is reached only through a forwarder that adds the token, before and after the run. */
function addsToken(spec: ActivateSpec, { paths, listening }: Facts): boolean {
  if (spec.state !== "present" || paths?.lendsToken !== true) return false;
  const open = listening.filter(({ port }) => port === spec.health.port);
  return isLoopback(listenOf(spec)) && open.every(({ address }) => isLoopback(address));
}

/**
 * People can edit our objects in Cloudflare's dashboard. This finds what was deleted or changed since the last finished
 * run, and which names that has left open. Pure.
 * Example: somebody deletes an Access application. The run reports that, and that its names are open to everybody.
 * Rules: components/features/tunnels/README.md#changes-at-cloudflare
 */

import { isDeepStrictEqual } from "node:util";
import { type Groups, type RememberedTunnel } from "../../fleet/state/tunnels";
import { type FoundPolicy } from "./api";
import { type IngressRule } from "./ingress";
import { recordDifferences, wantedRecord } from "./make";
import { rulesOf, type TunnelSpec } from "./spec";
import { type FoundAccess, type CloudflareSurvey, tokensOf } from "./survey";

/** A tunnel's state after the last run. */
export type PreviousTunnel = RememberedTunnel & TunnelSpec & { readonly comment: string };

/** Returns a line for each object of the tunnel that has changed. */
export function tunnelDrift(previous: PreviousTunnel, survey: CloudflareSurvey): string[] {
  const { id, record: recordId, hostname, comment } = previous;
  const tunnel = survey.tunnels.find((one) => one.id === id);
  const record = survey.records.find((one) => one.id === recordId);
  const wanted = wantedRecord(hostname, id, comment);
  const changed = record ? recordDifferences(record, wanted) : [];
  return [
    ...(tunnel === undefined ? [`the tunnel ${hostname} was deleted`] : []),
    ...(tunnel && tunnel.name !== hostname
      ? [`the tunnel ${hostname} was renamed to ${tunnel.name}`]
      : []),
    ...(hasOtherRules(previous, survey)
      ? [`the rules of the tunnel ${hostname} were changed`]
      : []),
    ...(recordId !== null && record === undefined
      ? [`the DNS record ${hostname} was deleted`]
      : []),
    ...(record && changed.length > 0
      ? [
          `the DNS record ${hostname} was changed: ${changed.map((key) => `${key} is ${JSON.stringify(record[key])}`).join(", ")}`,
        ]
      : []),
  ];
}

export function hasOtherRules(previous: PreviousTunnel, survey: CloudflareSurvey): boolean {
  const rules = survey.rules.get(previous.id);
  return !!rules && !areSameRules(rules, rulesOf(previous));
}

/** Compares rules, ignoring additions without a meaning, such as an empty `originRequest`. */
export function areSameRules(found: readonly object[], wanted: readonly IngressRule[]): boolean {
  return isDeepStrictEqual(withoutEmptyFields(found), withoutEmptyFields(wanted));
}

function withoutEmptyFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutEmptyFields);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value)
    .map(([key, item]) => [key, withoutEmptyFields(item)] as const)
    .filter(([, item]) => item !== undefined && item !== null && item !== "" && !isEmpty(item));
  return Object.fromEntries(entries);
}

const isEmpty = (value: unknown): boolean =>
  typeof value === "object" && value !== null && Object.keys(value).length === 0;

/** State of Access after the last run. IDs come from the engine's state; undefined if they are not there. */
export interface PreviousAccess {
  /** The names of each application, by its number. */
  readonly groups: Groups;
  readonly applications: ReadonlyMap<string, string | undefined>;
  readonly policy: string | undefined;
  /** IDs of the service tokens that were valid. */
  readonly tokens: readonly (string | undefined)[];
}

export interface AccessDrift {
  readonly lines: readonly string[];
  /** Names that others than the fleet can reach. */
  readonly open: readonly string[];
}

/**
 * Describes each change to Cloudflare Access, and lists the DNS names that it has left unprotected.
 * @param ownTokens the IDs of all service tokens that this fleet has made. After an older state is restored, it lacks the newer ones.
 */
export function accessDrift(
  previous: PreviousAccess,
  found: FoundAccess,
  ownTokens: readonly string[] = [],
): AccessDrift {
  const isClosed = (one: FoundPolicy | undefined): boolean =>
    one !== undefined && !allowsOthers(one, [...previous.tokens, ...ownTokens]);
  const lines: string[] = [];
  const open = new Set<string>();
  const all = Object.values(previous.groups).flat();
  const policy = found.policies.find(({ id }) => id === previous.policy);
  if (previous.policy !== undefined && policy === undefined)
    lines.push("the Access policy was deleted");
  if (policy && !isClosed(policy)) {
    lines.push("the Access policy was changed: it lets in more than the fleet's service token");
    for (const name of all) open.add(name);
  } else if (policy && allowsOthers(policy, previous.tokens))
    lines.push("the Access policy lets in a service token of this fleet that the state lacks");
  else if (policy && tokensOf(policy).length < previous.tokens.length)
    lines.push("the Access policy was changed: it does not let in the fleet's service token");
  for (const id of previous.tokens.filter((one) => one !== undefined)) {
    const token = found.service_tokens.find((one) => one.id === id);
    if (token === undefined) lines.push("the Access service token was deleted");
    else if (token.enabled === false) lines.push("the Access service token was turned off");
  }
  for (const [number, names] of Object.entries(previous.groups)) {
    const id = previous.applications.get(number);
    if (id === undefined) continue;
    const application = found.apps.find((one) => one.id === id);
    const uris = (application?.destinations ?? []).map(({ uri }) => uri);
    const missing = names.filter((name) => !uris.includes(name));
    if (application === undefined) lines.push(`the Access application ${number} was deleted`);
    else if (missing.length > 0)
      lines.push(
        `the Access application ${number} was changed: it no longer covers ${missing.join(", ")}`,
      );
    for (const name of missing) open.add(name);
    if (application === undefined) continue;
    const policies = (application.policies ?? []).map((one) => one.id);
    if (isDeepStrictEqual(policies, [previous.policy])) continue;
    lines.push(`the Access application ${number} was changed: it has other policies`);
    // Without any policy Access refuses every request.
    const admitsOthers = (id: string | undefined): boolean =>
      id !== previous.policy && !isClosed(found.policies.find((one) => one.id === id));
    if (policies.some(admitsOthers)) for (const name of names) open.add(name);
  }
  return { lines, open: [...open].sort() };
}

function allowsOthers(policy: FoundPolicy, tokens: readonly (string | undefined)[]): boolean {
  const allowedTokens = tokensOf(policy);
  return (
    policy.decision !== "non_identity" ||
    allowedTokens.length < (policy.include ?? []).length ||
    // If the state lacks the ID of one of our tokens, an unknown token may be that one, and is no sign of a stranger.
    (!tokens.includes(undefined) && allowedTokens.some((token) => !tokens.includes(token)))
  );
}

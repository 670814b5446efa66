/**
 * Collects a run's warnings about the tailnet: limits, keys, devices, DNS settings, and ports that the policy opens.
 */

import { deployedHosts } from "../../../../hosts/plan/action";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { leaveOut } from "../../../fleet/resources/previewLog";
import { type Task } from "../../../fleet/run/task";
import { type Facts } from "../../../host/facts";
import { TailnetPolicy } from "../access/policy";
import { type Peer } from "../access/selectors";
import { type TailnetApi } from "../api";
import { type CheckedKey, goneWarnings, pricingWarnings } from "../classKeys";
import { LIVE, type PolicyDecision } from "../decidePolicy";
import { dnsDifferences, type DnsPlan } from "../dns";
import { bypassingRules, exposures, wideRuleAdvice } from "../exposure";
import { PolicyTextError } from "../hujson";
import { networkingOf } from "../networking";
import { otherTailnetWarnings } from "../otherTailnets";
import { clientWarnings, ownerWarnings, expectedPolicy } from "../plannedKeys";
import { SSH_PORT } from "../policy";
import { isJoining } from "../run/joins";
import { outsideOf, type TailnetContext } from "../run/policy";
import { type TeamDevices } from "../run/teamDevices";
import { sharedDeviceWarnings } from "../sharedDevices";
import { type TailnetSurvey } from "../survey";

/** The tailnet's state before the run changes anything. */
export interface TailnetSnapshot {
  readonly context: TailnetContext;
  /** The API's client; null without credentials. */
  readonly api: TailnetApi | null;
  readonly survey: TailnetSurvey;
  readonly decision: PolicyDecision | null;
  readonly checkedKeys: readonly CheckedKey[];
  readonly dns: DnsPlan | null;
  readonly team: TeamDevices;
}

/**
 * Returns all warnings, without duplicates.
 * @param tags are those of the keys that this run creates
 */
export function tailnetWarnings(
  snapshot: TailnetSnapshot,
  tasks: readonly Task[],
  tags: readonly string[],
): ReadonlySet<string> {
  const { context, api, survey, decision, team } = snapshot;
  const { settings, plan, config } = context;
  const hosts = deployedHosts(plan);
  const ephemeralClasses = Object.keys(settings.classes).filter(
    (name) => settings.classes[name]?.ephemeral,
  );
  const managesPolicy = settings.policy.manage && decision?.kind !== "held" && api !== null;
  const needsNewKeys = tasks.some(isJoining) && !config.tailnetAuthKey;
  const facts = new Map(tasks.map((task) => [task.name, task.facts]));
  const userspaceHosts = hosts
    .filter(
      (host) => !context.isUninstalled && networkingOf(host, facts.get(host.name)) === "userspace",
    )
    .map((host) =>
      // A managed policy keeps the team's access to its own devices on purpose.
      !managesPolicy && team.ownLogin(host).ownLogin === "keep"
        ? { ...host, teamDevice: team.hosts.get(host.name)?.peer }
        : host,
    );
  const policyAfterRun = expectedPolicy(survey, decision);
  return new Set([
    ...pricingWarnings(taggedDevices(survey, tasks) ?? hosts.length, ephemeralClasses),
    ...(decision?.kind === "held" ? [decision.why] : (decision?.notes ?? [])),
    ...("why" in survey.policy && (settings.policy.manage || needsNewKeys) && api
      ? [`${survey.policy.why}; the tailnet is left unchanged`]
      : []),
    ...(api?.isClient ? clientWarnings(tags, policyAfterRun) : []),
    ...catchInvalidPolicy(() => (api?.isClient ? sharedInWarnings(snapshot) : [])),
    ...dnsWarnings(snapshot),
    ...(api === null ? [] : goneWarnings(survey.goneKeys, snapshot.checkedKeys)),
    ...("value" in survey.devices ? otherTailnetWarnings(facts, survey.devices.value) : []),
    ...catchInvalidPolicy(() => ownerWarnings(joinedTags(hosts, facts), policyAfterRun)),
    ...sharedDeviceWarnings(facts),
    ...catchInvalidPolicy(() =>
      managesPolicy ? [] : exposures(userspaceHosts, expectedPolicy(survey, null)),
    ),
    ...catchInvalidPolicy(() =>
      policyAfterRun === null ? [] : bypassingRules(userspaceHosts, policyAfterRun),
    ),
    ...catchInvalidPolicy(() =>
      policyAfterRun === null || !managesPolicy
        ? []
        : wideRuleAdvice(userspaceHosts, policyAfterRun, outsideOf(context, survey)),
    ),
  ]);
}

/** Counts the tailnet's tagged devices, and those that this run adds. It returns undefined without the API's list. */
function taggedDevices({ devices }: TailnetSurvey, tasks: readonly Task[]): number | undefined {
  if (!("value" in devices)) return undefined;
  const tagged = devices.value.filter(({ tags }) => tags.length > 0);
  const added = tasks
    .filter(isJoining)
    .filter(({ facts }) => !tagged.some(({ nodeId }) => nodeId === facts?.tailnet?.nodeId));
  return tagged.length + added.length;
}

/** Warns if the rule that lets people reach devices of other tailnets is narrowed, or may have to be. */
function sharedInWarnings({ survey, decision }: TailnetSnapshot): string[] {
  if (decision === null || decision.kind === "in-order" || "why" in survey.policy) return [];
  const person: Peer = { name: "a person", tags: [], addresses: [] };
  const shared: Peer = { name: "a shared device", kind: "shared", tags: [], addresses: [] };
  const isOpen = (text: string): boolean =>
    new TailnetPolicy(text, LIVE).toPort(person, shared, SSH_PORT).length > 0;
  if (!isOpen(survey.policy.value) || (decision.kind === "write" && isOpen(decision.text)))
    return [];
  return [
    "tailnet: an OAuth client does not see the devices that other tailnets have shared with your users, so a narrowed rule leaves them out. If there are any, add their addresses to its dst",
  ];
}

function dnsWarnings({ context, api, survey, dns: planned }: TailnetSnapshot): string[] {
  const { settings, previous } = context;
  const { dns } = survey;
  if (settings.dns === null || dns === null || !api) return [];
  if ("why" in dns) return [`${dns.why}; its DNS settings are left unchanged`];
  if (planned?.generation === (previous.dns?.generation ?? "")) return [];
  const differences = dnsDifferences(settings.dns, dns.value).join("; ");
  return [`the tailnet's DNS settings were edited, and are reverted: ${differences}`];
}

/** Returns the tags of the hosts that are logged in. Other hosts report themselves why they cannot join. */
function joinedTags(
  hosts: readonly DeployHostPlan[],
  facts: ReadonlyMap<string, Facts | undefined>,
): string[] {
  return hosts
    .filter(({ name }) => facts.get(name)?.tailnet?.backend === "Running")
    .flatMap(({ name, authKey }) =>
      authKey.tags.filter((tag) => facts.get(name)?.tailnet?.tags.includes(tag)),
    );
}

/** Returns the warnings that `find` gives, or one that says that the policy's text is invalid. */
export function catchInvalidPolicy(find: () => string[]): string[] {
  try {
    return find();
  } catch (error) {
    if (!(error instanceof PolicyTextError)) throw error;
    return [`${error.message}; what that policy allows cannot be checked`];
  }
}

/** Notes in the plan what could not be checked, because the API could not be read. */
export function announceUnread({ config, settings }: TailnetContext, survey: TailnetSurvey): void {
  const requests = [
    ["auth keys", !config.tailnetAuthKey && survey.keys],
    ["policy", settings.policy.manage && survey.policy],
    ["devices", !config.tailnetAuthKey && survey.devices],
    ["DNS settings", survey.dns],
  ] as const;
  const unread = requests.flatMap(([what, result]) =>
    result && "why" in result ? { what, ...result } : [],
  );
  if (unread[0])
    leaveOut(`the tailnet's ${unread.map(({ what }) => what).join(", ")}`, unread[0].why);
}

/** Decides about the tailnet's policy in a run: collects the files and API responses that the decision needs. */

import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { decodeText } from "../../../../hosts/encoding";
import { deployedHosts } from "../../../../hosts/plan/action";
import { tagOf, voterTag } from "../../../../hosts/plan/fleetId";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { type FleetConfig } from "../../../fleet/run/fleetConfig";
import { type PreviousRun } from "../../../fleet/run/previousRun";
import { type TailnetSettings } from "../../../fleet/settings/features/tailnet";
import { type TailnetState } from "../../../fleet/state/tailnet";
import { type TailnetApi } from "../api";
import { decidePolicy, type PolicyDecision } from "../decidePolicy";
import { allPeers } from "../hostDevices";
import { PolicyTextError } from "../hujson";
import { type OwnedPolicy } from "../mergePolicy";
import { type AdmittedDevice, policyPart, SSH_PORT } from "../policy";
import { apiResultOf, type TailnetSurvey } from "../survey";
import { fleetTags, recordedTags } from "../tags";
import { type Outside } from "../wideRules";

export type PolicyToApply =
  Extract<PolicyDecision, { kind: "write" }> | { kind: "keep"; text: string } | null;

export interface PolicyContext {
  /** The base policy's path is relative to this folder. @default the working folder */
  readonly directory?: string;
  readonly settings: TailnetSettings;
  readonly plan: FleetPlan;
  readonly previous: TailnetState;
  /** Tags that hosts' devices had in the last run, by host. */
  readonly deviceTags: Readonly<Record<string, readonly string[]>>;
  /** The hosts that the run leaves out. Their devices keep their place in the policy. @default none */
  readonly leftOut?: readonly string[];
  /** The policy admits these devices of the team by their addresses. */
  readonly admitted?: readonly AdmittedDevice[];
  /** The policy goes on admitting these tags, because the run cannot replace them on some device. @default none */
  readonly tagsInUse?: readonly string[];
  /** True if this run leaves our daemon on no host. @default false */
  readonly isUninstalled?: boolean;
}

export const deviceTagsOf = ({ devices }: PreviousRun): PolicyContext["deviceTags"] =>
  Object.fromEntries(Object.entries(devices).map(([host, device]) => [host, device?.tags ?? []]));

export interface TailnetContext extends PolicyContext {
  readonly config: FleetConfig;
  /** Time of the run. */
  readonly now: string;
}

/**
 * Decides whether to write the policy, and has the API validate a new one.
 * @returns null if the policy is managed elsewhere, or cannot be read
 */
export async function policyDecision(
  context: PolicyContext,
  survey: TailnetSurvey,
  api: TailnetApi | null,
): Promise<PolicyDecision | null> {
  const decision = decide(context, survey);
  return decision && validated(decision, api);
}

/** Holds back a policy that the API would refuse, because a resource that fails ends the run for every host. */
export async function validated(
  decision: PolicyDecision,
  api: TailnetApi | null,
): Promise<PolicyDecision> {
  if (decision.kind !== "write" || api === null) return decision;
  const validation = await apiResultOf(api.validatePolicy(decision.text));
  const fault = "value" in validation ? validation.value.fault : undefined;
  const why = "why" in validation ? validation.why : fault && `the Tailscale API says: ${fault}`;
  if (why === undefined) {
    const warnings = "value" in validation ? validation.value.warnings : [];
    const notes = warnings.map((text) => `the Tailscale API warns of the policy: ${text}`);
    if (await isKeptElsewhere(decision.text, api)) notes.push(KEPT_ELSEWHERE);
    return { ...decision, notes: [...decision.notes, ...notes] };
  }
  return {
    kind: "held",
    why: `the tailnet's policy cannot be written, and is left unchanged: ${why}`,
  };
}

const KEPT_ELSEWHERE =
  "the tailnet's policy is managed elsewhere, as with GitOps, and its next push would remove the fleet's entries. After this up, copy the policy from the admin console into that repository. Or stop those pushes, and name the file in p2p:tailnet.policy.base";

/**
 * Returns whether the policy is managed elsewhere, according to Tailscale's setting or the comment that was usual
 * before it.
 */
async function isKeptElsewhere(text: string, api: TailnetApi): Promise<boolean> {
  if (/ACLs are maintained in/i.test(text)) return true;
  const setting = await apiResultOf(api.isPolicyExternal());
  return "value" in setting && setting.value;
}

/**
 * Describes the tailnet outside the fleet. If `policy.ssh.from` says who may use SSH, no SSH port is kept open for
 * others.
 */
export function outsideOf(context: PolicyContext, survey: TailnetSurvey): Outside {
  const servers = deployedHosts(context.plan).filter(({ container }) => !container);
  const ports = new Set([SSH_PORT, ...servers.map(({ connection }) => connection.port)]);
  return {
    fleetTags: Object.keys(wantedFleetPolicy(context).tagOwners),
    peers: allPeers(survey),
    sshPorts: context.settings.policy.sshFrom.length > 0 ? [] : [...ports],
  };
}

function decide(context: PolicyContext, survey: TailnetSurvey): PolicyDecision | null {
  const { settings, previous } = context;
  const { manage, base: path, existing } = settings.policy;
  if (!manage || "why" in survey.policy) return null;
  const holdReason = whyRefusedHostsBlockWrite(context);
  if (holdReason !== undefined) return { kind: "held", why: holdReason };
  try {
    const base =
      path === null ? null : { text: readBase(resolve(context.directory ?? ".", path)), path };
    const live = survey.policy.value;
    return decidePolicy({
      live,
      base,
      part: wantedFleetPolicy(context),
      existing,
      last: previous.policy,
      outside: outsideOf(context, survey),
    });
  } catch (error) {
    if (error instanceof PolicyTextError || isFileError(error))
      return { kind: "held", why: `${error.message}; the tailnet's policy is left unchanged` };
    throw error;
  }
}

/**
 * Returns why the policy must not be written if only refused hosts have a tag: it would be removed, and their devices
 * would be cut off.
 */
function whyRefusedHostsBlockWrite({
  plan,
  deviceTags,
  previous,
}: PolicyContext): string | undefined {
  if (previous.policy === null) return undefined;
  const wanted = new Set(fleetTags(plan));
  const hosts = [...plan.hosts.values()].filter(
    ({ name, action }) =>
      action === "refused" && (deviceTags[name] ?? []).some((tag) => !wanted.has(tag)),
  );
  if (hosts.length === 0) return undefined;
  const names = hosts.map(({ name }) => name).join(", ");
  return `the inventory has errors at ${names}, and no other host has their tags: the tailnet's policy is left unchanged until the file is corrected`;
}

/** Reads the base policy. A byte order mark, which Windows editors may add and HuJSON does not allow, is dropped. */
function readBase(path: string): string {
  const bytes = readFileSync(path);
  try {
    return decodeText(bytes);
  } catch {
    throw new PolicyTextError(`${path} is not UTF-8 text`);
  }
}

function isFileError(error: unknown): error is Error {
  return error instanceof Error && "code" in error;
}

/** Returns the fleet's policy entries, including the tags of hosts that this run skips or leaves out. */
export function wantedFleetPolicy({
  settings,
  plan,
  deviceTags,
  leftOut = [],
  tagsInUse = [],
  admitted,
  isUninstalled,
}: PolicyContext): OwnedPolicy {
  const keptTags = recordedTags(plan, ["skip"], deviceTags);
  const tagsOfOmittedHosts = leftOut.flatMap((name) => deviceTags[name] ?? []);
  keptTags.push(
    ...tagsInUse,
    ...tagsOfOmittedHosts.filter(
      (tag) => tag === voterTag(plan.fleetId) || /^tag:[\w-]+-nodes$/.test(tag),
    ),
  );
  return policyPart(plan, {
    ...settings.policy,
    morePorts: [],
    keptTags,
    admitted,
    isUninstalled,
    moreTags: Object.keys(settings.classes).map((name) => tagOf(name, plan.fleetId)),
  });
}

/** Returns the arguments for the policy's resource. */
export function policyArgs(
  { settings, previous }: PolicyContext,
  survey: TailnetSurvey,
  decision: PolicyDecision | null,
): PolicyToApply {
  if (decision?.kind === "write") return decision;
  const live = "value" in survey.policy ? survey.policy.value : "{}";
  if (decision?.kind === "in-order") return { kind: "keep", text: live };
  // Nothing to write, or the policy could not be read: the resource keeps its inputs.
  const keepsResource = settings.policy.manage && previous.policy !== null;
  return keepsResource ? { kind: "keep", text: live } : null;
}

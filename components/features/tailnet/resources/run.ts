/**
 * Manages the tailnet during one run. It reads the tailnet's state, reviews the changes, registers the policy and the
 * keys before the hosts need them, and returns the outputs.
 */

import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { deployedHosts } from "../../../../hosts/plan/action";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { type Notice } from "../../../fleet/conditions/notice";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { NO_TAILNET_STATE } from "../../../fleet/state/tailnet";
import { type Facts } from "../../../host/facts";
import { type JoinSpec } from "../../../host/join";
import { type Machine } from "../../../host/machine";
import { type HostPart } from "../../../host/spec";
import { renewalNotices } from "../../credentials/renewals/notice";
import { type TailnetApi } from "../api";
import {
  type CheckedKey,
  keysToCheck,
  expiriesOf,
  replacedKeys,
  type WantedKey,
} from "../classKeys";
import { type PolicyDecision } from "../decidePolicy";
import { fleetsIn } from "../otherFleets";
import { joinSpec, tailnetPart } from "../part";
import { whyNoKey, whyUnconfined } from "../plannedKeys";
import { isJoining, waitingFor } from "../run/joins";
import { nodeKeyNotices } from "../run/nodeKeys";
import { unreadNotices } from "../run/notices";
import { policyDecision, type TailnetContext, wantedFleetPolicy } from "../run/policy";
import { TeamDevices } from "../run/teamDevices";
import { type ApiResult, apiResultOf, type TailnetSurvey, surveyTailnet } from "../survey";
import { KeyRevocation } from "./keyRevocation";
import { wantedKeys } from "./keys";
import { guardEntries, withOwnSettings } from "./otherStacks";
import { type TailnetOutputs, tailnetOutputs } from "./outputs";
import { type Registered, registerTailnet } from "./register";
import {
  beginRetagging,
  decideWithOldTags,
  finishRetagging,
  type InterimPolicy,
  type Retagging,
} from "./retagging";
import { reviewChanges } from "./review";
import { checkMissingCredentials, tailnetApi } from "./settings";
import { uninstallNotices } from "./uninstall";
import { announceUnread } from "./warnings";

export class TailnetRun {
  private registered: Registered | undefined;
  private readonly revocation: KeyRevocation;
  private retagging: Retagging | undefined;
  /** True if the live policy may differ from the survey's, so that nothing which is made from that may be written. */
  private isPolicyStale = false;
  /** Says why the policy is held. `review` fills this in. */
  notices: readonly Notice[] = [];

  private constructor(
    private readonly start: RunStart,
    public team: TeamDevices,
    private context: TailnetContext,
    private readonly api: TailnetApi | null,
    public survey: TailnetSurvey,
    private decision: PolicyDecision | null,
    /** Keys for start scripts that were checked with the API. */
    private readonly checkedKeys: readonly CheckedKey[],
  ) {
    this.revocation = new KeyRevocation(start);
  }

  /**
   * Reads the tailnet's state; changes nothing.
   * @throws CredentialsGoneError when the stack has resources there but no credentials for them
   */
  static async begin(start: RunStart, context: TailnetContext): Promise<TailnetRun> {
    const api = await tailnetApi(context.config);
    if (api === null) await checkMissingCredentials(context);
    // Without credentials nothing is registered, even if there were resources before.
    const usableContext = api === null ? { ...context, previous: NO_TAILNET_STATE } : context;
    const checkedKeys = keysToCheck(usableContext.previous.classKeys, new Date(context.now));
    const ids = checkedKeys.map(({ id }) => id);
    const read = await surveyTailnet(api, context.settings.dns !== null, ids);
    const survey = await guardEntries(start, usableContext, read);
    const fleetContext = withOwnSettings(start, usableContext, survey);
    announceUnread(fleetContext, survey);
    const team = new TeamDevices(start, context.settings, survey);
    const contextWithTeam = { ...fleetContext, ...team.forPolicy() };
    const decision = await policyDecision(contextWithTeam, survey, api);
    return new TailnetRun(start, team, contextWithTeam, api, survey, decision, checkedKeys);
  }

  /**
   * Finds the team's devices again, with the probe's facts. Returns true if the goals have to be rebuilt, because a
   * host's join now has to keep or replace the login of its own tailscaled.
   */
  revise(factsByHost: ReadonlyMap<string, Facts | undefined>): boolean {
    this.team = new TeamDevices(this.start, this.context.settings, this.survey, factsByHost);
    return deployedHosts(this.start.shardPlan).some((host) => this.team.ownLogin(host).ownLogin);
  }

  /** Decides about the policy again if the probe has changed which devices it admits, or if the run completes an uninstall. */
  async updatePolicy(): Promise<void> {
    const isAbsent = this.start.config.state === "absent";
    const hasEntries = fleetsIn(this.survey).some((one) => one.fleetId === this.start.plan.fleetId);
    const isRestored = "value" in this.survey.policy && !hasEntries;
    // An uninstall does not bring back entries that the team has deleted, and on an empty stack it writes nothing.
    if (isAbsent && (isRestored || this.context.previous.policy === null)) {
      this.decision = null;
      return;
    }
    const found = this.team.forPolicy();
    const isUninstalled = isAbsent && this.team.stillInstalled().length === 0;
    const { admitted, tagsInUse } = this.context;
    if (!isUninstalled && isDeepStrictEqual(found, { admitted, tagsInUse })) return;
    this.context = { ...this.context, ...found, isUninstalled };
    this.decision = await policyDecision(this.context, this.survey, this.api);
  }

  /** Decides again if somebody has edited the policy while the hosts were probed. */
  async mergeLatestPolicy(): Promise<void> {
    const policy = this.decision && (await this.editedPolicy());
    if (!policy) return;
    const entriesIn = (survey: Pick<TailnetSurvey, "policy">) =>
      fleetsIn(survey).find(({ fleetId }) => fleetId === this.start.plan.fleetId);
    // The run has found out whose the fleet's entries are only for their former text.
    if ("why" in policy || !isDeepStrictEqual(entriesIn({ policy }), entriesIn(this.survey)))
      return this.holdStalePolicy(policy);
    this.survey = { ...this.survey, policy };
    this.decision = await policyDecision(this.context, this.survey, this.api);
  }

  /** Reads the policy again. Returns undefined if it is still the survey's, and in a preview, which writes nothing. */
  private async editedPolicy(): Promise<ApiResult<string> | undefined> {
    if (!this.api || pulumi.runtime.isDryRun()) return undefined;
    const policy = await apiResultOf(this.api.policy());
    return isDeepStrictEqual(policy, this.survey.policy) ? undefined : policy;
  }

  private holdStalePolicy(latest: ApiResult<string>): void {
    const cause =
      "why" in latest
        ? `it could not be read again: ${latest.why}`
        : "it was edited during this run";
    this.isPolicyStale = true;
    const why = `the tailnet's policy is left unchanged until the next run, because ${cause}`;
    this.decision = { kind: "held", why };
  }

  /** Returns when the keys for start scripts expire, by description. */
  expiries(): Record<string, string> {
    return expiriesOf(this.classKeys());
  }

  /** Returns what a person has to do after the run: renew keys, or remove what an uninstall leaves. */
  closingNotices(end: RunEnd): Notice[] {
    const { start, survey, team, decision } = this;
    const remedy = "set a new one as tailscale:apiKey, or use an OAuth client";
    const keys = [
      { name: "Tailscale's API key", end: survey.ownExpiry, remedy },
      ...replacedKeys(this.classKeys(), this.context.previous.classKeys),
    ];
    const devices = "value" in survey.devices ? survey.devices.value : [];
    return [
      ...(this.api ? unreadNotices(survey) : []),
      ...this.revocation.notices,
      ...renewalNotices(keys, start.now),
      ...nodeKeyNotices(start, end, devices, team.hosts),
      ...uninstallNotices(start, end, team, this.api && survey, decision),
    ];
  }

  private classKeys(): WantedKey[] {
    const canCreateKey = (tags: readonly string[]): boolean =>
      this.api !== null && (this.whyNoKey(tags) ?? this.whyUnconfined(tags)) === undefined;
    return wantedKeys(this.context, this.survey, canCreateKey, this.revocation.isDue);
  }

  /** Returns the tools and services that the host needs for the tailnet. */
  part(host: DeployHostPlan, machine: Machine | undefined): HostPart {
    const { settings, config } = this.context;
    return tailnetPart(host, machine, { ...settings, mirror: config.mirror });
  }

  join(host: DeployHostPlan): JoinSpec {
    const { settings, plan } = this.context;
    return { ...joinSpec(host, settings.loginServer, plan.fleetId), ...this.team.ownLogin(host) };
  }

  get writesPolicy(): boolean {
    return this.decision?.kind === "write";
  }

  /** Leaves the policy unchanged in this run, so that the hosts' changes are judged by the present one. */
  holdPolicy(howLong: string): void {
    if (!this.writesPolicy) return;
    const why = `the tailnet's policy is left unchanged ${howLong}`;
    this.decision = { kind: "held", why };
  }

  /** Holds the changes that would cut somebody off, and returns the tasks that may go ahead. */
  private async review(tasks: readonly Task[], mayRevoke: boolean): Promise<readonly Task[]> {
    const allTasks = tasks.map((task) => this.postponeIfNoKey(task));
    // A host whose login has to wait needs its old tag after this run too. The others need theirs only during it.
    const lasting = await this.withOldTagsOf(allTasks.filter((task) => !isJoining(task)));
    if (lasting) [this.context, this.decision] = [lasting.context, lasting.decision];
    const interim = await this.withOldTagsOf(allTasks);
    if (interim?.decision?.kind === "held") this.decision = interim.decision;

    const { start, context, api, survey, team, decision: final } = this;
    const reviewed = await reviewChanges(allTasks, final, {
      start,
      context,
      api,
      survey,
      team,
      mayRevoke,
      isStale: this.isPolicyStale,
    });
    this.decision = reviewed.decision;
    this.notices = reviewed.notices;
    if (interim && final?.kind === "write" && reviewed.decision === final) {
      this.decision = interim.decision;
      this.retagging = beginRetagging(interim, final, survey);
    }
    return reviewed.tasks;
  }

  private async withOldTagsOf(tasks: readonly Task[]): Promise<InterimPolicy | undefined> {
    if (!this.writesPolicy) return undefined;
    return decideWithOldTags(tasks, this.team.hosts, this.context, this.survey, this.api);
  }

  /** Removes the rules of the tags that this run has replaced on their last devices. */
  async removeOldTags(end: RunEnd): Promise<void> {
    const { retagging, api, context } = this;
    if (!retagging || !api || pulumi.runtime.isDryRun()) return;
    if (await finishRetagging(retagging, end, api, context.config.scope.nonce))
      this.decision = retagging.final;
  }

  /** Reviews the changes, revokes the keys that are due, and registers the resources. */
  async register(wanted: readonly Task[], mayRevoke: boolean): Promise<Task[]> {
    let tasks = await this.review(wanted, mayRevoke);
    await this.revocation.revoke(this.context, this.api);
    // The provider writes without an ETag, so this is the last chance to notice an edit.
    const edited = this.writesPolicy && (await this.editedPolicy());
    if (edited) {
      this.holdStalePolicy(edited);
      this.retagging = undefined;
      tasks = await this.review(wanted, mayRevoke);
    }
    const { context, api, survey, decision, checkedKeys, team } = this;
    const allTasks = tasks.map((task) => this.postponeIfNoKey(task));
    const snapshot = { context, api, survey, decision, checkedKeys, team };
    this.registered = await registerTailnet(snapshot, tasks, allTasks, this.classKeys());
    return this.registered.tasks;
  }

  private whyNoKey(tags: readonly string[]): string | undefined {
    const { manage } = this.context.settings.policy;
    return whyNoKey(tags, this.survey, this.decision, manage);
  }

  private whyUnconfined(tags: readonly string[]): string | undefined {
    if (this.decision?.kind !== "held") return undefined;
    return whyUnconfined(tags, this.survey, this.decision, wantedFleetPolicy(this.context));
  }

  /** Postpones a join whose key cannot be created, or whose device the policy would not confine. */
  private postponeIfNoKey(task: Task): Task {
    if (!isJoining(task)) return task;
    const { tags } = task.join.spec;
    // A server that has only been logged out gets back what it had.
    const isReturning = this.start.previous.devices[task.name] && task.facts?.container === false;
    const why =
      (this.context.config.tailnetAuthKey ? undefined : this.whyNoKey(tags)) ??
      (isReturning ? undefined : this.whyUnconfined(tags));
    return why === undefined ? task : waitingFor(task, why);
  }

  outputs(): Promise<TailnetOutputs> {
    return tailnetOutputs(this.context.previous, this.registered, this.revocation, this.decision);
  }
}

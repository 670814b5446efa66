/**
 * In `up`, creates tunnels and records through the API before they are registered; in a preview, reports the existing
 * ones.
 */

import * as pulumi from "@pulumi/pulumi";
import { type Notice, notice, withAdvice } from "../../../fleet/conditions/notice";
import { ALL_HOSTS, fixThenUp } from "../../../fleet/conditions/step";
import { hostList } from "../../../shared/hostList";
import { type CloudflareApi, type FoundTunnel } from "../api";
import { TUNNEL_REFRESHED } from "../conditions";
import { hasOtherRules, type PreviousTunnel, tunnelDrift } from "../drift";
import { createTunnel, type MadeTunnel, makeRecord, wantedRecord } from "../make";
import { markOfRecord } from "../marks";
import { targetOf } from "../owner";
import { isRefreshed } from "../refreshed";
import { type TunnelsArgs } from "../runTypes";
import { rulesOf, specOf } from "../spec";
import { type Registration } from "../stateEntries";
import { hasConnector, recordComment, type CloudflareSurvey, type WantedTunnel } from "../survey";
import { contentDigest, secretInToken, tunnelSecret } from "../token";
import { changesAccount } from "./move";
import { type TunnelOwnership } from "./ownership";
import { messageOf, reportProblem } from "./problems";

export class TunnelMaker {
  /** The secrets of tunnels whose rotation waits for a complete run, by key. */
  private readonly keptSecrets = new Map<string, string>();

  /** The tunnels whose token was refreshed at Cloudflare, by key. */
  private readonly refreshed = new Map<string, FoundTunnel>();

  /** The names whose records this run has not been able to make or confirm. */
  readonly unpublished = new Set<string>();

  constructor(
    private readonly args: TunnelsArgs,
    private readonly ownership: TunnelOwnership,
  ) {}

  /** Returns what was deleted or changed at Cloudflare since the last finished run. */
  drift(): string[] {
    const { survey } = this.ownership;
    const { previous } = this.args;
    if (!survey || !previous || changesAccount(this.args)) return [];
    // The records of a former zone are not missing from this one.
    const moved = previous.zoneId === survey.zoneId ? {} : { record: null };
    return Object.keys(previous.tunnels).flatMap((key) => {
      const last = this.previousTunnel(key);
      return last ? tunnelDrift({ ...last, ...moved }, survey) : [];
    });
  }

  /** Returns the tunnel as the last finished run left it. */
  private previousTunnel(key: string): PreviousTunnel | undefined {
    const { previous, settings, secret } = this.args;
    const last = previous?.tunnels[key];
    if (!last) return undefined;
    const comment = recordComment(secret, last.hostname);
    return { ...last, ...specOf(last, settings), comment };
  }

  /**
   * Creates or updates the tunnel with its rules; undefined in a preview.
   * @throws CloudflareError
   */
  async tunnel(wanted: WantedTunnel): Promise<MadeTunnel | undefined> {
    const { maker } = this;
    const { accountId } = this.args.settings;
    const { key, hostname } = wanted;
    const found = this.ownership.tunnelFor(wanted);
    const live = found && (await this.checkSecret(key, { ...found, name: hostname }));
    if (!maker) return undefined;
    await this.keepSecret(key, wanted.known.tunnel);
    const secret = this.secretOf(key);
    if (!found) {
      const id = await createTunnel(maker.api, accountId, hostname, secret);
      return { id, mayHaveOldConnectors: false };
    }
    const isSettled = this.refreshed.has(key) || this.hasSecret(key, found.id);
    const setsSecret = !isSettled && live !== secret;
    if (found.name !== hostname || setsSecret)
      await maker.api.editTunnel(accountId, found.id, {
        name: hostname,
        ...(setsSecret && { tunnel_secret: secret }),
      });
    const last = this.previousTunnel(key);
    if (last && hasOtherRules(last, maker.survey))
      await maker.api.putRules(accountId, found.id, rulesOf(wanted));
    return { id: found.id, mayHaveOldConnectors: !isSettled };
  }

  /** Notes whether the tunnel's token was refreshed, and returns its secret if that is known. */
  private async checkSecret(key: string, tunnel: FoundTunnel): Promise<string | undefined> {
    const { maker, ownership, args } = this;
    const { id } = tunnel;
    let live = ownership.secrets.get(id);
    // A secret is never replaced unseen.
    if (maker && !this.hasSecret(key, id))
      live ??= secretInToken(await maker.api.tunnelToken(args.settings.accountId, id));
    const isPublished = (ownership.survey?.records ?? []).some(
      (record) => targetOf(record) === id && markOfRecord(record, args) === "this-fleet",
    );
    const stored = { secret: this.lastSecret(key, id), refreshed: this.refreshedDigest(key, id) };
    if (isRefreshed(key, { ...stored, live, isPublished }, args)) this.refreshed.set(key, tunnel);
    return live;
  }

  notices(): Notice[] {
    const tunnels = [...this.refreshed.values()];
    if (tunnels.length === 0) return [];
    const names = hostList(tunnels.map(({ name }) => name).sort(), 8);
    const next = this.args.settings.tokenGeneration + 1;
    const reason = `the tunnel token of ${names} was refreshed at Cloudflare, so its connector cannot connect again`;
    const remedy = `set p2p:cloudflare.tokenGeneration to ${next}`;
    const light = tunnels.every(hasConnector) ? "yellow" : "red";
    const found = { ...notice(TUNNEL_REFRESHED, reason, light), isForOperator: true } as const;
    return [
      withAdvice(found, `: ${remedy}, and run up on all hosts`, fixThenUp(remedy, ALL_HOSTS)),
    ];
  }

  /** Keeps the tunnels' current secrets in a partial run, because the hosts outside it could not get new ones. */
  async postponeRotation(tunnels: ReadonlyMap<string, { id: string | undefined }>): Promise<void> {
    const keep = (key: string, id: string | undefined): Promise<void> =>
      this.keepSecret(key, id ?? null).catch((error: unknown) => reportProblem(messageOf(error)));
    await Promise.all([...tunnels].map(([key, { id }]) => keep(key, id)));
  }

  private async keepSecret(key: string, id: string | null): Promise<void> {
    const { api, settings, partial, previous } = this.args;
    if (!partial.isPartial || this.keepsSecret(key) || this.hasSecret(key)) return;
    if (!api || this.refreshed.has(key) || id === null || id !== previous?.tunnels[key]?.id) return;
    // A preview may use an API token that is not allowed to read secrets.
    const liveSecret = await api
      .tunnelToken(settings.accountId, id)
      .then(secretInToken, (error) => {
        if (!pulumi.runtime.isDryRun()) throw error;
      });
    if (liveSecret !== this.secretOf(key))
      partial.postpone("the tunnels get new secrets, so their former tokens are not revoked yet");
    if (liveSecret) this.keptSecrets.set(key, liveSecret);
  }

  keepsSecret(key: string): boolean {
    return this.keptSecrets.has(key);
  }

  /**
   * Returns how the tunnel's record is registered, or null if the name is not published. `up` creates or updates it
   * first.
   * @param wanted is null if everything stays unchanged
   * @param isGuarded whether Access guards the name, which is not published or changed otherwise
   */
  async record(
    key: string,
    hostname: string,
    { id, wanted }: { id: string | undefined; wanted: WantedTunnel | null },
    isGuarded: boolean,
  ): Promise<Registration | null> {
    const registration = this.ownership.recordRegistration(key, wanted?.adoption.record);
    const { maker } = this;
    if (wanted && maker && id !== undefined && isGuarded) {
      const goal = wantedRecord(hostname, id, recordComment(this.args.secret, hostname));
      try {
        return { ...registration, id: await makeRecord(maker.api, maker.survey, wanted, goal) };
      } catch (error) {
        reportProblem(messageOf(error));
      }
    } else if (wanted && isGuarded && pulumi.runtime.isDryRun()) return registration;
    this.unpublished.add(hostname);
    const previousRecordId = this.args.previous?.tunnels[key]?.record ?? null;
    return registration.isInState
      ? { ...registration, id: registration.id ?? previousRecordId }
      : null;
  }

  /** Returns whether the tunnel had the current secret after the last run, and no connector with another one. */
  hasSecret(key: string, id?: string): boolean {
    return this.lastSecret(key, id) === this.secretDigest(key);
  }

  /** Returns the digest of the last run's secret, unless `id` is another tunnel than that run's. */
  private lastSecret(key: string, id?: string): string | undefined {
    const { previous, secret } = this.args;
    const last = previous?.tunnels[key];
    if (last && id !== undefined && id !== last.id) return undefined;
    const storedSecret = this.ownership.secretInState(key);
    return last?.secret ?? (storedSecret && contentDigest(secret, storedSecret));
  }

  /** Returns the digest of a secret that the tunnel must not get again. */
  refreshedDigest(key: string, id: string): string | undefined {
    if (this.refreshed.has(key)) return this.secretDigest(key);
    const last = this.args.previous?.tunnels[key];
    return last?.id === id ? last.refreshed : undefined;
  }

  secretDigest(key: string): string {
    return contentDigest(this.args.secret, this.secretOf(key));
  }

  /** Returns the secret that the tunnel has after this run. */
  secretOf(key: string): string {
    const { secret, settings } = this.args;
    return this.keptSecrets.get(key) ?? tunnelSecret(secret, key, settings.tokenGeneration);
  }

  /** Returns what requests to the API need; undefined in a preview, and while Cloudflare cannot be used. */
  private get maker(): { api: CloudflareApi; survey: CloudflareSurvey } | undefined {
    const { api } = this.args;
    const { survey } = this.ownership;
    return api && survey && !pulumi.runtime.isDryRun() ? { api, survey } : undefined;
  }
}

/**
 * In `up`, creates tunnels and records through the API before they are registered; in a preview, reports the existing
 * ones.
 */

import * as pulumi from "@pulumi/pulumi";
import { type CloudflareApi } from "../api";
import { hasOtherRules, type PreviousTunnel, tunnelDrift } from "../drift";
import { ingressRules } from "../ingress";
import { type MadeTunnel, makeRecord, makeTunnel, wantedRecord } from "../make";
import { type Registration } from "../stateEntries";
import { recordComment, type CloudflareSurvey, type WantedTunnel } from "../survey";
import { contentDigest, secretInToken, tunnelSecret } from "../token";
import { changesAccount } from "./move";
import { messageOf, reportProblem, type TunnelOwnership } from "./ownership";
import { type TunnelsArgs } from "./types";

export class TunnelMaker {
  /** The secrets of tunnels whose rotation waits for a complete run, by key. */
  private readonly keptSecrets = new Map<string, string>();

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
    return { ...last, paths: last.paths ?? settings.paths, comment };
  }

  /**
   * Creates or updates the tunnel with its rules; undefined in a preview.
   * @throws CloudflareError
   */
  async tunnel(wanted: WantedTunnel, port: number): Promise<MadeTunnel | undefined> {
    const { maker } = this;
    if (!maker) return undefined;
    const { accountId, paths } = this.args.settings;
    const { key, hostname } = wanted;
    await this.keepSecret(key, wanted.known.tunnel);
    const made = await makeTunnel(maker.api, maker.survey, {
      accountId,
      wanted,
      secret: this.secretOf(key),
      hasSecret: this.hasSecret(key),
    });
    const last = this.previousTunnel(key);
    if (last && hasOtherRules(last, maker.survey))
      await maker.api.putRules(accountId, made.id, ingressRules(hostname, port, paths));
    return made;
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
    if (!api || id === null || id !== previous?.tunnels[key]?.id) return;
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
   * @param tunnel `wanted` is null if everything stays unchanged
   * @param isGuarded whether Access guards the name, which is not published or changed otherwise
   */
  async record(
    key: string,
    tunnel: { id: string | undefined; hostname: string; wanted: WantedTunnel | null },
    isGuarded: boolean,
  ): Promise<Registration | null> {
    const { id, hostname, wanted } = tunnel;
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
  hasSecret(key: string): boolean {
    const { previous, secret } = this.args;
    const storedSecret = this.ownership.secretInState(key);
    const last =
      previous?.tunnels[key]?.secret ?? (storedSecret && contentDigest(secret, storedSecret));
    return last === this.secretDigest(key);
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

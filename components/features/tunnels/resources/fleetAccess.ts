/**
 * Without Cloudflare Access, a tunnel is open to everybody who knows its name. This puts Access in front of all the
 * fleet's DNS names. It creates the service token before hosts are changed, and the policy and applications before
 * names are published. It also reports names that are unprotected.
 * Example: the application for the new gpu-7 cannot be created, so this run does not publish gpu-7's name.
 * Rules: components/features/tunnels/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { isGone } from "../../../../hosts/plan/action";
import { isInZone } from "../../../../hosts/plan/tunnelNames";
import { type Notice, notice } from "../../../fleet/conditions/notice";
import { announce } from "../../../fleet/resources/previewLog";
import { logError, noteOwnWork } from "../../../fleet/resources/stackRun";
import { type AccessSettings } from "../../../fleet/settings/features/tunnels";
import { nodeKey, type TunnelState } from "../../../fleet/state/tunnels";
import { type Facts } from "../../../host/facts";
import { hostList } from "../../../shared/hostList";
import { type CloudflareApi } from "../api";
import { TUNNEL_OPEN } from "../conditions";
import { accessMark } from "../marks";
import { namesElsewhere } from "../otherStacks";
import { ACCESS_TOKEN, type Secret } from "../part";
import { accessForRun, maySkipAccess } from "../partialRun";
import { type TunnelsArgs } from "../runTypes";
import { guardedNames, type CloudflareSurvey } from "../survey";
import { contentDigest } from "../token";
import { type Guards } from "./access";
import { AccessGuard } from "./accessGuard";
import { changesAccount } from "./move";
import { type TunnelOwnership } from "./ownership";
import { messageOf, reportProblem } from "./problems";

/** Provides the service token for the fleet's DNS names, and says which of them Access protects. */
export interface TunnelAccessControl {
  readonly isOn: boolean;
  readonly expiresAt: string | undefined;
  open(): Promise<void>;
  apply(
    names: readonly string[],
    nodes: readonly string[],
    seen: ReadonlyMap<string, Facts | undefined>,
  ): Promise<Guards>;
  /** Returns whether the name may be published. */
  guards(hostname: string): boolean;
  secret(): Secret | null;
  exposure(): Notice | null;
  memory(): TunnelState["access"];
}

/** Stands for the hosts of other stacks, which this one does not see. */
const ELSEWHERE = "hosts of other stacks (docs/reference/scale.md)";

export const unprotectedMessage = (names: readonly string[]): string =>
  `open to everybody who knows the name: ${names.join(", ")}`;

/** Postpones a new service token during an outage. Its creation would fail, and the engine would then change no host. */
function withoutNewToken(wanted: AccessSettings, valid: readonly number[] = []): AccessSettings {
  const last = valid.at(-1);
  if (last === undefined || valid.includes(wanted.generation)) return wanted;
  reportProblem("the service token is not replaced yet: run up again once Cloudflare answers");
  return { ...wanted, generation: last, overlap: true };
}

export class FleetAccess implements TunnelAccessControl {
  /** The names that Cloudflare's API has shown to be guarded in this run; undefined before it was asked. */
  private guarded: ReadonlySet<string> | undefined;
  private guard: AccessGuard | undefined;
  /** This run has turned off the proxy of these obsolete DNS names. */
  private readonly takenDown = new Set<string>();

  constructor(
    private readonly args: TunnelsArgs,
    private readonly ownership: TunnelOwnership,
  ) {}

  /**
   * Returns whether the name may be published. A preview expects Access to guard every name, unless the engine will
   * skip its resources.
   */
  guards(hostname: string): boolean {
    if (!this.args.settings.access) return true;
    if (!pulumi.runtime.isDryRun()) return this.guarded?.has(hostname) === true;
    const found = this.ownership.survey?.access;
    if (!found || (this.isOn && !maySkipAccess(this.args))) return true;
    return guardedNames(found).has(hostname);
  }

  get isOn(): boolean {
    return this.guard !== undefined;
  }

  /** Returns when the fleet's service token expires (ISO 8601); undefined if that is not known yet. */
  get expiresAt(): string | undefined {
    return this.guard?.expiresAt;
  }

  /** Reports drift and creates the service token. Without the API, only a token of an earlier run can be valid. */
  async open(): Promise<void> {
    const { settings, previous } = this.args;
    const { survey, objects, outage } = this.ownership;
    const memory = previous?.access ?? null;
    if (!settings.access || (outage !== undefined && memory === null)) return;
    const access = accessForRun(
      this.args,
      outage === undefined ? settings.access : withoutNewToken(settings.access, memory?.tokens),
    );
    if (!access) return;
    const { accountId, zone } = settings;
    this.guard = new AccessGuard({
      scope: this.args.scope,
      accountId,
      zone,
      objects,
      mark: accessMark(this.args),
      isOurs: (one) => this.ownership.isOurs({ access: one }),
      settings: access,
      previous: changesAccount(this.args) ? null : memory,
      found: survey?.access ?? null,
    });
    for (const line of this.guard.drift.lines) announce(`p2p:cloudflare: ${line}`);
    if (this.guard.drift.lines.length > 0) noteOwnWork();
    const { exposed } = this;
    if (exposed.length > 0 && memory !== null)
      logError(`p2p:cloudflare: ${unprotectedMessage(exposed)}`);
    await this.guard.createToken(this.args.api);
  }

  /**
   * Registers the policy and the applications, and checks which names they protect.
   * @param names lists the DNS names to protect
   * @param nodes lists the nodes that get the token
   * @param seen has the facts by host, and undefined for a host that could not be probed
   */
  async apply(
    names: readonly string[],
    nodes: readonly string[],
    seen: ReadonlyMap<string, Facts | undefined>,
  ): Promise<Guards> {
    const { guard } = this;
    const { api } = this.args;
    const { survey } = this.ownership;
    if (!guard) {
      // An unprotected name fails the run, after which the engine deletes nothing. So obsolete names are disabled now.
      if (this.exposed.length > 0) await this.takeDown(names);
      return new Map();
    }
    // The tunnel of a host that is not deployed may still have a DNS name in a previous zone.
    const inZone = names.filter((name) => isInZone(name, this.args.settings.zone));
    const planned = [...inZone, ...namesElsewhere(this.args.others)];
    const all = [...planned, ...(await this.takeDown(planned))];
    // Cloudflare would reject our application if somebody else's already covered one of its names.
    const namesToGuard = all.filter((name) => this.ownership.foreignGuard(name) === undefined);
    const others = this.args.others?.tunnels.nodes.size ? [ELSEWHERE] : [];
    const factsByTokenHolder = new Map([...nodes, ...others].map((node) => [node, seen.get(node)]));
    const apply = () =>
      guard.applyPolicy(
        namesToGuard,
        this.secret()?.digest,
        factsByTokenHolder,
        this.withOlderToken(seen),
      );
    if (pulumi.runtime.isDryRun() && maySkipAccess(this.args)) this.reportUnguarded(names);
    if (pulumi.runtime.isDryRun() || !api || !survey) return apply();
    try {
      await guard.deleteLeftovers(api, namesToGuard);
    } catch (error) {
      reportProblem(messageOf(error));
    }
    const guards = apply();
    try {
      const isRestored = await guard.restore(api);
      const guarded = await this.readGuarded(api, survey, names);
      if (isRestored) await guard.sweep(api);
      this.guarded = new Set(
        [...guarded].filter((name) => isRestored || !guard.drift.open.includes(name)),
      );
      this.reportUnguarded(names.filter((name) => namesToGuard.includes(name)));
    } catch (error) {
      reportProblem(messageOf(error));
    }
    return guards;
  }

  /** Asks the API which names are guarded now, unless the survey has shown all of them and nothing had to be restored. */
  private async readGuarded(
    api: CloudflareApi,
    { access }: CloudflareSurvey,
    names: readonly string[],
  ): Promise<ReadonlySet<string>> {
    const before = access ? guardedNames(access) : new Set<string>();
    if (names.every((name) => before.has(name)) && this.guard?.drift.lines.length === 0)
      return before;
    const { accountId } = this.args.settings;
    const [apps, policies] = await Promise.all([
      api.access(accountId, "apps"),
      api.access(accountId, "policies"),
    ]);
    return guardedNames({ apps, policies });
  }

  private reportUnguarded(names: readonly string[]): void {
    const unguarded = hostList(
      names.filter((name) => !this.guards(name)),
      5,
    );
    if (unguarded === "") return;
    if (maySkipAccess(this.args))
      this.args.partial.postpone(
        `Access is not targeted by this run, so it does not guard ${unguarded} yet, and no such name is published`,
      );
    else
      reportProblem(
        `Access does not guard ${unguarded} yet: new names are not published in this run`,
      );
  }

  /**
   * Disables obsolete DNS names by turning off Cloudflare's proxy for them. Access stops protecting them now, but the
   * engine deletes them only at the end of the run.
   * @returns the names besides `staying` that are still served, and so have to stay behind Access
   */
  private async takeDown(staying: readonly string[]): Promise<string[]> {
    const { api, previous } = this.args;
    const { survey, objects } = this.ownership;
    const isObsolete = (name: string): boolean => !staying.includes(name);
    if (!api || !survey)
      return Object.values(previous?.access?.groups ?? {})
        .flat()
        .filter(isObsolete);
    const inState = new Set(objects.ids());
    const leaving = this.ownership.servedRecords().filter(({ name }) => isObsolete(name));
    const served = await Promise.all(
      leaving.map(async ({ id, name, zoneId }) => {
        if (!inState.has(id)) return [name];
        if (pulumi.runtime.isDryRun()) return [];
        try {
          await api.editRecord(zoneId, id, { proxied: false });
          this.takenDown.add(name);
          return [];
        } catch (error) {
          reportProblem(messageOf(error));
          return [name];
        }
      }),
    );
    return served.flat();
  }

  /** Returns the DNS names that outsiders could reach at the time of the survey. */
  private get exposed(): string[] {
    const records = this.ownership.survey?.records ?? [];
    const isServed = (hostname: string): boolean =>
      records.some(({ name, proxied }) => name.toLowerCase() === hostname && proxied !== false);
    const drifted = (this.guard?.drift.open ?? []).filter(isServed);
    return [...new Set([...drifted, ...this.ownership.unguardedNames()])].sort();
  }

  /** Returns the hosts that have another service token than the current one, or may have: their tunnel has been in use. */
  private withOlderToken(seen: ReadonlyMap<string, Facts | undefined>): string[] {
    const { plan, others } = this.args;
    const { survey, owners } = this.ownership;
    const keys = new Map(
      Object.entries(this.ownership.remembered()).map(([key, { id }]) => [id, key]),
    );
    const used = new Set(
      (survey?.tunnels ?? [])
        .filter(({ status }) => status !== "inactive")
        .map(({ id }) => keys.get(id) ?? owners.unstored.get(id)?.key),
    );
    const current = this.secret()?.digest;
    const hasOlder = (node: string, facts = seen.get(node)): boolean =>
      facts
        ? (facts.secrets[ACCESS_TOKEN]?.digest ?? current) !== current
        : used.has(nodeKey(node));
    return [...(others?.plan ?? plan).hosts.values()].flatMap((host) =>
      !isGone(host) && hasOlder(host.name) ? host.name : [],
    );
  }

  /** Returns the content of the hosts' token file; null if the token is not known yet. */
  secret(): Secret | null {
    const content = this.guard?.content() ?? null;
    return content === null ? null : { content, digest: contentDigest(this.args.secret, content) };
  }

  exposure(): Notice | null {
    const { exposed } = this;
    if (exposed.length === 0) return null;
    const isClosed = exposed.every((name) => this.takenDown.has(name) || this.guarded?.has(name));
    if (isClosed)
      return {
        ...notice(TUNNEL_OPEN, `open to everybody until this run: ${exposed.join(", ")}`, "yellow"),
        step: null,
      };
    // The team has had these names open on purpose, and is turning Access on.
    const isExpected = !this.args.previous?.access && (pulumi.runtime.isDryRun() || !this.isOn);
    return notice(TUNNEL_OPEN, unprotectedMessage(exposed), isExpected ? "yellow" : "red");
  }

  /** Returns the state for the next run. */
  memory(): TunnelState["access"] {
    return this.guard?.memory() ?? null;
  }
}

/** Decides which tunnels exist, and which of them may be registered: those without another owner. */

import * as pulumi from "@pulumi/pulumi";
import { adoptionOf } from "../../fleet/settings/features/tunnels";
import { adoptableRecord, checkAdoptableTunnel } from "../make";
import { ENTRY_KEY, nodeKey, nodeOfKey } from "../../fleet/state/tunnels";
import {
  KnownObjects,
  type Registration,
  type ResourceKey,
  type StateEntries,
  type StateEntry,
  zonesOf,
} from "../stateEntries";
import {
  nameInOtherFleet,
  existing,
  foreignApplication,
  foreignRecord,
  guardedNames,
  provesOwnership,
  recordComment,
  type CloudflareSurvey,
  surveyAccount,
  type WantedTunnel,
} from "../survey";
import { describeObstacle } from "../http";
import { whyTaken } from "../takenNames";
import { ownerMark } from "../token";
import { zoneCaveat, zoneObstacle } from "../zone";
import { warn } from "../../fleet/plan/resources/previewLog";
import { type TunnelsArgs } from "./types";
import { failRun } from "../../fleet/resources/stackRun";

export class TunnelOwnership {
  /** undefined if the account could not be read. */
  survey: CloudflareSurvey | undefined;
  /** Why Cloudflare cannot be used now; undefined if it can. */
  outage: string | undefined;
  objects: KnownObjects;

  constructor(
    private readonly args: TunnelsArgs,
    private readonly entries: StateEntries,
  ) {
    this.objects = new KnownObjects(entries.known, existing(undefined));
  }

  /** Returns the entries whose object an earlier run found deleted. */
  get forgotten(): readonly StateEntry[] {
    return this.entries.forgotten;
  }

  wanted(): WantedTunnel[] {
    const { settings, tunnels } = this.args;
    const goal = (
      key: string,
      hostname: string,
      adoption: WantedTunnel["adoption"],
    ): WantedTunnel => {
      const { record } = this.args.previous?.tunnels[key] ?? {};
      return {
        key,
        hostname,
        adoption,
        known: {
          tunnel: this.tunnelRegistration(key, adoption.tunnel).id,
          record: this.recordRegistration(key, adoption.record).id ?? record ?? null,
        },
      };
    };
    return [
      ...[...tunnels.nodes.values()].map(({ node, hostname }) =>
        goal(nodeKey(node), hostname, adoptionOf(settings, node)),
      ),
      ...(tunnels.entry ? [goal(ENTRY_KEY, tunnels.entry.hostname, settings.adoptEntry)] : []),
    ];
  }

  /** Returns how the tunnel is registered; its ID comes from the state, or from the last finished run. */
  tunnelRegistration(key: string, adopted: string | null = null): Registration {
    const registration = this.registration("tunnel", key, adopted);
    const { id = null } = this.args.previous?.tunnels[key] ?? {};
    return registration.isInState ? { ...registration, id: registration.id ?? id } : registration;
  }

  recordRegistration(key: string, adopted: string | null = null): Registration {
    return this.registration("record", key, adopted);
  }

  /** Returns the secret with which the engine created the tunnel; undefined for an imported one. */
  secretInState(key: string): string | undefined {
    const secret = this.objects.output(resourceKey("tunnel", key), "tunnelSecret");
    return typeof secret === "string" ? secret : undefined;
  }

  private registration(
    kind: "tunnel" | "record",
    key: string,
    adopted: string | null,
  ): Registration {
    return this.objects.registration(resourceKey(kind, key), adopted);
  }

  /** Reads the account. */
  async inspect(): Promise<void> {
    this.outage = await this.surveyOrOutage();
    this.objects = new KnownObjects(this.entries.known, existing(this.survey));
  }

  /** Returns the suffix that identifies our Access objects. */
  get accessMark(): string {
    const { settings, secret } = this.args;
    return ownerMark(secret, `access ${settings.zone}`);
  }

  /** Returns the name of another owner's Access application for a name that ours has to protect. */
  foreignGuard(hostname: string): string | undefined {
    if (!this.args.settings.access || !this.survey) return undefined;
    const { accessMark, objects } = this;
    // One that is in the state is ours, even if it was renamed.
    return foreignApplication(
      this.survey,
      hostname,
      ({ id, name }) => name.endsWith(` ${accessMark}`) || objects.has("application", id),
    )?.name;
  }

  /** Returns the names of this stack's tunnels that lead to a node now. */
  publishedNames(): string[] {
    const { secret, previous, others } = this.args;
    const known = Object.values(previous?.tunnels ?? {}).map(({ record }) => record);
    const elsewhere = [...(others?.tunnels.nodes.values() ?? [])].map(({ hostname }) => hostname);
    return (this.survey?.records ?? [])
      .map((record) => ({ ...record, name: record.name.toLowerCase() }))
      .filter(
        ({ id, name, comment }) => known.includes(id) || comment === recordComment(secret, name),
      )
      .filter(({ name, proxied }) => proxied !== false && !elsewhere.includes(name))
      .map(({ name }) => name);
  }

  /** Returns the published names that no Access application guarded when the run began. */
  unguardedNames(): string[] {
    const access = this.survey?.access;
    if (!this.args.settings.access || !access) return [];
    const guarded = guardedNames(access);
    return this.publishedNames().filter((name) => !guarded.has(name) && !this.foreignGuard(name));
  }

  private async surveyOrOutage(): Promise<string | undefined> {
    const { api, settings, previous, isRemoval } = this.args;
    if (!api) return "there is no API token for Cloudflare: set cloudflare:apiToken (a secret)";
    const { accountId, zone, zoneId } = settings;
    try {
      this.survey = await surveyAccount(api, {
        accountId,
        zone,
        zoneId,
        zonesInState: zonesOf(this.entries.known),
        rulesOf: Object.values(previous?.tunnels ?? {}).map(({ id }) => id),
        withAccess: settings.access !== null || (previous?.access ?? null) !== null,
      });
      if (isRemoval) return undefined;
      const caveat = zoneCaveat(this.survey.zone);
      if (caveat) warn(`p2p:cloudflare: ${describeObstacle(caveat)}`);
      const obstacle = zoneObstacle(this.survey.zone, settings);
      return obstacle && describeObstacle(obstacle);
    } catch (error) {
      return messageOf(error);
    }
  }

  /** Returns why the tunnel is not registered or, if it is in the state, registered unchanged. */
  async whyNot(wanted: WantedTunnel): Promise<string | undefined> {
    const { api, plan, settings, secret } = this.args;
    const { survey, outage } = this;
    if (outage !== undefined) return outage;
    if (!survey || !api) return "it could not be checked";
    const { key, hostname, adoption, known } = wanted;
    const { accountId, tokenGeneration: generation } = settings;
    try {
      const namesake = survey.tunnels.find(
        ({ id, name }) => name === hostname && ![known.tunnel, adoption.tunnel].includes(id),
      );
      const isOurs =
        namesake && (await provesOwnership(api, accountId, namesake, { secret, key, generation }));
      const holders = {
        record: foreignRecord(wanted, survey, secret),
        tunnel: isOurs ? undefined : namesake,
        application: this.foreignGuard(hostname),
        isAddress: isHostAddress(this.args, hostname),
      };
      const why = whyTaken(wanted, holders, survey);
      if (why !== undefined) return why;
      const otherName = plan.fleetId && nameInOtherFleet(adoption.tunnel, survey, secret);
      if (otherName)
        return `the tunnel to adopt serves ${otherName} of another fleet, and is left alone: remove it from p2p:cloudflare.adopt or adoptEntry`;
      if (adoption.tunnel !== null)
        await checkAdoptableTunnel(api, accountId, survey, adoption.tunnel);
      if (adoption.record !== null) adoptableRecord(survey, adoption.record, hostname);
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }
}

function isHostAddress({ plan }: TunnelsArgs, hostname: string): boolean {
  return [...plan.hosts.values()]
    .flatMap((host) => [
      host.connection?.host,
      host.action === "deploy" ? host.addresses.direct : null,
    ])
    .some((address) => address?.toLowerCase() === hostname);
}

function resourceKey(kind: "tunnel" | "record", key: string): ResourceKey {
  const node = nodeOfKey(key);
  const parent = `p2p:components:${node === undefined ? "EntryTunnel" : "NodeTunnel"}`;
  return { kind, parent, base: `${node ?? "entry"}-${kind}` };
}

/** Reports an error, which also keeps the engine from deleting what could not be checked; in a preview a warning. */
export function reportProblem(problem: string): void {
  const text = `p2p:cloudflare: ${problem}`;
  if (pulumi.runtime.isDryRun()) {
    void pulumi.log.warn(text);
    return;
  }
  void pulumi.log.error(text);
  failRun();
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

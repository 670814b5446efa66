/**
 * Before a run registers a tunnel, this reads the Cloudflare account, finds the owner of each object, and says which
 * names the run may use.
 * Example: the team has its own record for gpu-1's name. `whyNot` returns that conflict, so gpu-1 gets no tunnel, and
 * the other hosts get theirs.
 * Rules: components/features/tailnet/ownership/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { DEFAULT_PORT } from "../../../../hosts/checkedInventory";
import { ALLOW_CUT_OFF, isSet } from "../../../fleet/common/overrides";
import { warn } from "../../../fleet/resources/previewLog";
import { adoptionOf } from "../../../fleet/settings/features/tunnels";
import { nodeOfKey, type RememberedTunnel, type TunnelState } from "../../../fleet/state/tunnels";
import { type FoundRecord, type FoundTunnel } from "../api";
import { gatherEvidence } from "../evidence";
import { describeObstacle } from "../http";
import { adoptableRecord, checkAdoptableTunnel } from "../make";
import { keysByName, markOfRecord } from "../marks";
import { namesElsewhere } from "../otherStacks";
import { type CloudflareObject, decideOwners, type Owners, targetOf } from "../owner";
import { tunnelsToCheck } from "../refreshed";
import { type TunnelsArgs } from "../runTypes";
import { wantedSpecs } from "../spec";
import {
  componentOf,
  KnownObjects,
  type Registration,
  type ResourceKey,
  type StateEntries,
  type StateEntry,
  zonesOf,
} from "../stateEntries";
import {
  existing,
  foreignApplication,
  guardedNames,
  namesOf,
  type CloudflareSurvey,
  surveyAccount,
  type WantedTunnel,
} from "../survey";
import { type Holders, whyTaken } from "../takenNames";
import { zoneCaveat, zoneObstacle } from "../zone";
import { messageOf } from "./problems";

export class TunnelOwnership {
  /** undefined if the account could not be read. */
  survey: CloudflareSurvey | undefined;
  /** Why Cloudflare cannot be used now; undefined if it can. */
  outage: string | undefined;
  objects: KnownObjects;
  owners: Owners = { ownerOf: () => "unknown", unstored: new Map(), disputed: [] };
  /** The secrets that the API has shown, by tunnel ID. */
  secrets: ReadonlyMap<string, string> = new Map();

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
    const { settings, tunnels, previous } = this.args;
    return [...wantedSpecs(tunnels, settings)].map(([key, spec]) => {
      const node = nodeOfKey(key);
      const adoption = node === undefined ? settings.adoptEntry : adoptionOf(settings, node);
      const tunnel = this.tunnelRegistration(key, adoption.tunnel).id;
      const lastRecord = previous?.tunnels[key]?.record ?? null;
      const record = this.recordRegistration(key, adoption.record).id ?? lastRecord;
      return { ...spec, key, adoption, known: { tunnel, record } };
    });
  }

  /** Returns how the tunnel is registered; its ID comes from the state, or from the last finished run. */
  tunnelRegistration(key: string, adopted: string | null = null): Registration {
    const registration = this.objects.registration(resourceKey("tunnel", key), adopted);
    const { id = null } = this.args.previous?.tunnels[key] ?? {};
    return registration.isInState ? { ...registration, id: registration.id ?? id } : registration;
  }

  recordRegistration(key: string, adopted: string | null = null): Registration {
    return this.objects.registration(resourceKey("record", key), adopted);
  }

  /** Returns the secret with which the engine created the tunnel; undefined for an imported one. */
  secretInState(key: string): string | undefined {
    const secret = this.objects.output(resourceKey("tunnel", key), "tunnelSecret");
    return typeof secret === "string" ? secret : undefined;
  }

  /** Reads the account, and decides who owns each of its objects. */
  async inspect(): Promise<void> {
    this.outage = await this.surveyOrOutage();
    this.objects = new KnownObjects(this.entries.known, existing(this.survey));
    const { api, settings, secret, plan, previous, others, askHosts } = this.args;
    const { survey } = this;
    if (!api || !survey) return;
    const stored = storedIds(this.objects, previous);
    const known = {
      settings,
      secret,
      survey,
      stored,
      plan: others?.plan ?? plan,
      isShard: others?.accessToken !== undefined,
      isClaimed: isSet(ALLOW_CUT_OFF),
    };
    const evidence = await gatherEvidence(api, known, this.tunnelsToRead(survey, stored), askHosts);
    this.secrets = evidence.secrets;
    this.owners = decideOwners(evidence);
  }

  /** Returns the tunnels whose secret matters to this stack. Those of other fleets and shards would cost many requests. */
  private tunnelsToRead(
    { tunnels, records }: CloudflareSurvey,
    stored: ReadonlySet<string>,
  ): FoundTunnel[] {
    const { args } = this;
    const wanted = new Set(this.wanted().map(({ hostname }) => hostname));
    const marked = records.filter((one) => markOfRecord(one, args) === "this-fleet");
    const names = new Set([...keysByName(args).keys(), ...marked.map(({ name }) => name)]);
    for (const name of namesElsewhere(args.others)) names.delete(name);
    return [
      ...tunnels.filter(({ id, name }) => !stored.has(id) && names.has(name)),
      ...tunnelsToCheck(
        tunnels.filter(({ id, name }) => stored.has(id) && wanted.has(name)),
        tunnels.length,
      ),
    ];
  }

  isOurs(object: CloudflareObject): boolean {
    return this.owners.ownerOf(object) === "ours";
  }

  /**
   * Returns the last run's tunnels by key, and those that only the engine's state has. The outputs lack what a killed
   * run has made, and what a failed one did not get to delete.
   */
  remembered(): Record<string, RememberedTunnel> {
    const [{ port = DEFAULT_PORT } = {}] = this.args.tunnels.nodes.values();
    const last = { ...this.args.previous?.tunnels };
    for (const key of this.objects.tunnelKeys().filter((one) => !last[one])) {
      const { id } = this.tunnelRegistration(key);
      const hostname = this.objects.output(resourceKey("tunnel", key), "name");
      if (id !== null && typeof hostname === "string")
        last[key] = { id, hostname, port, record: this.recordRegistration(key).id };
    }
    return last;
  }

  /** Returns the name of another owner's Access application for a name that ours has to protect. */
  foreignGuard(hostname: string): string | undefined {
    if (!this.args.settings.access || !this.survey) return undefined;
    return foreignApplication(this.survey, hostname, (access) => this.isOurs({ access }))?.name;
  }

  /**
   * Returns the served records that Access has to guard, whether or not a host needs them: ours, and those of any
   * stack that our applications guard now.
   */
  servedRecords(): (FoundRecord & { readonly zoneId: string })[] {
    if (!this.survey) return [];
    const { zoneId, records, former, access } = this.survey;
    const apps = (access?.apps ?? []).filter((one) => this.isOurs({ access: one }));
    const guarded = new Set(apps.flatMap(namesOf));
    return [...records.map((one) => ({ ...one, zoneId })), ...former.records]
      .map((record) => ({ ...record, name: record.name.toLowerCase() }))
      .filter((record) => {
        if (record.proxied === false) return false;
        if (guarded.has(record.name)) return this.owners.ownerOf({ record }) !== "team";
        return record.zoneId === zoneId && this.isOurs({ record });
      });
  }

  /** Returns the published names that no Access application guarded when the run began. */
  unguardedNames(): string[] {
    const access = this.survey?.access;
    if (!this.args.settings.access || !access) return [];
    const guarded = guardedNames(access);
    const elsewhere = new Set(namesElsewhere(this.args.others));
    return this.servedRecords()
      .map(({ name }) => name)
      .filter((name) => !elsewhere.has(name) && !guarded.has(name) && !this.foreignGuard(name));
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
    const { api, plan, settings } = this.args;
    const { survey, outage } = this;
    if (outage !== undefined) return outage;
    if (!survey || !api) return "it could not be checked";
    const { hostname, adoption } = wanted;
    const { accountId } = settings;
    try {
      const why = whyTaken(wanted, this.holders(wanted, survey), survey);
      if (why !== undefined) return why;
      const other = survey.records.find(
        (record) =>
          targetOf(record) === adoption.tunnel &&
          markOfRecord(record, this.args) === "other-fleet" &&
          !this.isOurs({ record }),
      );
      if (plan.fleetId && other)
        return `the tunnel to adopt serves ${other.name} of another fleet, and is left alone: remove it from p2p:cloudflare.adopt or adoptEntry`;
      if (adoption.tunnel !== null)
        await checkAdoptableTunnel(api, accountId, survey, adoption.tunnel);
      if (adoption.record !== null) adoptableRecord(survey, adoption.record, hostname);
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }

  /** Returns the existing tunnel that a run uses, once `whyNot` has found no obstacle. */
  tunnelFor({ hostname, adoption, known }: WantedTunnel): FoundTunnel | undefined {
    const tunnels = this.survey?.tunnels ?? [];
    return (
      tunnels.find(({ id }) => id === (adoption.tunnel ?? known.tunnel)) ??
      tunnels.find(({ name }) => name === hostname)
    );
  }

  /** Returns the objects that have a tunnel's name, and that the run may not use for it. */
  private holders(
    { key, hostname, adoption, known }: WantedTunnel,
    survey: CloudflareSurvey,
  ): Holders {
    const usable = [known.tunnel, adoption.tunnel, this.args.previous?.tunnels[key]?.id];
    const mayUse = (tunnel: FoundTunnel): boolean => {
      const unstored = this.owners.unstored.get(tunnel.id);
      if (unstored) return unstored.key === key && this.isOurs({ tunnel });
      // A preview's API token may not be allowed to read secrets, so only `up` can tell.
      return pulumi.runtime.isDryRun() && this.owners.ownerOf({ tunnel }) === "unknown";
    };
    const tunnel = survey.tunnels.find(
      (one) => one.name === hostname && !usable.includes(one.id) && !mayUse(one),
    );
    return {
      tunnel,
      isUnproven: tunnel && this.owners.ownerOf({ tunnel }) === "unknown",
      record: survey.records.find(
        (record) =>
          record.name.toLowerCase() === hostname &&
          ["A", "AAAA", "CNAME", "NS"].includes(record.type) &&
          record.id !== adoption.record &&
          !this.isOurs({ record }),
      ),
      application: this.foreignGuard(hostname),
      isAddress: isHostAddress(this.args, hostname),
    };
  }
}

/** Returns the IDs in the engine's state and in the last run's outputs. */
export function storedIds(objects: KnownObjects, previous: TunnelState | null): Set<string> {
  const tunnels = Object.values(previous?.tunnels ?? {});
  return new Set([
    ...objects.ids(),
    ...tunnels.flatMap(({ id, record }) => (record === null ? id : [id, record])),
    ...(previous?.access?.inherited ?? []),
  ]);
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
  const { type, name } = componentOf(key);
  return { kind, parent: type, base: `${name}-${kind}` };
}

/**
 * Manages the fleet's tunnels during one run, in an order that leaves no name unguarded and cuts no running host off.
 * `open` registers them, `publish` adds Access and the DNS names once the hosts have been probed, and `close` cleans up
 * after the rollout.
 * Example: gpu-7 is new, and gpu-1 is retired. gpu-7's name is published only once Access guards it, and gpu-1's tunnel
 * is deleted only after the rollout, which stops its connector.
 * Rules: components/features/tunnels/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { type Notice } from "../../../fleet/conditions/notice";
import { leaveOut } from "../../../fleet/resources/previewLog";
import {
  ENTRY_KEY,
  nodeKey,
  nodeOfKey,
  type RememberedTunnel,
  type TunnelState,
} from "../../../fleet/state/tunnels";
import { type Facts } from "../../../host/facts";
import { type HostPart } from "../../../host/spec";
import { urlsOf } from "../otherStacks";
import { type Secret, TUNNEL_TOKEN, tunnelPart } from "../part";
import { type FleetTunnels, type TunnelsArgs } from "../runTypes";
import { allAccept, readAccess } from "../survey";
import { disconnect, releaseObsolete } from "./cleanup";
import { deleteWithNames } from "./connections";
import { refuseCopy } from "./copy";
import { stateEntries } from "./engineState";
import { type TunnelAccessControl } from "./fleetAccess";
import { closeLeftovers } from "./leftovers";
import { missingUrls } from "./missingNames";
import { checkMove } from "./move";
import { TunnelOwnership } from "./ownership";
import { reportProblem } from "./problems";
import { TunnelRegistry } from "./registry";
import { accessControl } from "./sharedAccess";

/** Registers the tunnels, and resolves once every tunnel's ID is known or has failed. */
export async function openTunnels(args: TunnelsArgs): Promise<FleetTunnels> {
  const tunnels = new Tunnels(args, new TunnelOwnership(args, await stateEntries(args.scope)));
  await tunnels.open();
  return tunnels;
}

class Tunnels implements FleetTunnels {
  private revoked: RememberedTunnel[] = [];
  /** Is set if the run holds all hosts, as for an unsafe change of voters, or has to defer the fleet's uninstall. */
  private keeps: ((node: string) => boolean) | undefined;
  private leftovers: Notice[] = [];
  readonly access: TunnelAccessControl;
  private readonly registry: TunnelRegistry;

  constructor(
    private readonly args: TunnelsArgs,
    private readonly ownership: TunnelOwnership,
  ) {
    this.registry = new TunnelRegistry(args, ownership);
    this.access = accessControl(args, ownership);
  }

  async open(): Promise<void> {
    const { ownership } = this;
    await ownership.inspect();
    checkMove(this.args, ownership);
    refuseCopy(ownership.owners);
    if (ownership.outage !== undefined) {
      reportProblem(ownership.outage);
      leaveOut("tunnels, DNS names and Access", ownership.outage);
    }
    await this.registry.registerAll();
    // Access stays for as long as a name is served that this run will not delete.
    const isServing = ownership
      .servedRecords()
      .some(({ id }) => !ownership.objects.has("record", id));
    if (this.registry.registered.size > 0 || (isServing && this.args.previous?.access))
      await this.access.open();
  }

  /** Returns the host's connectors and their secrets. Without a tunnel, it still needs the token for the others' names. */
  part(host: DeployHostPlan): HostPart | undefined {
    const { settings, mirror, tunnels, plan } = this.args;
    if (!plan.hosts.has(host.name)) return undefined;
    const key = nodeKey(host.name);
    const isRefused = this.registry.refused.has(key);
    const token = isRefused ? undefined : this.registry.tokenOf(key);
    // A voter whose own tunnel is refused, as when the team has a record with its name, still serves the entry.
    // Otherwise conflicts about the voters' own names would take the shared name down too.
    const servesEntry =
      (token !== undefined || isRefused) && tunnels.entry?.nodes.includes(host.name);
    // In `up`, a value that is still unknown was lost; it must not be written as an empty one.
    const unlessLost = (secret: Secret | null | undefined) =>
      secret === null && !pulumi.runtime.isDryRun() ? undefined : secret;
    return tunnelPart({
      ...settings.cloudflared,
      mirror,
      protocol: settings.protocol,
      user: host.connection.user,
      container: host.container,
      token,
      entryToken: servesEntry ? unlessLost(this.registry.tokenOf(ENTRY_KEY)) : undefined,
      accessToken: this.access.isOn ? unlessLost(this.access.secret()) : undefined,
    });
  }

  whyWaiting(node: string): string | undefined {
    const refused = this.registry.refused.get(nodeKey(node));
    return refused === undefined ? undefined : `tunnel: ${refused}`;
  }

  /** Registers access control, then the names. */
  async publish(
    seen: ReadonlyMap<string, Facts | undefined>,
    keeps?: (node: string) => boolean,
  ): Promise<void> {
    const { registered, maker } = this.registry;
    this.keeps = keeps;
    if (keeps) {
      const remembered = Object.entries(this.ownership.remembered());
      this.registry.keep(
        remembered.filter(([key]) => key === ENTRY_KEY || keeps(nodeOfKey(key) ?? "")),
      );
      if (this.args.isRemoval && registered.size > 0 && !this.access.isOn) await this.access.open();
    }
    const deployed = [...this.args.plan.hosts.values()].filter(({ action }) => action === "deploy");
    const withTunnel = [...registered.keys()].flatMap((key) => nodeOfKey(key) ?? []);
    const nodes = [...withTunnel, ...deployed.map(({ name }) => name)];
    const names = [...registered.values()].map(({ spec }) => spec.hostname);
    const guards = await this.access.apply(names, nodes, seen);
    await Promise.all(
      [...registered].map(async ([key, entry]) => {
        const { hostname } = entry.spec;
        const registration = await maker.record(key, hostname, entry, this.access.guards(hostname));
        const digest = seen.get(nodeOfKey(key) ?? "")?.secrets[TUNNEL_TOKEN]?.digest;
        // The host already has the current token, so its connector need not be disconnected.
        if (entry.mayBeTakenOver && digest && digest === this.registry.tokenOf(key)?.digest)
          entry.mayHaveOldConnectors = false;
        entry.record = registration?.id ?? null;
        const guard = this.access.guards(hostname) ? guards.get(hostname) : null;
        entry.tunnel.publish(guard, registration);
      }),
    );
  }

  /**
   * Lets go of the tunnels that no host needs any more.
   * @param mayRun says whether a node's connector may still run. Its tunnel then stays, because Cloudflare refuses to
   * delete a connected one, which would fail the run.
   * @param isRevoked says whether a node loses its access now. It may be compromised, and never stop its connector, so
   * its tunnel is disconnected and deleted anyway.
   */
  async close(
    mayRun: (node: string) => boolean,
    isRevoked: (node: string) => boolean = () => false,
  ): Promise<void> {
    const obsolete = await releaseObsolete(this.registry, mayRun);
    this.revoked = obsolete
      .filter(([key]) => key !== ENTRY_KEY && isRevoked(nodeOfKey(key) ?? ""))
      .map(([, tunnel]) => tunnel);
    const isKept = (node: string): boolean => this.keeps?.(node) === true || mayRun(node);
    this.leftovers = await closeLeftovers(this.args, this.ownership, isKept);
    await disconnect(this.registry, obsolete, isRevoked);
  }

  async deleteClosed(): Promise<void> {
    const { api, settings } = this.args;
    if (api && this.registry.zoneId && !pulumi.runtime.isDryRun())
      await deleteWithNames(api, settings.accountId, this.registry.zoneId, this.revoked);
  }

  /** Returns the URLs of the entry and of all nodes whose tunnel exists or will be created. */
  urls(): { readonly nodes: Readonly<Record<string, string>>; readonly entry: string | null } {
    const { tunnels, others } = this.args;
    return urlsOf(tunnels, others, (key) => this.registry.registered.has(key));
  }

  missingUrls(): string[] {
    const published = [...this.registry.registered.values()].flatMap(({ wanted }) =>
      wanted && !this.registry.maker.unpublished.has(wanted.hostname) ? wanted.hostname : [],
    );
    return missingUrls(this.args, this.ownership, published);
  }

  isUnchecked(node: string): boolean {
    return this.registry.unchecked.has(nodeKey(node));
  }

  async acceptsToken(): Promise<boolean> {
    const { api, settings } = this.args;
    if (!settings.access) return true;
    const found =
      api && this.ownership.survey && (await readAccess(api, settings.accountId).catch(() => null));
    if (!found) return false;
    const apps = found.apps.filter((access) => this.ownership.isOurs({ access }));
    return allAccept({ ...found, apps }, this.access.secret()?.content);
  }

  notices(): Notice[] {
    const { outage } = this.ownership;
    const reason = `Cloudflare cannot be read: ${outage}`;
    const unread: Notice[] =
      this.args.isRemoval && outage ? [{ light: "green", reason, leftover: "failed" }] : [];
    const { maker } = this.registry;
    return [this.access.exposure() ?? [], maker.notices(), this.leftovers, unread].flat();
  }

  memory(): TunnelState | null {
    const { zoneId } = this.registry;
    if (zoneId === undefined) return this.args.previous;
    const { accountId } = this.args.settings;
    return { accountId, zoneId, tunnels: this.registry.memory(), access: this.access.memory() };
  }
}

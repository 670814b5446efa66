/**
 * Registers a run's tunnels with the engine, and keeps track of those that it has registered or refused. The engine
 * deletes what a run does not register, so a tunnel with a problem has to be registered too.
 * Example: Cloudflare's API is down. gpu-1's existing tunnel is registered, and the new gpu-7's is refused.
 * Rules: components/features/tunnels/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { announce, warn } from "../../../fleet/resources/previewLog";
import { noteOwnWork } from "../../../fleet/resources/stackRun";
import {
  ENTRY_KEY,
  nodeOfKey,
  type RememberedTunnel,
  type TunnelState,
} from "../../../fleet/state/tunnels";
import { hostList } from "../../../shared/hostList";
import { idleTunnels, type KeyedTunnel } from "../kept";
import { type MadeTunnel } from "../make";
import { type Secret } from "../part";
import { maySkipTunnel, postponedTunnels } from "../partialRun";
import { type TunnelsArgs } from "../runTypes";
import { specOf, type TunnelSpec } from "../spec";
import { recordComment, type WantedTunnel } from "../survey";
import { contentDigest, tunnelSecret, tunnelToken } from "../token";
import { refusePlan, warnOfLimits } from "./limits";
import { type TunnelOwnership } from "./ownership";
import { messageOf, reportProblem } from "./problems";
import { Tunnel, type TunnelArgs } from "./tunnel";
import { TunnelMaker } from "./tunnelMaker";

interface Registered {
  readonly tunnel: Tunnel;
  /** The tunnel's ID; undefined in the preview of a new one. */
  readonly id: string | undefined;
  readonly spec: TunnelSpec;
  /** null if the tunnel stays unchanged. */
  readonly wanted: WantedTunnel | null;
  /** Whether connectors with an older secret may be connected. */
  mayHaveOldConnectors: boolean;
  /** This is true if the tunnel may come from another stack, with its connector still running. */
  readonly mayBeTakenOver?: boolean;
  /** The DNS record's ID; set once it is published. */
  record: string | null;
}

export class TunnelRegistry {
  readonly registered = new Map<string, Registered>();
  /** Why a tunnel is not registered, by key. */
  readonly refused = new Map<string, string>();
  /** The keys of the tunnels that are not registered because of a failure or `--target`. */
  readonly unchecked = new Set<string>();
  readonly maker: TunnelMaker;

  constructor(
    readonly args: TunnelsArgs,
    readonly ownership: TunnelOwnership,
  ) {
    this.maker = new TunnelMaker(args, ownership);
  }

  get zoneId(): string | undefined {
    const { settings, previous } = this.args;
    return this.ownership.survey?.zoneId ?? settings.zoneId ?? previous?.zoneId;
  }

  async registerAll(): Promise<void> {
    const { ownership } = this;
    this.keepPostponed();
    const wanted = ownership
      .wanted()
      .filter(({ key }) => !this.registered.has(key) && !this.isUntargeted(key));
    if (wanted.some(({ known }) => known.tunnel === null)) refusePlan();
    warnOfLimits(this.args, wanted, ownership.survey);
    const drift = this.maker.drift();
    for (const line of drift) announce(`p2p:cloudflare: ${line}`);
    if (drift.length > 0) noteOwnWork();
    // Creates one new tunnel first, so that an error that affects all of them is reported once.
    const firstNew = wanted.find(({ known }) => known.tunnel === null);
    if (firstNew) await this.register(firstNew, true);
    this.keep(idleTunnels(this.args, ownership.remembered()));
    await Promise.all(wanted.filter((one) => one !== firstNew).map((one) => this.register(one)));
    await this.maker.postponeRotation(this.registered);
  }

  private keepPostponed(): void {
    const idle = new Map(idleTunnels(this.args, this.ownership.remembered()));
    const postponed = postponedTunnels(this.args).filter(
      ([key]) => !idle.has(key) && this.ownership.tunnelRegistration(key).isInState,
    );
    this.keep(postponed);
    const names = postponed
      .filter(([key]) => !this.args.partial.spared.includes(nodeOfKey(key) ?? ""))
      .map(([, { hostname }]) => hostname);
    if (names.length > 0)
      this.args.partial.postpone(`the tunnels of ${hostList(names, 5)} are changed or deleted`);
  }

  /** Returns whether a new tunnel has to wait, because `--target` or `--exclude` leaves its resources out. */
  private isUntargeted(key: string): boolean {
    if (this.ownership.tunnelRegistration(key).isInState || !maySkipTunnel(this.args, key))
      return false;
    this.args.partial.postpone(
      "new tunnels whose resources this run does not target are created (docs/reference/runners.md#only-some-hosts)",
    );
    this.unchecked.add(key);
    return true;
  }

  /**
   * Creates or updates one tunnel and registers it, or records why that is not possible.
   * @param isFirstNew is true for the first new tunnel. If that fails, the others are not tried.
   */
  private async register(wanted: WantedTunnel, isFirstNew = false): Promise<void> {
    const { key, hostname, adoption } = wanted;
    const registration = this.ownership.tunnelRegistration(key, adoption.tunnel);
    let why = await this.ownership.whyNot(wanted);
    const isTaken = why !== undefined && why !== this.ownership.outage;
    let made: MadeTunnel | undefined;
    try {
      if (why === undefined) made = await this.maker.tunnel(wanted);
    } catch (error) {
      why = messageOf(error);
      if (isFirstNew) this.ownership.outage = why;
      reportProblem(why);
    }
    if (why !== undefined && !registration.isInState) {
      // A node's reason is in the recap, but the entry has no row there.
      if (key === ENTRY_KEY && why !== this.ownership.outage)
        warn(`p2p:cloudflare: the entry has no tunnel: ${why}`);
      this.refused.set(key, why);
      if (!isTaken) this.unchecked.add(key);
      return;
    }
    // An existing tunnel is registered despite the problem, because the engine would otherwise delete it.
    if (why !== undefined && this.ownership.outage === undefined)
      void pulumi.log.warn(`tunnel of ${hostname}: ${why}`);
    const id = made?.id ?? registration.id;
    const spec = specOf(wanted, this.args.settings);
    const state = {
      wanted: why === undefined ? wanted : null,
      mayHaveOldConnectors: made?.mayHaveOldConnectors ?? !this.maker.hasSecret(key),
      mayBeTakenOver: this.args.others !== undefined && !registration.isInState,
    };
    this.add({ key, spec, registration: { ...registration, id } }, state);
  }

  /** Registers tunnels of the last run unchanged, unless they are registered already. */
  keep(tunnels: readonly KeyedTunnel[]): Tunnel[] {
    const { settings } = this.args;
    return tunnels.flatMap(([key, last]) => {
      if (this.registered.has(key)) return [];
      const spec = { ...specOf(last, settings), paths: settings.paths };
      const registration = this.ownership.tunnelRegistration(key);
      const state = { wanted: null, mayHaveOldConnectors: !this.maker.hasSecret(key) };
      return this.add({ key, spec, registration, isKept: true }, state);
    });
  }

  private add(
    given: Pick<TunnelArgs, "key" | "spec" | "registration" | "isKept">,
    state: Pick<Registered, "wanted" | "mayHaveOldConnectors" | "mayBeTakenOver">,
  ): Tunnel {
    const { settings, secret, scope } = this.args;
    const { key, spec, registration } = given;
    const args: TunnelArgs = {
      ...given,
      accountId: settings.accountId,
      zoneId: this.zoneId ?? "",
      secret: tunnelSecret(secret, key, settings.tokenGeneration),
      comment: recordComment(secret, spec.hostname),
    };
    const tunnel = new Tunnel(args, scope);
    const id = registration.id ?? undefined;
    this.registered.set(key, { ...state, tunnel, id, spec, record: null });
    return tunnel;
  }

  /** Returns a tunnel's token. It is null while the ID is unknown, and undefined if the tunnel is not registered. */
  tokenOf(key: string): Secret | null | undefined {
    const tunnel = this.registered.get(key);
    if (!tunnel) return undefined;
    if (tunnel.id === undefined) return null;
    const content = tunnelToken(this.args.settings.accountId, tunnel.id, this.maker.secretOf(key));
    return { content, digest: contentDigest(this.args.secret, content) };
  }

  /** Returns the tunnels' state for the next run. */
  memory(): TunnelState["tunnels"] {
    const tunnels: Record<string, RememberedTunnel> = {};
    const sorted = [...this.registered].sort(([a], [b]) => (a < b ? -1 : 1));
    for (const [key, { id, record, spec, wanted, mayHaveOldConnectors }] of sorted) {
      if (id === undefined) continue;
      const secret = mayHaveOldConnectors ? {} : { secret: this.maker.secretDigest(key) };
      const paths = (!wanted && this.args.previous?.tunnels[key]?.paths) || spec.paths;
      const refreshed = this.maker.refreshedDigest(key, id);
      tunnels[key] = { id, record, ...spec, paths, ...secret, ...(refreshed && { refreshed }) };
    }
    return tunnels;
  }
}

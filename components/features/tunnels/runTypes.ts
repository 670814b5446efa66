/** Defines the arguments of a run's tunnels, and the interface through which the program uses them. */

import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type Notice } from "../../fleet/conditions/notice";
import { type Scope } from "../../fleet/run/fleetConfig";
import { type PartialRun } from "../../fleet/run/leftOut";
import { type CloudflareSettings } from "../../fleet/settings/features/tunnels";
import { type TunnelState } from "../../fleet/state/tunnels";
import { type Facts } from "../../host/facts";
import { type HostPart } from "../../host/spec";
import { type CloudflareApi } from "./api";
import { type AskHosts } from "./evidence";
import { type OtherStacks } from "./otherStacks";
import { type Secret } from "./part";
import { type TunnelPlan } from "./plan";

export interface TunnelsArgs {
  /** @default directly below the stack */
  readonly scope?: Scope;
  readonly settings: CloudflareSettings;
  readonly plan: FleetPlan;
  /** The wanted tunnels; none if everything is taken down. */
  readonly tunnels: TunnelPlan;
  /** `p2p:state` is absent, so skipped hosts lose their tunnels too. @default false */
  readonly isRemoval?: boolean;
  readonly previous: TunnelState | null;
  /** The tunnels' secrets are derived from this one. */
  readonly secret: string;
  readonly mirror: string | null;
  /** null without credentials for the API. */
  readonly api: CloudflareApi | null;
  readonly partial: PartialRun;
  /** The patterns of the hosts that this run may change. @default all */
  readonly limit?: readonly string[];
  /** @default no host answers */
  readonly askHosts?: AskHosts;
  /** @default this stack has the whole fleet */
  readonly others?: OtherStacks | undefined;
}

export interface FleetTunnels {
  /** The service token for all names; expiry in ISO 8601. */
  readonly access?: { readonly expiresAt: string | undefined; secret(): Secret | null };
  /** Returns the host's connectors and their secrets; undefined if it needs none. */
  part(host: DeployHostPlan): HostPart | undefined;
  /** Returns why a host has to wait for its tunnel; undefined if it does not. */
  whyWaiting(node: string): string | undefined;
  /**
   * Publishes the DNS names.
   * @param seen facts by host; undefined if a host could not be probed
   * @param keeps says which nodes keep their tunnels and names of the last run, although the run does not want them
   */
  publish(
    seen: ReadonlyMap<string, Facts | undefined>,
    keeps?: (node: string) => boolean,
  ): Promise<void>;
  /**
   * Cleans up what only the last run had.
   * @param mayRun whether a connector may still run there
   * @param isRevoked whether a node's tunnel is deleted even while its connector runs
   */
  close(mayRun: (node: string) => boolean, isRevoked?: (node: string) => boolean): Promise<void>;
  /** Deletes the names and tunnels of revoked nodes through the API, where the engine will not. */
  deleteClosed(): Promise<void>;
  /** Returns whether the node has no tunnel only because this run cannot check or register it. */
  isUnchecked(node: string): boolean;
  /** Asks the API whether all our applications accept the current service token. True without Access. */
  acceptsToken(): Promise<boolean>;
  /** Names what is open to everybody, refreshed or left over. */
  notices(): Notice[];
  urls(): { readonly nodes: Readonly<Record<string, string>>; readonly entry: string | null };
  /** Returns the planned URLs that lead to no tunnel. Before `publish`, this expects that it succeeds. */
  missingUrls(): string[];
  /** Returns the state for the next run; null without tunnels. */
  memory(): TunnelState | null;
}

/** Describes what one commit declares. `fleet diff` compares two of these. */

import { type Inventory } from "../../../hosts/inventory";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type PeerList } from "../../fleet/plan/roles";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { type LastInputs } from "../../fleet/state/inputs";
import { type JoinSpec } from "../../host/join";
import { type ActivatePresent, type PreparePresent, type SecretFile } from "../../host/spec";

/** Has the texts of one commit. */
export interface Sources {
  readonly stack: string;
  /** The `p2p:` settings, as Pulumi passes them to the program, but with placeholders for secrets. */
  readonly settings: ReadonlyMap<string, string>;
  /** The names of the settings that have an encrypted value. */
  readonly encrypted: readonly string[];
  /** Reads the base policy, whose entries the difference shows. @default read */
  readonly readPolicy?: (path: string) => string;
  /** The stack with the voters, if that is another one. */
  readonly votersStack?: string;
  /** Returns the text of a file that a setting names. */
  readonly read: (path: string) => string;
}

export interface DeclaredHost {
  readonly plan: DeployHostPlan;
  readonly prepare: PreparePresent;
  readonly activate: ActivatePresent;
  readonly join: JoinSpec | undefined;
  readonly secrets: readonly SecretFile[];
  /** The texts of its staged files, by digest. */
  readonly contents: ReadonlyMap<string, string>;
  /** It is undefined if nodes have no certificates. */
  readonly fingerprint: string | undefined;
}

/** A list is compared item by item, and a text of several lines line by line. */
export type Properties = Readonly<Record<string, string | readonly string[] | undefined>>;

/** Describes something at Tailscale or Cloudflare. */
export interface DeclaredObject {
  readonly properties: Properties;
  /** The host to which it belongs. It stays while that host is skipped. @default none */
  readonly host?: string;
  /** This is true for a section of the base policy. @default false */
  readonly isOfBase?: boolean;
  /** Says what becomes of it when it is no longer declared. Only a deletion cannot be undone. */
  readonly end: "deleted" | "removed" | "kept";
}

export type DeclaredObjects = Readonly<Record<string, DeclaredObject>>;

export interface Declaration {
  readonly settings: FleetSettings;
  /** The plan of the whole fleet, also if this stack has only a part of it. */
  readonly plan: FleetPlan;
  readonly hosts: ReadonlyMap<string, DeclaredHost>;
  /** Has the hosts that are off but have not left, as they were last deployed. */
  readonly paused: ReadonlyMap<string, DeclaredHost>;
  readonly inventory: Inventory;
  /** The inventory and the settings as a stack would store them. */
  readonly inputs: LastInputs;
  /** The text of the daemons' copy of the inventory, or null if they get none. */
  readonly copy: string | null;
  /** This is false in a shard that leaves the policy and the keys to the stack with the voters. */
  readonly hasVoters: boolean;
  readonly objects: DeclaredObjects;
  readonly peerList: PeerList;
  /** The outputs that a stack would have after converging to this commit. */
  readonly outputs: Readonly<Record<string, unknown>>;
}

/**
 * The program offers this function.
 * @param last is what the fleet runs before; null for a stack that was never deployed, and undefined if it is not known
 */
export type Declare = (sources: Sources, last?: Declaration | null) => Promise<Declaration>;

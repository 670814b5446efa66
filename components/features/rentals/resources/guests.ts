/**
 * Plans the admission of guests, which are machines that join by a start script and are not in the inventory. Each
 * voter gets a certificate with which it issues theirs.
 */

import { keySourceOf } from "../../../fleet/membership/certificates";
import { type RunStart } from "../../../fleet/run/hooks";
import { type GuestsOutput } from "../../../fleet/state/guests";
import { sha256 } from "../../../host/digest";
import { type Authority, type Issued, nodeCertificate } from "../../identity/certificates";
import { openAuthorities } from "../../identity/resources/authorities";
import { keptIssuers, retiredNumbers } from "../guestList";
import { guestIssuer, joinCertificate } from "../joinCertificates";
import { joinClients } from "../joinClient";
import { joinSecretOf } from "../startKey";

/** What the voters that serve new machines get. */
export interface Joining {
  readonly secret: string;
  readonly server: Issued;
  /** Each voter's certificate for signing guests' certificates. */
  readonly issuers: ReadonlyMap<string, Issued>;
  /** The result of `joinClients`. */
  readonly clients: readonly string[];
}

export interface GuestPlan {
  /** undefined if the stack has never admitted guests. */
  readonly guests?: GuestsOutput;
  /** undefined without `p2p:selfProvisioning`. */
  readonly joining?: Joining;
}

export async function planGuests(start: RunStart): Promise<GuestPlan> {
  const { config, plan, previous } = start;
  const { selfProvisioning: settings } = config;
  const trust = await openAuthorities(start);
  if (settings === null || trust === undefined || config.state === "absent") {
    const last = previous.guests;
    if (last === undefined) return {};
    // The retired guests are still recorded, so that they cannot return when self-provisioning is turned on again.
    const retired = retiredNumbers(start, last.generation, previous);
    return { guests: { ...last, issuers: {}, client: null, retired } };
  }
  // Only the newest root counts, or a start key of a replaced secret could get a certificate of the new one.
  const [authority] = trust.authorities;
  const root = authority.root.fingerprint;
  const issuers = await issuersOf(start, authority);
  const names = [...issuers].map(([voter, { name }]) => [voter, name] as const);
  const clients = joinClients(authority.root.certificate);
  const secret = joinSecretOf(authority.secret);
  return {
    guests: {
      generation: settings.generation,
      issuers: { ...keptIssuers(plan, root, previous.guests), ...Object.fromEntries(names) },
      retired: retiredNumbers(start, settings.generation, previous),
      client: sha256(clients.at(-1) ?? ""),
      root,
      servesOldScripts: false,
    },
    joining: { secret, server: await joinCertificate(authority), issuers, clients },
  };
}

async function issuersOf({ plan }: RunStart, authority: Authority): Promise<Map<string, Issued>> {
  const issuers = new Map<string, Issued>();
  for (const voter of plan.voters.declared) {
    const host = plan.hosts.get(voter);
    if (host?.action !== "deploy") continue;
    const { name, number } = host;
    const { fingerprint } = await nodeCertificate(authority, {
      name,
      number,
      ...keySourceOf(host),
    });
    issuers.set(name, await guestIssuer(authority, fingerprint));
  }
  return issuers;
}

/**
 * Explains that somebody else's object already uses a tunnel's DNS name, and suggests the remedies that are safe. Pure.
 * Example: the team has a CNAME record `gpu-1.example.com`. The run leaves it, and suggests `p2p_url:
 * https://gpu-1-tunnel.example.com`, or adopting the record.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { nodeOfKey } from "../../fleet/state/tunnels";
import { type FoundRecord, type FoundTunnel } from "./api";
import { type CloudflareSurvey, type WantedTunnel } from "./survey";

/** The objects of other owners that have a tunnel's name. */
export interface Holders {
  readonly record: FoundRecord | undefined;
  readonly tunnel: FoundTunnel | undefined;
  /** This is true if the tunnel may be ours, but that could not be checked. */
  readonly isUnproven?: boolean;
  /** The name of an Access application. */
  readonly application: string | undefined;
  /** This is true if the inventory uses the name as a host's address. Pointing it at a tunnel would break that. */
  readonly isAddress: boolean;
}

/** Returns undefined if nobody else has the name. */
export function whyTaken(
  wanted: WantedTunnel,
  holders: Holders,
  survey: CloudflareSurvey,
): string | undefined {
  const { key, hostname } = wanted;
  const { record, tunnel, application, isAddress } = holders;
  const rename = renaming(wanted, survey);
  if (!record && !tunnel)
    return (
      application &&
      `the Access application ${application} decides who reaches ${hostname}, and is not ours: take the name out of it, or ${rename}`
    );
  const verdict = holders.isUnproven ? "could not be shown to be ours" : "is not ours";
  const problem = record
    ? `the DNS record ${hostname} (${record.type} ${record.content}) ${verdict}`
    : `the tunnel name ${hostname} is taken by a tunnel that ${verdict}`;
  const isAdoptable =
    !isAddress &&
    !application &&
    (!record || record.type === "CNAME") &&
    tunnel?.config_src !== "local";
  const node = nodeOfKey(key);
  const setting = `p2p:cloudflare.${node === undefined ? "adoptEntry" : `adopt.${node}`}`;
  const ids = Object.entries({ record, tunnel }).flatMap(([kind, found]) =>
    found ? `${setting}.${kind}: ${found.id}` : [],
  );
  const adopt = isAdoptable ? `, or take it over with ${ids.join(" and ")}` : "";
  return `${problem} and is left alone: ${rename}${adopt}`;
}

function renaming({ key, hostname }: WantedTunnel, { records, tunnels }: CloudflareSurvey): string {
  const taken = new Set([...records, ...tunnels].map(({ name }) => name.toLowerCase()));
  const [first = ""] = hostname.split(".");
  const zone = hostname.slice(first.length);
  let label = `${first}-tunnel`;
  for (let number = 2; taken.has(label + zone); number++) label = `${first}-tunnel${number}`;
  return nodeOfKey(key) === undefined
    ? `choose another name with p2p:cloudflare.entry: ${label}`
    : `choose another name with p2p_url: https://${label}${zone} in the host's entry`;
}

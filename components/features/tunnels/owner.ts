/**
 * Says whose an object at Cloudflare is. Runs and `fleet orphans` ask before they change or delete one. Pure.
 *
 * A stored ID settles it. Otherwise the object needs the fleet's mark, and the stack has to be the one that runs the
 * marked tunnels, and not a copy of its settings. The tokens on its hosts show that.
 *
 * Example: prod has lost its state. The tunnel of gpu-1 has the fleet's mark, and gpu-1 has its token, so it is `ours`.
 * To a copy of prod whose own gpu-1 lacks that token, it is `other-stack`.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { isInZone } from "../../../hosts/plan/tunnelNames";
import { type Owner } from "../../fleet/membership/owner";
import { ENTRY_KEY, nodeOfKey } from "../../fleet/state/tunnels";
import { type FoundRecord, type FoundTunnel } from "./api";
import { TUNNEL_DOMAIN } from "./make";
import {
  keyOfSecret,
  keysByName,
  type Mark,
  type MarkedFleet,
  markOfAccess,
  markOfRecord,
  secretsOf,
} from "./marks";
import { type CloudflareSurvey, hasConnector } from "./survey";
import { contentDigest, tunnelToken } from "./token";

export interface TunnelEvidence extends MarkedFleet {
  readonly survey: Pick<CloudflareSurvey, "tunnels" | "records">;
  /** The IDs in the stack's state and outputs. */
  readonly stored: ReadonlySet<string>;
  /** The secrets that the API has shown, by tunnel ID. */
  readonly secrets: ReadonlyMap<string, string>;
  /** The digests of the tunnel tokens on each host that has answered. */
  readonly tokenDigests: ReadonlyMap<string, readonly string[]>;
  /** True in a shard that takes its secret from the stack with the voters, and so is no copy. @default false */
  readonly isShard?: boolean;
  /** True if the operator says that this stack replaces a lost one. @default false */
  readonly isClaimed?: boolean;
}

export type CloudflareObject =
  | { readonly tunnel: FoundTunnel }
  | { readonly record: FoundRecord }
  | { readonly access: { readonly id: string; readonly name: string } };

/** A tunnel that has the fleet's mark, but whose ID the stack has not stored. */
export interface UnstoredTunnel extends FoundTunnel {
  /** This is undefined if nothing tells for which host it was made. */
  readonly key: string | undefined;
  /** The deployed hosts that would run its connectors. */
  readonly servers: readonly string[];
  /** `elsewhere` means that it is connected, although all its servers have answered and lack its token. */
  readonly runs: "here" | "elsewhere" | "unknown";
}

export interface Owners {
  ownerOf(object: CloudflareObject): Owner;
  /** The marked tunnels without a stored ID, by ID. */
  readonly unstored: ReadonlyMap<string, UnstoredTunnel>;
  /** The connected tunnels because of which this stack may be a copy. If there are any, it must change nothing. */
  readonly disputed: readonly UnstoredTunnel[];
}

const BY_MARK = { "other-fleet": "other-stack", none: "team" } as const;

export function decideOwners(evidence: TunnelEvidence): Owners {
  const { stored } = evidence;
  const { marks, unstored } = readTunnels(evidence);
  const all = [...unstored.values()];
  const isProven = isProvenByHosts(all, evidence);
  const isEstablished = isProven || isKnownInZone(evidence);
  const isClaimed = !isEstablished && evidence.isClaimed === true;
  const disputed =
    isEstablished || isClaimed ? [] : all.filter((one) => raisesDoubt(one, evidence));
  // If a marked tunnel runs on somebody else's hosts, a second stack makes the same marks. An idle marked tunnel may
  // then be that stack's too, so a mark alone must not permit its deletion.
  const hasStackWithSameMarks =
    !isProven && !evidence.isShard && all.some(({ runs }) => runs === "elsewhere");
  const isDoubtful = disputed.length > 0 || hasStackWithSameMarks;

  const ofMarked = (tunnel: UnstoredTunnel | undefined): Owner => {
    if (isClaimed || tunnel?.runs === "here") return "ours";
    if (tunnel?.runs === "elsewhere") return "other-stack";
    return isDoubtful || (!isEstablished && tunnel && hasConnector(tunnel)) ? "unknown" : "ours";
  };
  const decide = (id: string, mark: Mark | undefined, tunnel = ""): Owner => {
    if (stored.has(id)) return "ours";
    if (mark === undefined) return "unknown";
    if (mark !== "this-fleet") return BY_MARK[mark];
    return stored.has(tunnel) ? "ours" : ofMarked(unstored.get(tunnel));
  };
  const ownerOf = (object: CloudflareObject): Owner => {
    if ("access" in object) return decide(object.access.id, markOfAccess(object.access, evidence));
    if ("record" in object)
      return decide(
        object.record.id,
        markOfRecord(object.record, evidence),
        targetOf(object.record),
      );
    const { id } = object.tunnel;
    return decide(id, marks.get(id), id);
  };
  return { ownerOf, unstored, disputed };
}

/** Returns the ID of the tunnel that a record leads to. */
export const targetOf = ({ content }: FoundRecord): string | undefined =>
  content?.endsWith(TUNNEL_DOMAIN) ? content.slice(0, -TUNNEL_DOMAIN.length) : undefined;

/** Returns whether the stack is known to be part of the fleet in this zone, whatever its hosts say. */
export const isKnownInZone = ({ isShard, survey, stored, settings }: TunnelEvidence): boolean =>
  isShard === true ||
  survey.tunnels.some(({ id, name }) => stored.has(id) && isInZone(name, settings.zone));

/**
 * Returns whether the hosts' tokens show that this stack runs the marked tunnels. The token of the voters' shared tunnel
 * settles it. One host's own token counts only if nothing contradicts it, or a machine that has moved to a copied stack
 * would let that stack take the whole fleet's tunnels.
 */
function isProvenByHosts(tunnels: readonly UnstoredTunnel[], evidence: TunnelEvidence): boolean {
  const here = tunnels.filter(({ runs }) => runs === "here");
  if (here.some(({ key }) => key === ENTRY_KEY)) return true;
  const voters = evidence.plan?.voters.declared ?? [];
  const contradicts = (one: UnstoredTunnel): boolean =>
    one.servers.length === 0
      ? raisesDoubt(one, evidence)
      : one.runs === "elsewhere" && one.servers.some((host) => voters.includes(host));
  return here.length > 0 && !tunnels.some(contradicts);
}

/**
 * Returns whether a connected tunnel suggests that this stack is a copy. That of a stopped or retired host does not:
 * the host is not asked for its token, and may well still run its connector.
 */
function raisesDoubt(tunnel: UnstoredTunnel, { plan }: TunnelEvidence): boolean {
  const host = plan?.hosts.get(nodeOfKey(tunnel.key ?? "") ?? "");
  return hasConnector(tunnel) && tunnel.runs !== "here" && (!host || host.action === "deploy");
}

/** Finds the mark of each tunnel whose ID is not stored: its secret, or else the comment of its own DNS record. */
function readTunnels(evidence: TunnelEvidence) {
  const { survey, stored, secrets } = evidence;
  const keys = keysByName(evidence);
  const tokenDigests = new Set([...evidence.tokenDigests.values()].flat());
  const marks = new Map<string, Mark>();
  const unstored = new Map<string, UnstoredTunnel>();
  for (const tunnel of survey.tunnels.filter(({ id }) => !stored.has(id))) {
    const { id, name } = tunnel;
    const secret = secrets.get(id);
    const key = secret === undefined ? undefined : keyOfSecret(secret, name, evidence);
    const record = survey.records.find((one) => one.name === name && targetOf(one) === id);
    // A stored record had another tunnel, so somebody may have pointed it at their own.
    const ofRecord = record && !stored.has(record.id) ? markOfRecord(record, evidence) : "none";
    if (tunnel.config_src === "local") marks.set(id, "none");
    else if (key !== undefined) marks.set(id, "this-fleet");
    else if (ofRecord !== "none" || secret !== undefined) marks.set(id, ofRecord);
    if (marks.get(id) === "this-fleet")
      unstored.set(id, locate(tunnel, key ?? keys.get(name), tokenDigests, evidence));
  }
  return { marks, unstored };
}

/** @param tokenDigests the digests of the tokens on all hosts */
function locate(
  tunnel: FoundTunnel,
  key: string | undefined,
  tokenDigests: ReadonlySet<string>,
  evidence: TunnelEvidence,
): UnstoredTunnel {
  const { plan, secret, settings } = evidence;
  const candidates = key === ENTRY_KEY ? (plan?.entry ?? []) : [nodeOfKey(key ?? "") ?? ""];
  const servers = candidates.filter((host) => plan?.hosts.get(host)?.action === "deploy");
  const isHere = (key === undefined ? [] : secretsOf(key, evidence)).some((one) =>
    tokenDigests.has(contentDigest(secret, tunnelToken(settings.accountId, tunnel.id, one))),
  );
  const haveAnswered =
    servers.length > 0 && servers.every((host) => evidence.tokenDigests.has(host));
  const otherwise = haveAnswered && hasConnector(tunnel) ? "elsewhere" : "unknown";
  return { ...tunnel, key, servers, runs: isHere ? "here" : otherwise };
}

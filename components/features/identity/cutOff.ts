/** Finds the nodes that are locked out when a run first requires certificates, or drops a root certificate. Pure. */

import { type IdentityState } from "../../fleet/state/identity";
import { hostList } from "../../shared/hostList";
import { type NodeEntries, isReady, type SeenForwarders } from "./members";

export interface IdentityChange {
  readonly last: Pick<IdentityState, "mode" | "roots" | "nodes"> | undefined;
  readonly next: Pick<IdentityState, "roots" | "nodes">;
  /** This stack's hosts on which a daemon was installed, and which have not left. */
  readonly running: readonly string[];
  /** Hosts that get their certificate in this run, or have it. */
  readonly supplied: ReadonlySet<string>;
  readonly seen: SeenForwarders;
}

const SHOWN = 20;

/** Returns the sorted names of the nodes that the change locks out. */
export function cutOffNodes(change: IdentityChange): string[] {
  const { last, next, running, supplied, seen } = change;
  const dropsRoot = last?.roots.some((root) => !next.roots.includes(root)) === true;
  if (last?.mode === "required" && !dropsRoot) return [];
  const isAccepted = (name: string): boolean => {
    const identity = seen.get(name)?.paths?.identity;
    // It got a certificate in an earlier run and still cannot use it, for example because its Python lacks TLS 1.3.
    const isUnable = identity?.ready === false && last?.nodes[name] !== undefined;
    if (supplied.has(name)) return !isUnable;
    const forwarderIsSilent = isReady(seen.get(name)) === undefined;
    if (forwarderIsSilent) return !dropsRoot && last?.nodes[name]?.tlsOnly === true;
    return identity?.ready === true && isListed(next.nodes, name, identity.fingerprint);
  };
  return running.filter((name) => !isAccepted(name)).sort();
}

function isListed(nodes: NodeEntries, name: string, fingerprint: string | null): boolean {
  const entry = nodes[name];
  return [entry?.fingerprint, ...(entry?.fingerprints ?? [])].includes(fingerprint ?? "");
}

export function describeCutOff(names: readonly string[], isPreview: boolean): string {
  const verb = isPreview ? "up would cut off" : "this run cuts off";
  return `${verb} nodes that are not known to have a certificate that works: ${hostList(names, SHOWN)}`;
}

/** Returns a warning if changed and unchanged hosts cannot talk to each other while the run lasts. */
export function splitWarning(
  last: IdentityChange["last"],
  next: Pick<IdentityState, "roots"> | undefined,
): string | undefined {
  if (last === undefined) return undefined;
  const split = "daemons lose each other until every host has been changed";
  if (next === undefined) return `the forwarders are turned off: ${split}`;
  const [before = "", after = ""] = [last.roots[0], next.roots[0]];
  return last.roots.includes(after) && next.roots.includes(before)
    ? undefined
    : `p2p:identitySecret is replaced in one step: ${split}; docs/security/identity.md has the steps that avoid it`;
}

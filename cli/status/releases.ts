/** Reads and renders a host's own record of its releases, for `fleet status --history`. */

import { oneLine } from "../../components/features/drain/text";
import { factsOf } from "../../components/fleet/conditions/commandDecision";
import { minute } from "../../components/fleet/report/text";
import { shortCommit } from "../../components/fleet/run/versions";
import { actionOf, type HistoryEntry } from "../../components/host/facts/history";
import { type ProbeResult } from "../../components/host/probe/types";
import { withSsh } from "../../components/host/sshConnector";
import { type Parsed } from "../../components/shared/untrusted";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { requestOf } from "../shared/remote/statusRequest";
import { renderTable } from "../shared/terminal/table";
import { colour } from "../shared/terminal/terminal";

/** The newest release comes first. */
export type Releases = Parsed<readonly HistoryEntry[]>;

export async function readReleases(host: DeployHostPlan, probeSeconds: number): Promise<Releases> {
  const target = { name: host.name, connection: host.connection, request: requestOf(host) };
  const limits = { longest: probeSeconds * 1000 };
  const probes = await withSsh((connector) => connector.probe([target], limits));
  const probe = probes.get(target.name) as ProbeResult;
  const facts = factsOf(probe);
  if (facts) return { ok: true, value: facts.history ?? [] };
  return { ok: false, error: "reason" in probe ? probe.reason : "no answer" };
}

/** Returns true unless the commits tell the releases apart. */
function areIdsNeeded(entries: readonly HistoryEntry[]): boolean {
  return entries.some(
    ({ commit, digest }) =>
      commit === null ||
      entries.some((other) => other.commit === commit && other.digest !== digest),
  );
}

export function renderReleases(releases: Releases, width: number): string {
  if (!releases.ok) return `releases: not known: ${oneLine(releases.error)}\n`;
  if (releases.value.length === 0) return "releases: none recorded\n";
  const ids = areIdsNeeded(releases.value);
  const header = ["TIME", ...(ids ? ["RELEASE"] : []), "COMMIT", "OPERATOR", "OUTCOME"].map(
    (name) => colour.bold(name),
  );
  // A host that was deferred, and has then made that switch, waits no more.
  const isOver = ({ outcome, digest }: HistoryEntry, index: number): boolean => {
    const next = releases.value[index - 1];
    return outcome === "deferred" && next?.outcome === "ok" && next.digest === digest;
  };
  const rows = releases.value
    .filter((entry, index) => !isOver(entry, index))
    .map((entry) => {
      const { at, digest, commit, operator, outcome, error } = entry;
      const paint =
        outcome === "ok" ? colour.green : outcome === "deferred" ? colour.yellow : colour.red;
      const cells = [
        minute(at),
        ...(ids ? [digest] : []),
        shortCommit(commit ?? "-"),
        operator ?? "-",
      ].map(oneLine);
      const why = error === null ? "" : `: ${oneLine(error)}`;
      return [...cells, `${actionOf(entry)} ${paint(outcome)}${why}`];
    });
  return `${renderTable([header, ...rows], width)}\n`;
}

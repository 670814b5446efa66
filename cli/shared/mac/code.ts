/** Says what the stack and the other hosts know of the code in a Mac's folder. Pure. */

import { MANIFEST, type NodeFolder } from "../../../components/features/selfManaged/packedFolder";
import { Deploys } from "../../../components/fleet/deploys/deploys";
import { codeOf, afterLateFailure, verdictOn } from "../../../components/fleet/deploys/verdicts";
import { collectVerdicts, failuresOnWorkers } from "../../../components/fleet/run/verdictSources";
import { readState } from "../../../components/fleet/state/read";
import { HostReports } from "../../../components/fleet/voters/hostReports";
import { leads } from "../../../components/fleet/voters/leadership";
import { type Deploy } from "../../../components/host/facts/deploys";
import { awaitsRun, isStillPending } from "../../../components/host/facts/pending";
import { type CodeVerdict } from "../../../components/host/facts/verdicts";
import { type PreparePresent } from "../../../components/host/spec";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type FleetFacts } from "./holds";

export interface FolderEvidence {
  readonly folder: NodeFolder;
  /** The outputs of the stack's last run. */
  readonly outputs: object;
  readonly plan: Pick<FleetPlan, "hosts" | "voters" | "coordinator">;
  readonly facts: FleetFacts;
}

const manifestOf = ({ files }: NodeFolder) =>
  JSON.parse(files[MANIFEST]?.text ?? "") as { prepare: PreparePresent; deploy?: Deploy };

/** No canary has the Mac's interpreter, so this is the verdict on its commit and requirements with any host's. */
function verdictsOf({ folder, outputs, plan, facts }: FolderEvidence) {
  const spec = manifestOf(folder).prepare;
  const witnesses = [...plan.hosts.values()].flatMap((host) => {
    if (host.action !== "deploy") return [];
    const python = { ...spec.python, interpreter: host.interpreter.path };
    return {
      name: host.name,
      facts: facts.get(host.name),
      code: codeOf({ ...spec, python }, undefined),
    };
  });
  const sources = { hosts: witnesses, hostReports: evidenceOf({ plan, facts }) };
  const known = collectVerdicts(readState(outputs, "verdicts").verdicts, sources).code;
  const among = (verdicts: readonly CodeVerdict[]) =>
    verdictOn(
      { commit: spec.source?.commit ?? null },
      witnesses.flatMap(({ code }) => verdictOn(code, verdicts) ?? []),
    );
  return { known, own: among(failuresOnWorkers(known, sources)) ?? among(known) };
}

/** Returns the verdict that makes the folder's code untried after it has failed on this Mac, if it was proven. */
export function doubtsOf(evidence: FolderEvidence, name: string): CodeVerdict[] {
  const { known, own } = verdictsOf(evidence);
  return own?.state === "proven" ? [afterLateFailure(own, name, known)] : [];
}

export const commitIn = (folder: NodeFolder): string | null =>
  manifestOf(folder).prepare.source?.commit ?? null;

/** Returns why the folder must not be installed even by hand, or undefined. */
export function whyTakenBack(evidence: FolderEvidence): string | undefined {
  const { folder, plan, facts } = evidence;
  const [{ own }, commit] = [verdictsOf(evidence), commitIn(folder)];
  if (own?.state === "rejected")
    return `a canary has rejected the code in its folder, on ${own.hosts?.join(" and ") ?? "a worker"}`;
  if (own?.state === "proven" || commit === null) return undefined;
  const rival = own?.hosts?.find((one) => one !== plan.coordinator && leads(one, facts.get(one)));
  if (rival) return `with the code in its folder, ${rival} has made itself a second leader`;
  const left = [...facts].find(
    ([, { release }]) => release.rolledBackFrom?.commit === commit && release.goodCommit !== commit,
  );
  // Jobs may have kept every host from going back so far.
  const who = left?.[0] ?? (deploysOf(evidence).fleet.isWithdrawnCode(commit) && "the fleet");
  return who
    ? `its folder has the commit ${commit.slice(0, 7)}, from which ${who} was rolled back`
    : undefined;
}

const evidenceOf = ({ plan, facts }: Pick<FolderEvidence, "plan" | "facts">): HostReports =>
  new HostReports(plan, new Map([...facts].filter(([, { release }]) => release.good)));

const deploysOf = (evidence: FolderEvidence): Deploys => new Deploys(evidenceOf(evidence));

/** Returns the hosts that have other code than the folder, and no switch to its deploy. Those rolled back by name stay back. */
export function hostsLeftBehind(evidence: FolderEvidence): string[] {
  const [deploys, commit] = [deploysOf(evidence), commitIn(evidence.folder)];
  const id = manifestOf(evidence.folder).deploy?.to.id ?? "";
  return [...evidence.facts].flatMap(([name, { release, pendingSwitch }]) => {
    const isBack = release.rolledBackFrom && !release.rolledBackFrom.ofFleet;
    const hasCode = deploys.on(name).isSameCode(release.goodCommit ?? null, commit);
    // A leader with a later deploy keeps a switch from happening.
    const isWanted = (pendingSwitch?.deploy ?? id) >= id;
    const switches = isWanted && isStillPending(pendingSwitch) && !awaitsRun(pendingSwitch);
    return hasCode || isBack || switches ? [] : name;
  });
}

/** Returns why a deploy must not install the folder, or undefined. */
export function whyUnproven(evidence: FolderEvidence, skipsChecks = false): string | undefined {
  const { plan, facts, folder } = evidence;
  const others = [...plan.hosts.values()].filter(
    (host) => host.action === "deploy" && !host.selfManaged,
  );
  const takenBack = whyTakenBack(evidence);
  const isProven = verdictsOf(evidence).own?.state === "proven";
  if (takenBack || others.length === 0 || isProven) return takenBack;
  const commit = manifestOf(folder).prepare.source?.commit;
  const canTry =
    facts.size === 0 || facts.values().some(({ release }) => release.goodCommit !== commit);
  if (canTry) return "no canary has proven this code";
  return skipsChecks
    ? undefined
    : "no canary has proven this code, and none can, because all hosts run it already; deploy again with P2P_SKIP_CHECKS=true";
}

/**
 * Returns whether the Mac would get other code that a canary has yet to try. A first installation, a takeover and the way
 * back need no canary.
 * @param deploys also has the record of a Mac whose sudo needs a password
 */
export function lacksTrial(evidence: FolderEvidence, name: string, deploys: Deploys): boolean {
  const [{ fleet }, commit] = [deploys, commitIn(evidence.folder)];
  const last = fleet.lastOfVoters;
  const isWayBack = last?.action === "rollback" && fleet.isSameCode(last.to.commit, commit);
  // The running commit is unknown before the first installation, and differs from none then.
  if (isWayBack || fleet.isSameCode(deploys.releaseOn(name).commit, commit)) return false;
  const facts = new Map([...evidence.facts].filter(([host]) => host !== name));
  return whyUnproven({ ...evidence, facts }, true) !== undefined;
}

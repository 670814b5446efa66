/** `fleet rollback` returns hosts to their previous healthy release. */

import { type Facts } from "../../components/host/facts";
import { lockedMacs, planForMac, withMacsRolledBack } from "../mac/rollback";
import { hasPendingSwitch, unseenSwitches } from "./cancelSwitches";
import {
  HostSelection,
  NOT_INSTALLED,
  partition,
  type Probes,
  type Reached,
} from "./hostSelection";
import { offerPin } from "./offerPin";
import { type RollbackOptions } from "./options";
import { applyChange, type Change, surveyWithVoters, WAVE_SETTINGS } from "./restart";
import { type HostResult, printReport } from "./results";
import {
  adviceAfter,
  adviceWithoutMove,
  boundForRejected,
  commitAfter,
  describeMove,
  type Move,
  moveOf,
  onNewestRelease,
} from "./rollbackPlan";

const REJECTED = "its previous release was rejected; the next up gives it the pinned commit";

export async function rollback(
  patterns: readonly string[],
  options: RollbackOptions,
): Promise<void> {
  const selection = HostSelection.open(patterns, options, WAVE_SETTINGS);
  if (!selection) return;
  const probes = await surveyWithVoters(selection, { wayBack: true });
  const isNamed = patterns.length > 0;
  const { hosts, macs, pending, others, moves, found, unseen } = sortHosts(
    selection,
    probes,
    isNamed,
  );
  const isOfFleet = !isNamed && selection.settings.limit.length === 0;
  const ofFleet = isOfFleet ? new Date().toISOString() : undefined;
  const change: Change = { phase: "rollback", hosts, others, pending, ofFleet, describe };
  const ofOthers = await applyChange(selection, probes, change, options);
  const report = await withMacsRolledBack(selection, macs, ofOthers, options);
  // A Mac that waits for its printed command needs the old pin too.
  const done = report.hosts.flatMap((one) =>
    one.outcome === "done" || "command" in one ? one.host : [],
  );
  // If jobs defer the whole rollback, only the old pin keeps the next `up` from spreading the commit.
  if (isOfFleet && !done.some((name) => moves.has(name)))
    done.push(...report.hosts.flatMap(({ host, outcome }) => (outcome === "deferred" ? host : [])));
  const made = new Map([...moves].filter(([name]) => done.includes(name)));
  const withMoves = report.hosts.map((result) => {
    const move = moves.get(result.host);
    return { ...result, from: move?.from ?? null, to: move?.to ?? null };
  });
  // The results come before the question.
  if (!options.json) printReport({ ...report, hosts: withMoves }, options);
  const old = commitAfter([...made.values()]);
  const written = old === undefined ? undefined : await offerPin(selection, old, options);
  const commit = written?.commit ?? selection.settings.source?.commit ?? null;
  const hasRequirementsFile = "file" in (selection.settings.requirements ?? {});
  const advice = [
    ...(written?.advice ?? []),
    ...unseen,
    ...(!report.confirmed && moves.size + pending.length === 0 && found.size > 0
      ? adviceWithoutMove(found, options)
      : []),
    ...adviceAfter(made, { stack: options.stack, commit, hasRequirementsFile }),
  ];
  if (options.json) {
    const whole = { ...report, hosts: withMoves, advice: [...report.advice, ...advice] };
    printReport({ ...whole, ...(written && { pinned: written.commit }) }, options);
  } else if (advice.length > 0) process.stdout.write(`\n${advice.join("\n")}\n`);
  if (options.write && old !== undefined && old !== commit) process.exitCode ||= 1;
}

/** Sorts the chosen hosts into those that go back, those that only lose a pending switch, and the others. */
function sortHosts(selection: HostSelection, probes: Probes, isNamed: boolean) {
  const macs = lockedMacs(selection, probes);
  const open = selection.chosen.filter((host) => !macs.some((mac) => mac.host === host));
  const { reached, unusable } = partition(open, probes);
  const found = new Map([...reached, ...macs].map(({ host, facts }) => [host.name, facts]));
  const wanted = isNamed ? [...found.keys()] : onNewestRelease(found);
  const moves = new Map<string, Move>();
  // A host without any release has not got the bad one either.
  const others = unusable.map((one): HostResult =>
    !isNamed && one.detail === NOT_INSTALLED ? { ...one, outcome: "unchanged" } : one,
  );
  const pending = reached.filter(hasPendingSwitch);
  for (const [name, facts] of found) {
    // The release to take back from such a host is the one that it waits for.
    if (isNamed && pending.some(({ host }) => host.name === name)) continue;
    // In the middle of its switch, a host has the new commit, but `previous` is still two releases back.
    const { state, digest } = facts.pendingSwitch ?? {};
    if (state === "switching" && digest !== facts.release.good) continue;
    const move = wanted?.includes(name) ? moveOf(facts) : undefined;
    if (move) moves.set(name, move);
  }
  const rejected = isNamed ? [] : boundForRejected(moves, found.values());
  for (const one of [...reached, ...macs]) {
    const host = one.host.name;
    if (rejected.includes(host)) {
      moves.delete(host);
      others.push({ host, outcome: "failed", detail: REJECTED });
    } else if (macs.includes(one))
      others.push(planForMac(one, moves.get(host), wanted) ?? whyLeftOut(one, wanted));
    else if (!moves.has(host) && !pending.includes(one)) others.push(whyLeftOut(one, wanted));
  }
  const hosts = reached.filter(({ host }) => moves.has(host.name));
  const unseen = unseenSwitches(selection, reached, unusable);
  return { hosts, macs, pending, others, moves, found, unseen };
}

function describe(facts: Facts): string {
  const move = moveOf(facts);
  const obstacles = (facts.obstacles ?? []).map(
    ({ text, isCertain }) => `${isCertain ? "will" : "may"} fail: ${text}`,
  );
  return move ? [describeMove(move), ...obstacles].join("; ") : "";
}

function whyLeftOut({ host: { name }, facts }: Reached, wanted?: readonly string[]): HostResult {
  if (facts.release.rolledBackFrom && !facts.release.previous)
    return { host: name, outcome: "unchanged", detail: "it was rolled back already" };
  if (wanted && !wanted.includes(name))
    return { host: name, outcome: "unchanged", detail: "it does not run the newest release" };
  const detail = moveOf(facts)
    ? "no host has a record of which release is the newest; name the hosts to roll back"
    : "it has no previous healthy release";
  return { host: name, outcome: "failed", detail };
}

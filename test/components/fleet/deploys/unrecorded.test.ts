/** Fleets of earlier versions have no record of their deploys, and still go back by their hosts' histories. */

import { stepInRollback } from "../../../../cli/shared/restarts/rollbackSteps";
import { Deploys } from "../../../../components/fleet/deploys/deploys";
import { chooseRollback } from "../../../../components/fleet/deploys/wayBack";
import { type Facts } from "../../../../components/host/facts";
import { type HistoryEntry } from "../../../../components/host/facts/history";
import { BAD, healthy, OLD, OLDER } from "../../../cli/mockFleet";
import { evidenceOf } from "../evidence";

const NAMES = { [BAD]: "BAD", [OLD]: "OLD", [OLDER]: "OLDER" };

const up = (
  day: number,
  commit: string,
  outcome: HistoryEntry["outcome"] = "ok",
): HistoryEntry => ({
  at: `2026-01-0${day}T00:00:09Z`,
  run: `2026-01-0${day}T00:00:00Z`,
  digest: `r${day}`,
  commit,
  operator: null,
  action: "up",
  outcome,
  error: null,
});
const move = (day: number): HistoryEntry => ({ ...up(day, ""), leadershipOnly: true });
const back = (day: number, commit = OLD): HistoryEntry => ({
  ...up(day, commit),
  run: null,
  action: "rollback",
});
const byNonce = (day: number, commit: string) => ({ ...up(day, commit), run: `${9 - day}00` });
const clockAhead = { ...up(3, OLD), at: "2027-01-01T00:00:00Z" };

/** Returns a host after these runs, the newest first. */
function after(history: HistoryEntry[], isOfFleet = true): Facts {
  const installed = history.filter(({ outcome }) => outcome === "ok");
  const [now, before] = installed.filter(({ leadershipOnly }) => !leadershipOnly);
  const facts = healthy("h");
  const isBack = now?.action === "rollback";
  const release = {
    ...facts.release,
    current: installed[0]?.digest ?? null,
    previous: before && !isBack ? { ...before, otherPackages: false } : null,
    rolledBackFrom: isBack
      ? { ...before!, at: now.at, ofFleet: isOfFleet ? now.at : undefined }
      : null,
  };
  return { ...facts, release, source: { commit: now?.commit ?? "", dirty: false }, history };
}

/** Returns the rollback's target, and what the voter `a` and the worker `b` do. */
function planOf(a: Facts, b: Facts): string {
  const deploys = new Deploys(evidenceOf({ a, b }, ["a"]));
  const request = { now: "2026-02-01T00:00:00Z", operator: null, pin: BAD, deployId: undefined };
  const rollback = chooseRollback(deploys, request);
  if (!rollback) return "none";
  const steps = Object.entries({ a, b }).map(
    ([name, facts]) => stepInRollback(name, facts, deploys.after(rollback), rollback).kind,
  );
  return `${NAMES[rollback.to.commit ?? ""]}: ${steps.join(" ")}`;
}

const BEFORE = [up(2, OLD), up(1, OLDER)];

it.each<[string, HistoryEntry[], HistoryEntry[], string]>([
  ["leaves a held host alone", [up(3, BAD)], [], "OLD: return stay"],
  ["leaves a deferred host alone", [up(3, BAD)], [up(3, BAD, "deferred")], "OLD: return stay"],
  [
    "looks past a canary that went back by itself",
    [up(3, BAD, "rolled-back")],
    [],
    "OLDER: return return",
  ],
  ["does nothing the second time", [back(9), up(3, BAD)], [], "OLD: stay stay"],
  ["continues one that was interrupted", [back(9), up(3, BAD)], [up(3, BAD)], "OLD: stay return"],
  ["takes a commit back that came in two runs", [up(3, BAD)], [up(4, BAD)], "OLD: return return"],
  [
    "takes it back where it failed only later",
    [up(3, BAD)],
    [up(4, BAD, "rolled-back")],
    "OLD: return stay",
  ],
  ["takes settings back only where they arrived", [up(3, OLD)], [], "OLD: return stay"],
  ["looks past moves of the leader", [move(5), move(4), up(3, BAD)], [move(5)], "OLD: return stay"],
  [
    "does nothing the second time, also after a move",
    [move(5), back(4), up(3, BAD)],
    [move(5)],
    "OLD: stay stay",
  ],
  ["takes back the last run alone", [up(4, BAD), up(3, BAD)], [up(3, BAD)], "BAD: return stay"],
  ["is not misled by a host's clock", [up(4, OLD)], [clockAhead], "OLD: return stay"],
  ["orders no runs by their nonces", [byNonce(4, OLD)], [byNonce(3, OLD)], "OLD: return stay"],
  [
    "finds the hosts of a run by its nonce",
    [byNonce(3, OLD)],
    [byNonce(3, OLD)],
    "OLD: return return",
  ],
  ["prefers a later run to one with a nonce", [up(4, OLD)], [byNonce(3, OLD)], "OLD: return stay"],
  [
    "takes no late return for a deploy",
    [back(4), up(3, BAD)],
    [up(5, OLD), up(3, BAD)],
    "OLD: stay stay",
  ],
])("a rollback %s", (_, a, b, expected) => {
  expect(planOf(after([...a, ...BEFORE]), after([...b, ...BEFORE]))).toBe(expected);
});

it("has the voters' previous commit as its target, which a trainer has skipped", () => {
  const [voter, trainer] = [after([up(3, BAD), ...BEFORE]), after([up(3, BAD), up(1, OLDER)])];
  expect(planOf(voter, trainer)).toBe("OLD: return run");
});

it("goes no further after the only host of a deploy was rolled back by name", () => {
  expect(planOf(after(BEFORE), after([back(4), up(3, BAD), ...BEFORE], false))).toBe(
    "OLD: leave stay",
  );
});

it("takes back only from the worker what only it has got", () => {
  expect(planOf(after(BEFORE), after([up(3, BAD), ...BEFORE]))).toBe("OLD: leave return");
});

it("does not guess without records, or after a first installation", () => {
  expect([planOf(healthy("a"), healthy("b")), planOf(after([up(1, OLD)]), healthy("b"))]).toEqual([
    "none",
    "none",
  ]);
});

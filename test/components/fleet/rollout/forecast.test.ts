import { retryNotices } from "../../../../components/fleet/converge/predictedEnd";
import { type CommandResult } from "../../../../components/fleet/run/commandResult";
import { prepareFailure, verdictOf } from "../../../../components/fleet/run/forecast";
import { votersAlive } from "../../../../components/fleet/run/liveVoters";
import { type Task } from "../../../../components/fleet/run/task";
import { type Facts } from "../../../../components/host/facts";
import { renderActivate, renderPrepare } from "../../../../components/host/render";
import { type Verdict } from "../../../../components/host/verdict";
import { factsInOrder } from "../../../../lab/simulation/factsInOrder";
import { planOf } from "../../host/plans";
import { CONNECTION } from "../../mocks";

const OPTIONS = { inventory: null, clusterToken: null };
const plan = planOf({ name: "h1" });
const [prepare, activate] = [renderPrepare(plan, OPTIONS), renderActivate(plan, OPTIONS)];
const sound = factsInOrder(prepare, activate);
const decision = {
  kind: "needed",
  drift: [{ kind: "commit", what: "source", want: "b", is: "a" }],
  nonce: "",
} as const;
const NOT_RUN = { kind: "not run" } as const;

const task = (facts: Partial<Facts> = {}): Task => ({
  name: "h1",
  connection: CONNECTION,
  isVoter: true,
  secrets: undefined,
  prepare: { spec: prepare, decision },
  activate: { spec: activate, decision },
  facts: { ...sound, ...facts },
  contents: new Map(),
  warnings: [],
});

function endOf(host: Task, activate: CommandResult = NOT_RUN) {
  const result = { prepare: NOT_RUN, secrets: NOT_RUN, join: NOT_RUN, activate };
  return {
    tasks: new Map([["h1", host]]),
    results: new Map([["h1", { ...result, activateDecision: decision }]]),
    mayStillRun: () => false,
  };
}

describe("an obstacle in the checkout", () => {
  const COMMIT = "/r has the local commit 1a2b, which no other repository is known to have";

  it.each([
    ["/r/.git/index.lock belongs to another git", true, null, true],
    ["if 1a2b changes files there: /r/data is read-only", false, null, false],
    [COMMIT, false, null, false],
    [COMMIT, false, `source: ${COMMIT}`, true],
  ])("%s (certain: %s), after the error %s, fails: %s", (text, isCertain, error, fails) => {
    const lastRun = { id: "", phase: "prepare", at: "", ok: error === null, error };
    expect(prepareFailure(task({ obstacles: [{ text, isCertain }], lastRun }))?.error).toBe(
      fails ? `would fail: ${text}` : undefined,
    );
  });
});

it("warns of a release that has failed before", () => {
  const failed = [{ digest: activate.digest, commit: null }];
  const retried = task({ release: { ...sound.release, good: "older", failed } });
  expect([retryNotices(endOf(task())), retryNotices(endOf(retried))]).toEqual([
    [],
    [
      {
        light: "yellow",
        code: "release-failed-before",
        reason: "this release has failed on h1; up is red if it fails again",
      },
    ],
  ]);
});

describe("the voters that are alive", () => {
  const voters = (name: string) => ({
    declared: [name],
    effective: [name],
    rejected: [],
    quorum: 1,
    margin: 0,
  });
  const failed = (more: Partial<Verdict>): CommandResult => ({
    kind: "verdict",
    verdict: { ...verdictOf(task(), "activate"), ok: false, outcome: "failed", ...more },
  });
  const steps = [{ name: "service restart", status: "changed" } as const];

  it.each<[string, CommandResult, number]>([
    ["a failure before the restart", failed({}), 1],
    ["a failure after the restart", failed({ steps }), 0],
    ["a rollback", failed({ steps, rollback: { to: "r", ok: true } }), 1],
    ["a rollback that failed", failed({ steps, rollback: { to: "r", ok: false } }), 0],
    ["a lost session", { kind: "lost", why: "cut" }, 0],
  ])("are counted after %s", (_, result, alive) => {
    expect(votersAlive(voters("h1"), endOf(task(), result))).toBe(alive);
  });

  it("are those that its daemons hear, in a stack without the voters", () => {
    const hearing = { status: sound.status && { ...sound.status, alive: ["v1"] } };
    const counted = [hearing, {}, { service: null }].map((facts) =>
      votersAlive(voters("v1"), endOf(task(facts))),
    );
    expect(counted).toEqual([1, 0, undefined]);
  });
});

/** Fixed days of the team. The oracle judges every step, and each day ends with the workers' next jobs on one commit. */

import { expectSoundSequence } from "./walk";

/** After this, all hosts run commit 2, except w1 and w2, which still train on commit 1. */
const DEPLOYED = "w3 rests; deploy good; install the Mac";

function days(
  cases: readonly (readonly [title: string, commit: number, sequence: string])[],
): void {
  it.each(cases)("%s", async (_, commit, sequence) => {
    const lastJobs = await expectSoundSequence(sequence);
    expect(lastJobs).toMatchObject({ w1: commit, w2: commit, w3: commit });
  });
}

describe("a deploy", () =>
  days([
    ["arrives although every worker trains", 2, "deploy good"],
    ["is rejected although every worker trains", 1, "deploy crashing"],
    ["does not stay pinned for a new rental's sake", 1, "w3 rests; rent w4; deploy idle"],
    [
      "reaches the trainers although a rental never starts",
      2,
      "rent w4; up; w4 never starts; w3 rests; deploy good",
    ],
  ]));

describe("a trainer's switch", () =>
  days([
    ["does not wait for the Mac", 2, "w3 rests; deploy good; w1 finishes"],
    [
      "is not disturbed by a Mac that is installed after hours",
      2,
      "w3 rests; deploy good; w1 finishes; two hours pass; install the Mac",
    ],
    [
      "to new settings does not wait for a README",
      2,
      "deploy README; edit a setting and up; w1 finishes",
    ],
    ["outlasts a commit to the README", 3, `${DEPLOYED}; deploy README; w1 finishes`],
    ["outlasts its own rejection as the canary", 2, "deploy good; deploy crashing"],
    ["outlasts a rejected deploy", 2, `${DEPLOYED}; deploy crashing and stop; w1 finishes`],
  ]));

describe("an idle worker", () =>
  days([
    [
      "takes the fix after a rollback although nobody installs the Mac",
      3,
      `${DEPLOYED}; w1 finishes; roll back; deploy good; w1 finishes; w2 finishes; half a day passes`,
    ],
    [
      "on harmless code is not drained by a rollback that cancels its switch",
      2,
      "w3 rests; deploy good; deploy good; roll back and stop; w1 finishes; two hours pass; up",
    ],
  ]));

describe("a rollback", () =>
  days([
    ["takes a trainer back after its job", 1, `${DEPLOYED}; w1 finishes; roll back`],
    [
      "pins the commit that a trainer has skipped",
      2,
      `${DEPLOYED}; deploy good; install the Mac; w1 finishes; roll back`,
    ],
    [
      "leads the Mac and the trainers to a commit that they never had",
      2,
      "w1 rests; deploy good; pin good and up; roll back",
    ],
    ["takes back the deploy before a rejected fix", 1, `${DEPLOYED}; deploy idle; up; roll back`],
    ["takes back the deploy before a first installation", 1, `${DEPLOYED}; rent w4; up; roll back`],
    [
      "brings the target to an idle worker whose switch it cancels",
      3,
      "w2 rests; deploy good; deploy good; deploy good; w3 finishes; roll back with a run; install the Mac",
    ],
    [
      "keeps a trainer off the withdrawn commit while nobody installs the fix on the Mac",
      3,
      `${DEPLOYED}; w1 finishes; roll back; install the Mac; deploy good; w1 finishes; two hours pass`,
    ],
    [
      "goes no further when it is repeated",
      1,
      `${DEPLOYED}; w1 finishes; w2 finishes; roll back; install the Mac; up; w1 finishes; roll back`,
    ],
  ]));

it.each([
  [
    "a worker on withdrawn code stays drained when its switch is cancelled by name",
    "rent w4; deploy idle; w4 loses SSH; deploy good on w3,h2; roll back; w4 answers again; deploy crashing; roll back w3",
  ],
  [
    "a rollback offers to restore the pin of a first trial on a silent worker",
    "w3 finishes; deploy good on w2; w2 loses SSH; roll back and stop",
  ],
  [
    "a deploy that goes on to wait for a canary prints no command for that",
    "w1 finishes; deploy good; w1 never starts; w3 finishes; up on w2; roll back; w3 rests; up; w3 loses SSH; roll back; w2 finishes; deploy idle",
  ],
  [
    "a deploy makes no second attempt after a rollback has moved its pin",
    "rent w4; deploy good and a colleague rolls back during the third switch; w4 never starts; deploy good and roll back after the soak",
  ],
  [
    "a trainer that needs a run after a rollback still gets the new token",
    "w1 rests; replace the token and deploy good; deploy good; roll back and stop; up in the second checkout",
  ],
  [
    "a rollback during a run keeps the token that a trainer waited for before that run",
    "w3 loses SSH; w3 answers again; w3 rests; the queue fills; replace the token and deploy good; roll back and stop; deploy idle and roll back after the second switch; w3 finishes",
  ],
])("%s", async (_, sequence) => void (await expectSoundSequence(sequence)));

it("names the wait for a canary although all workers keep an earlier switch", async () => {
  const lastJobs = await expectSoundSequence("w2 rests; deploy good; w2 is terminated; merge good");
  expect(lastJobs).toMatchObject({ w1: 2, w3: 2 });
});

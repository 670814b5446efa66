/** Which deploy a rollback takes back after merges, moves of the leader and retirements, and in the middle of a run. */

import { expectSoundSequence } from "./walk";

/** After this, every host runs commit 2, and every worker trains. */
const SHIPPED = "deploy good; install the Mac; w2 finishes; w3 finishes";

/** Each day ends with the next jobs of w2 and w3 on the given commit. */
function days(cases: readonly (readonly [title: string, commit: number, sequence: string])[]) {
  it.each(cases)("%s", async (_, commit, sequence) => {
    expect(await expectSoundSequence(sequence)).toMatchObject({ w2: commit, w3: commit });
  });
}

describe("a rollback keeps the good deploy after a merge", () =>
  days([
    ["that finds every worker busy", 2, `${SHIPPED}; merge good; roll back`],
    ["that the canary rejects", 2, `${SHIPPED}; w3 rests; merge idle; roll back`],
    ["that CI has yet to apply", 2, `${SHIPPED}; merge good before CI begins; roll back`],
    ["that only a new rental has got", 2, `${SHIPPED}; rent w4; merge good; roll back`],
  ]));

describe("a rollback takes back the last deploy", () =>
  days([
    ["after a move of the leader", 1, `${SHIPPED}; move the leader to h2; roll back`],
    [
      "with a run after a move of the leader",
      2,
      "w1 rests; deploy good; deploy good; w2 finishes; move the leader to h2; roll back with a run",
    ],
    ...["w1 is terminated", "retire w1"].map(
      (loss) =>
        [
          `with a run after "${loss}"`,
          2,
          `deploy good; deploy good; w2 finishes; w3 finishes; ${loss}; roll back with a run`,
        ] as const,
    ),
    [
      "with a run although a worker has missed a change of settings",
      2,
      "w3 rests; deploy good; w1 finishes; w1 loses SSH; edit a setting and up; w1 answers again; deploy good; w1 rests; w2 finishes; up; rent w4; roll back with a run",
    ],
    [
      "and the trial that a deploy has undone, but nothing before it",
      2,
      `${SHIPPED}; w3 rests; deploy good on w3,h2; the queue fills; deploy 2 again; roll back`,
    ],
  ]));

describe("a rollback during a run keeps the good deploy", () =>
  days(
    [
      "deploy good and roll back during the soak",
      "deploy good and a colleague rolls back during the soak",
      "merge good and a colleague rolls back during the soak",
      "deploy idle and roll back during the soak",
      "deploy idle and roll back during the soak; roll back",
      "the queue fills; deploy good and roll back during the soak",
      "deploy good and roll back after the soak",
      "deploy good and roll back before the second switch",
      "deploy good and a colleague rolls back before the second switch",
      "deploy good and roll back during the second switch",
      "deploy good and roll back during the third switch",
    ].map((run) => [run, 2, `${SHIPPED}; w3 rests; ${run}`] as const),
  ));

describe("a rollback before any host has the commit lets the run go on", () =>
  days(
    ["before any host is prepared", "before the soak"].map(
      (moment) => [moment, 3, `${SHIPPED}; w3 rests; deploy good and roll back ${moment}`] as const,
    ),
  ));

it.each([
  "deploy idle and roll back before the soak",
  "w1 rests; deploy good and stop; roll back with a run; deploy idle and roll back before the soak",
  "w1 rests; deploy good and stop; roll back with a run; merge good and roll back before the soak",
  "rent w4; w3 never starts; deploy idle and roll back after the soak",
  "deploy good and roll back during the second switch; w2 loses SSH; a colleague rolls back; w2 is terminated; run the printed rollback",
  "w2 rests; the queue fills; deploy good on w3,h2; move the leader to h2; a colleague rolls back; w2 finishes; up",
])("finds no fault in: %s", async (sequence) => void (await expectSoundSequence(sequence)));

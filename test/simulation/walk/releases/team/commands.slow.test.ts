/** What the walk cannot type: answers on a terminal, Ctrl-C, and a failed command's screens. */

import "./standIns";
import type * as prompts from "../../../../../cli/shared/terminal/confirm";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { Operator } from "./operator";
import { commandAfter } from "./screen";

withoutWaiting();

let operator: Operator;

const run = async (line: string) => {
  const ended = await operator.project.run(line.split(" "));
  return { ...ended, text: ended.text.replace(/\s+/g, " ") };
};
const pinned = () => parseInt(operator.project.pin.commit);
const runsOn = (host: string) => parseInt(operator.fleet.commitOn(host) ?? "");

function rest(name: string): void {
  operator.fleet.resting.add(name);
  operator.fleet.endJob(name);
}

/** Runs a command, and then the one that it prints for the Mac. */
async function runWithMac(line: string) {
  const ended = await operator.project.run(line.split(" "));
  const forMac = commandAfter(ended.text, "h1, whose sudo needs a password");
  if (forMac) await run(forMac);
  operator.fleet.wait(1);
  return { ...ended, text: ended.text.replace(/\s+/g, " ") };
}

/** Ends the workers' jobs, and returns the commits on which their next ones begin. */
function nextJobsOn(...names: string[]): number[] {
  const { fleet } = operator;
  const known = fleet.jobs.length;
  for (const name of names) fleet.endJob(name);
  fleet.wait(10);
  return fleet.jobs.slice(known).map(({ runs }) => parseInt(runs.commit));
}

/** Gives the command a terminal, and returns the questions that it asks. */
function answer(...answers: boolean[]): string[] {
  const asked: string[] = [];
  const module = jest.requireMock<typeof prompts>("../../../../../cli/shared/terminal/confirm");
  jest.spyOn(module, "canAsk").mockReturnValue(true);
  jest.spyOn(module, "confirm").mockImplementation((question) => {
    asked.push(question.trim());
    return Promise.resolve(answers.shift() ?? false);
  });
  return asked;
}

/** Pushes a commit that passes the canary, and makes h2 a second leader. */
function pushSplit(): string {
  const { fleet } = operator;
  const [bad, more] = [fleet.push("good"), fleet.hosts.moreFacts];
  fleet.hosts.moreFacts = (name, facts) => ({
    ...more?.(name, facts),
    ...(name === "h2" &&
      facts.health &&
      fleet.commitOn(name) === bad && {
        health: { ...facts.health, role: "leader", leaderId: name, uptimeSeconds: 5 },
      }),
  });
  return bad;
}

/** Makes the Mac's installer fail once it has switched to the commit with this number. */
function failOnMac(commit: number): void {
  const { hosts } = operator.fleet;
  const runScript = hosts.run.bind(hosts);
  hosts.run = async (...request) => {
    const result = await runScript(...request);
    return result.ok && runsOn("h1") === commit ? { ...result, code: 1 } : result;
  };
}

beforeEach(async () => {
  simulateDate();
  operator = new Operator();
  await operator.install();
});
afterEach(() => {
  operator.project.remove();
  jest.useRealTimers();
});

describe("a deploy while every worker trains", () => {
  it("shows the run after the wait, the jobs' ages and the Mac's password, and offers the wait", async () => {
    const asked = answer(true);
    const { code, text } = await run(`deploy ${operator.fleet.push("good")}`);
    expect(text).toMatch(
      /Restarts: h2, h3, w1: new commit 2aaaaaa; restart w2, w3: .*once its job/,
    );
    expect(text).toMatch(/w1: training \S+ \(pid 9, 1 min\).*The password of h1 is needed/);
    expect(asked).toEqual(["Wait for the first free one, and deploy 2aaaaaa?"]);
    expect([code, pinned(), runsOn("h1"), runsOn("w1")]).toEqual([0, 2, 2, 2]);
  });

  it("changes nothing in a script without the flag", async () => {
    const { code, runs, text } = await run(`deploy ${operator.fleet.push("good")} --yes`);
    expect([code, runs, pinned(), operator.fleet.drained]).toEqual([1, [], 1, []]);
    expect(text).toMatch(/npx fleet deploy 2a{39} --wait-for-canary --yes --for \S+Z/);
  });

  it("keeps the old pin during the wait, and ends its drains after Ctrl-C", async () => {
    const { fleet } = operator;
    let during: unknown;
    jest.spyOn(fleet, "pause").mockImplementation((milliseconds) => {
      if (milliseconds < 1000) return;
      during = [pinned(), fleet.drained];
      process.emit("SIGINT");
    });
    const { code, runs, text } = await run(`deploy ${fleet.push("good")} --yes --wait-for-canary`);
    expect(during).toEqual([1, fleet.workers]);
    expect([code, runs, pinned(), fleet.drained]).toEqual([130, [], 1, []]);
    expect(text).toContain("every host keeps its release");
  });

  it("waits for a trainer after the only idle worker has proved dead", async () => {
    const { fleet } = operator;
    rest("w3");
    fleet.breakHost("w3");
    const { text } = await run(`deploy ${fleet.push("good")} --yes --wait-for-canary`);
    expect(text).toContain("Planning again");
    expect([pinned(), runsOn("h2"), runsOn("w1")]).toEqual([2, 2, 2]);
  });

  it("arms the trainers once a second canary has cleared the first one's rejection", async () => {
    const { fleet } = operator;
    const commit = fleet.push("crashing");
    await run(`deploy ${commit} --yes --wait-for-canary`);
    fleet.wait(10);
    fleet.qualities.set(commit, "good");
    await runWithMac(`deploy ${commit} --yes --wait-for-canary`);
    await run("up --yes --skip-preview");
    expect(nextJobsOn("w1", "w2", "w3")).toEqual([2, 2, 2]);
  });

  it("drains a worker again whose drain a colleague's run has ended", async () => {
    const { fleet } = operator;
    const drained: string[][] = [];
    jest.spyOn(fleet, "pause").mockImplementation((milliseconds) => {
      if (milliseconds < 1000) return;
      if (drained.push(fleet.drained) === 2) process.emit("SIGINT");
      void fleet.hosts.host("w2").run("pending", { action: "cancel" });
    });
    await run(`deploy ${fleet.push("good")} --yes --wait-for-canary`);
    expect(drained).toEqual([fleet.workers, fleet.workers]);
  });

  it("gives up if no host answers any more", async () => {
    const { fleet } = operator;
    jest.spyOn(fleet, "pause").mockImplementation(() => {
      for (const name of fleet.workers) fleet.hosts.withoutSsh.add(name);
    });
    const { code, text } = await run(`deploy ${fleet.push("good")} --yes --wait-for-canary`);
    expect([code, pinned()]).toEqual([1, 1]);
    expect(text).toMatch(/no host answers.*w1, w2, w3: the drain could not be ended/);
    fleet.wait(4);
    expect(fleet.drained).toEqual([]);
  });
});

describe("a rollback past a commit that the trainers have skipped", () => {
  beforeEach(async () => {
    const { fleet } = operator;
    fleet.resting.add("w3");
    fleet.endJob("w3");
    for (const quality of ["good", "good"] as const)
      await run(`deploy ${fleet.push(quality)} --yes`);
  });

  it("asks for the run apart from the rollback and the pin", async () => {
    const asked = answer(true, true, false);
    const { code, runs, text } = await run("rollback");
    expect(asked.map((question) => question.split(" ")[0])).toEqual(["Roll", "Put", "Deploy"]);
    expect([code, runs, pinned(), operator.fleet.drained]).toEqual([1, [], 2, []]);
    expect(text).toMatch(/To finish the rollback on w1, w2: npx fleet deploy 2a{39} --limit w1,w2/);
  });

  it("makes that run with --deploy, which a repeat does not undo", async () => {
    expect((await run("rollback --yes --deploy")).code).toBe(3);
    expect((await run("rollback --yes --write")).text).toContain("keeps its pending switch");
    for (const name of ["w1", "w2"]) operator.fleet.endJob(name);
    operator.fleet.wait(1);
    expect([pinned(), runsOn("w1"), runsOn("w2")]).toEqual([2, 2, 2]);
  });

  it("returns no named host to the withdrawn commit", async () => {
    await run("rollback --yes --write --limit h2,h3");
    await run("rollback --yes --write --limit w1");
    await run("up --yes --skip-preview");
    const { code, text } = await run("rollback w3 --yes --write");
    expect([code, runsOn("w3"), pinned()]).toEqual([1, 2, 2]);
    expect(text).toContain("its previous release was withdrawn");
  });
});

describe("a rollback while w1 and w2 train on the withdrawn commit", () => {
  beforeEach(async () => {
    rest("w3");
    await runWithMac(`deploy ${operator.fleet.push("good")} --yes`);
    expect(nextJobsOn("w1", "w2")).toEqual([2, 2]);
  });

  it("still takes back a trainer that the next deploy has not reached", async () => {
    const { fleet } = operator;
    await runWithMac("rollback --yes --write");
    fleet.hosts.withoutSsh.add("w1");
    await runWithMac(`deploy ${fleet.push("good")} --yes`);
    expect([runsOn("h1"), ...nextJobsOn("w1")]).toEqual([3, 1]);
  });

  it("drains a worker that cannot go back, and names the run that helps", async () => {
    const host = operator.fleet.hosts.host("w2");
    const [perform, error] = [host.run.bind(host), "its venv was removed"];
    const steps = [{ name: "previous release", status: "failed", error }];
    host.run = (phase, request) =>
      phase === "rollback"
        ? Promise.resolve({ ok: false, outcome: "failed", error, steps })
        : perform(phase, request);
    const { code, text } = await runWithMac("rollback --yes --write");
    expect([code, ...nextJobsOn("w2")]).toEqual([1]);
    const [, command = ""] = /npx fleet (deploy 1a{39} --limit w2)/.exec(text) ?? [];
    await run(`${command} --yes`);
    expect(nextJobsOn("w2")).toEqual([1]);
  });

  it("refuses the Mac's printed rollback once it has got the fix", async () => {
    expect((await run("rollback --yes --write")).text).toContain("npx fleet install h1 --rollback");
    await runWithMac(`deploy ${operator.fleet.push("good")} --yes`);
    const { code, text } = await run("install h1 --rollback");
    expect([code, runsOn("h1"), ...nextJobsOn("w1", "w2")]).toEqual([1, 3, 3, 3]);
    expect(text).toContain("its previous release was withdrawn");
  });

  it("keeps them drained if the fix fails on the Mac", async () => {
    await runWithMac("rollback --yes --write");
    failOnMac(3);
    await runWithMac(`deploy ${operator.fleet.push("good")} --yes`);
    expect([runsOn("h1"), ...nextJobsOn("w1")]).toEqual([3]);
    await run("rollback --yes --write");
    expect([runsOn("w1"), ...nextJobsOn("w2")]).toEqual([1, 1, 1]);
  });

  it("keeps a trainer drained if a later deploy misses it, and overtakes the fix", async () => {
    const { fleet } = operator;
    await runWithMac("rollback --yes --write");
    await runWithMac(`deploy ${fleet.push("good")} --yes`);
    fleet.hosts.withoutSsh.add("w1");
    await runWithMac(`deploy ${fleet.push("good")} --yes`);
    expect([runsOn("h1"), ...nextJobsOn("w1")]).toEqual([4]);
    fleet.hosts.withoutSsh.delete("w1");
    await run("up --yes --skip-preview");
    expect(nextJobsOn("w1")).toEqual([4]);
  });

  it("keeps them drained if the Mac alone goes back from the fix", async () => {
    await runWithMac("rollback --yes --write");
    await runWithMac(`deploy ${operator.fleet.push("good")} --yes`);
    await run("install h1 --rollback");
    expect([runsOn("h1"), ...nextJobsOn("w1")]).toEqual([1]);
    await run("rollback --yes --write");
    expect(nextJobsOn("w1", "w2")).toEqual([1, 1]);
  });

  it("refuses if the only host of the last deploy does not answer", async () => {
    const { fleet } = operator;
    await run(`deploy ${fleet.push("good")} --yes --limit w3`);
    fleet.hosts.withoutSsh.add("w3");
    const { text } = await run("rollback --yes --write");
    expect([runsOn("h2"), pinned()]).toEqual([2, 3]);
    expect(text).toMatch(/only w3 may have got.*npx fleet deploy 2a{39}/);
  });
});

it("ships no withdrawn setting in a rollback's run, and keeps that run part of the rollback", async () => {
  const { fleet, project } = operator;
  rest("w3");
  await runWithMac(`deploy ${fleet.push("good")} --yes`);
  project.pin = { ...project.pin, step: "9" };
  await runWithMac(`deploy ${fleet.push("good")} --yes`);
  const { runs, text } = await run("rollback --yes --write --deploy");
  expect(runs).toEqual([]);
  expect(text).toContain("To finish the rollback on w1, w2, restore the settings");
  await run(`deploy ${project.pin.commit} --limit w1,w2 --yes`);
  expect((await runWithMac("rollback --yes --write")).text).toMatch(/The rollback of .* goes from/);
  expect(nextJobsOn("w1", "w2")).toEqual([2, 2]);
});

it("holds a trainer that switches, or stops answering, while a rollback asks", async () => {
  const { fleet } = operator;
  rest("w3");
  await runWithMac(`deploy ${fleet.push("good")} --yes`);
  answer();
  const module = jest.requireMock<typeof prompts>("../../../../../cli/shared/terminal/confirm");
  jest.spyOn(module, "confirm").mockImplementationOnce(() => {
    fleet.hosts.withoutSsh.add("w2");
    return Promise.resolve(nextJobsOn("w1")[0] === 2);
  });
  const { code, text } = await run("rollback --write");
  expect(text).toMatch(/RESULT.* w1, w2 held it has changed since the plan/);
  expect([code, text]).toEqual([1, expect.stringContaining("To try again on w1, w2")]);
});

it("does not roll back to a commit that has split the fleet", async () => {
  const { fleet } = operator;
  rest("w3");
  const { text } = await run(`deploy ${pushSplit()} --yes`);
  expect(text).toContain("held h1: the run has ended with splits-fleet");
  expect(text).not.toContain("gets the release from its installer");
  await runWithMac(`deploy ${fleet.push("good")} --yes`);
  expect((await run("rollback --yes --write")).text).toMatch(/3aaaaaa to commit 1aaaaaa/);
});

it("installs no commit on the Mac with which the fleet is split", async () => {
  rest("w3");
  await run(`deploy ${pushSplit()} --yes`);
  const { code, text } = await run("install h1");
  expect([code, runsOn("h1")]).toEqual([1, 1]);
  expect(text).toContain("h2 has made itself a second leader");
});

it("cancels the switches to a commit that splits the fleet, also outside the limit", async () => {
  rest("w3");
  await runWithMac(`deploy ${pushSplit()} --yes --limit w*,h1`);
  const { text } = await run("up --yes --skip-preview --limit h2,h3");
  expect([runsOn("h1"), ...nextJobsOn("w1", "w2")]).toEqual([2, 1, 1]);
  expect(text).toContain("w1, w2: the pending switch is cancelled");
});

describe("fleet install names the trainers whose switch does not follow it", () => {
  beforeEach(async () => {
    rest("w3");
    await run(`deploy ${operator.fleet.push("good")} --yes`);
  });

  it("after a deploy that has missed one", async () => {
    const { fleet } = operator;
    fleet.hosts.withoutSsh.add("w1");
    await run(`deploy ${fleet.push("good")} --yes`);
    fleet.hosts.withoutSsh.clear();
    const { text } = await run("install h1");
    expect(nextJobsOn("w1", "w2")).toEqual([1, 3]);
    expect(text).toContain(" w1: runs other code, and will not switch by itself");
  });

  it("after a run that has changed only another host", async () => {
    operator.fleet.edit("w3", { p2p_port: 8799 });
    await run("up --yes --skip-preview --limit w3");
    expect((await run("install h1")).text).toContain("w1, w2: each runs other code");
    await run("up --yes --skip-preview");
    expect(nextJobsOn("w1", "w2")).toEqual([2, 2]);
  });
});

it("probes the fleet once for an installation that succeeds", async () => {
  const probe = jest.spyOn(operator.fleet.hosts, "probe");
  expect([(await run("install h1")).code, probe.mock.calls.length]).toEqual([0, 1]);
});

it("disarms the trainers if the Mac fails its check after its switch", async () => {
  const { fleet, project } = operator;
  rest("w3");
  const { text } = await project.run(["deploy", fleet.push("good"), "--yes"]);
  failOnMac(2);
  const ended = await run(/npx fleet (install h1.*)/.exec(text)?.[1]?.trim() ?? "");
  expect([ended.code, runsOn("h1"), ...nextJobsOn("w1", "w2")]).toEqual([1, 2, 1, 1]);
  expect(ended.text).toContain("w1, w2: the pending switch to this code is cancelled");
  await run("up --yes --skip-preview");
  expect(nextJobsOn("w1", "w2")).toEqual([1, 1]);
});

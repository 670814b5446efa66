/** What a rollback says and leaves behind when the pinned commit has got nowhere, or is still on trial. */

import "./standIns";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { duringRun, MOMENTS, runMeanwhile } from "./duringRun";
import { Operator } from "./operator";
import { type Ended } from "./project";

withoutWaiting();

let operator: Operator;

const run = (line: string) => operator.project.run(line.split(" "));
const pinned = () => parseInt(operator.project.pin.commit);
const runs = (...hosts: string[]) =>
  hosts.map((one) => parseInt(operator.fleet.commitOn(one) ?? ""));
const commandsOf = ({ text }: Ended) => text.match(/(?<=^ +npx fleet ).*/gm) ?? [];
const inOneLine = ({ text }: Ended) => text.replace(/\s+/g, " ");

function pinNew(kind: "good" | "idle"): string {
  const { fleet, project } = operator;
  project.pin = { ...project.pin, commit: fleet.push(kind) };
  return fleet.commits.head;
}

/** Deploys a new commit, and does this in the middle of its soak. */
async function inSoak(kind: "good" | "idle", other: () => Promise<unknown>): Promise<Ended> {
  const { fleet } = operator;
  const moment = MOMENTS.find(({ label }) => label === "during the soak");
  const deploy = () => run(`deploy ${fleet.push(kind)} --yes`);
  return (await duringRun(fleet, moment!, other, deploy)).result;
}

/** Installs commit 1, and deploys commit 2 to idle workers. */
async function install(settings = {}): Promise<void> {
  operator = new Operator();
  const { fleet, project } = operator;
  Object.assign(fleet.settings, settings);
  project.pin = { ...project.pin };
  await operator.install();
  for (const name of fleet.workers) fleet.resting.add(name);
  for (const name of fleet.workers) fleet.endJob(name);
  await run(`deploy ${fleet.push("good")} --yes`);
  await run("install h1");
  fleet.wait(5);
}

beforeEach(simulateDate);
afterEach(() => {
  operator.project.remove();
  jest.useRealTimers();
});

describe("after a merge that the canary has rejected", () => {
  beforeEach(async () => {
    await install();
    pinNew("idle");
    await run("up --yes --skip-preview");
  });

  it("offers both meanings as one step, with the flags that were given", async () => {
    const refusal = await run("rollback --yes --deploy --end-jobs --limit w* --stack test");
    expect([refusal.code, pinned(), ...runs("h2", "w1")]).toEqual([2, 3, 2, 2]);
    expect(inOneLine(refusal)).toMatch(
      /pins 3aaaaaa, which a canary has rejected.*under way goes on.*Ctrl-C.*Next: 1\. .* Or to /,
    );
    expect(commandsOf(refusal).map((one) => one.replace(/--for \S+/, "--for ID"))).toEqual([
      `deploy ${"2".padEnd(40, "a")} --yes --limit 'w*' --for ID --stack test`,
      "rollback --yes --write --deploy --end-jobs --limit 'w*' --for ID --stack test",
    ]);
  });

  it.each([
    [0, 2],
    [1, 1],
  ])("does what the printed command %d says", async (index, commit) => {
    const refusal = await run("rollback --yes --write");
    await run(commandsOf(refusal)[index] ?? "");
    expect([pinned(), ...runs("h2", "w1")]).toEqual([commit, commit, commit]);
  });

  it("still rolls named hosts back", async () => {
    await run("rollback w2 --yes");
    expect(runs("h2", "w2")).toEqual([2, 1]);
  });
});

describe("a rollback", () => {
  beforeEach(() => install());

  it("is repeated although a later merge has got nowhere", async () => {
    await run("rollback --yes --write");
    pinNew("good");
    expect(inOneLine(await run("rollback --yes"))).toMatch(/The rollback of .* to commit 1aaaaaa/);
  });

  describe("that is repeated at the start of the next deploy", () => {
    let [repeat, deploy] = [{} as Ended, {} as Ended];

    beforeEach(async () => {
      const { fleet } = operator;
      await run("rollback --yes --write");
      const moment = MOMENTS.find(({ label }) => label === "before the soak");
      const rollBack = async () => (repeat = await runMeanwhile(["rollback", "--yes", "--write"]));
      const ship = () => run(`deploy ${fleet.push("good")} --yes`);
      deploy = (await duringRun(fleet, moment!, rollBack, ship)).result;
    });

    it("keeps its pin, and both screens say what has become of the deploy", () => {
      expect([pinned(), ...runs("h2", "w1")]).toEqual([1, 3, 3]);
      expect(inOneLine(repeat)).toMatch(/only repeats.* pins 3aaaaaa.*under way goes on.*Ctrl-C/);
      expect(inOneLine(deploy)).toContain("was changed during the run, and pins 1aaaaaa now");
      expect(inOneLine(deploy)).not.toContain("Commit and push");
    });

    it.each([
      ["keeps the deploy", 0, 3],
      ["takes the deploy back", 1, 1],
    ])("is followed by a command that %s", async (_, index, commit) => {
      await run(`${commandsOf(deploy)[index]} --yes`.replace(/ --yes(?=.* --yes)/, ""));
      expect([pinned(), ...runs("h2", "w1")]).toEqual([commit, commit, commit]);
    });
  });

  it("takes back only the soak from a checkout that pins a third commit", async () => {
    const ended = await inSoak("good", async () => {
      const { pin } = operator.project;
      pinNew("good");
      await runMeanwhile(["rollback", "--yes"]);
      operator.project.pin = pin;
    });
    expect([ended.code, pinned(), ...runs("h2", "w1", "w2", "w3")]).toEqual([1, 2, 2, 2, 2, 2]);
  });

  it("keeps its pin if it goes further back than the stopped deploy would", async () => {
    const { id = "" } = operator.fleet.hosts.host("h2").releases.deploys.at(-1) ?? {};
    const ended = await inSoak("good", () =>
      runMeanwhile(["rollback", "--yes", "--write", "--for", id]),
    );
    expect([pinned(), ...runs("h2")]).toEqual([1, 1]);
    expect(inOneLine(ended)).toContain("pins 1aaaaaa again");
  });

  it("neither waits nor stops the run if it only shows its plan", async () => {
    let plan = "";
    await inSoak("good", async () => (plan = inOneLine(await runMeanwhile(["rollback", "-n"]))));
    expect(plan).toMatch(/A run is under way.* w1 roll back .*from commit 3aaaaaa to 2aaaaaa/);
    expect([pinned(), ...runs("h2", "w1")]).toEqual([3, 3, 3]);
  });

  it("does not call a canary rolled back that has rejected the code itself", async () => {
    let text = "";
    await inSoak("idle", async () => (text = inOneLine(await runMeanwhile(["rollback", "-y"]))));
    expect(text).not.toContain("done rolled back");
    expect([pinned(), ...runs("h2", "w1")]).toEqual([2, 2, 2]);
  });

  it("takes the deploy before a rejected attempt back", async () => {
    await inSoak("idle", () => Promise.resolve());
    await run("rollback --yes --write");
    expect([pinned(), ...runs("h2", "w1")]).toEqual([1, 1, 1]);
  });

  it("does not wait long for one worker that claims to be switching", async () => {
    const { hosts } = operator.fleet;
    const deploy = hosts.host("w1").releases.deploys.at(-1) ?? null;
    const switching = { digest: "new", commit: operator.project.pin.commit, deploy };
    hosts.moreFacts = (name, { release }) =>
      name === "w1"
        ? { release: { ...release, switching: { ...switching, otherPackages: false } } }
        : {};
    const began = Date.now();
    const ended = await run("rollback --yes --write");
    expect(inOneLine(ended)).toContain("w1 held it is still switching");
    expect([ended.code, ...runs("h2", "w1", "w2")]).toEqual([1, 1, 2, 1]);
    expect(Date.now() - began).toBeLessThan(5 * 60_000);
  });
});

it("takes no move of the leader for a deploy if it restarts the trainers' services too", async () => {
  await install({ services: { notes: { command: ["sleep", "1d"], hosts: ["w*"] } } });
  const { fleet } = operator;
  fleet.resting.clear();
  fleet.wait(5);
  for (const leader of ["h2", "h3"]) {
    fleet.leader = leader;
    await run("up --yes --skip-preview");
    fleet.wait(5);
  }
  await run("rollback --yes --write");
  expect([pinned(), ...runs("h2", "h3")]).toEqual([1, 1, 1]);
});

/** Code does not go back, or come back, unless somebody asks for that. A hold on it keeps nothing else from the Mac. */

import "./standIns";
import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { NODES } from "../../../../../components/host/forwarderNames";
import { packagesOf } from "../../../../../lab/simulation/host";
import { withoutWaiting } from "../../../stack";
import { simulateDate } from "../../search";
import { Operator } from "./operator";
import { commandsIn } from "./screen";

withoutWaiting();

let operator: Operator;

async function run(line: string) {
  const { code, text } = await operator.project.run(line.split(" "));
  if (process.env["WALK_LOG"]) process.stderr.write(`\n== fleet ${line}: ${code}\n${text}`);
  operator.fleet.wait(1);
  return { code, text: text.replace(/\s+/g, " "), commands: commandsIn(text) };
}

const up = () => run("up --yes --skip-preview");
const commits = () =>
  operator.fleet.names.map((one) => parseInt(operator.fleet.commitOn(one) ?? "")).join("");
const pin = (commit: string) => (operator.project.pin = { ...operator.project.pin, commit });

function git(...words: string[]): string {
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
  const options = { cwd: operator.project.folder, encoding: "utf8", stdio: "pipe" } as const;
  return execFileSync("git", [...identity, ...words], options);
}

function commitPin(commit: string): void {
  pin(commit);
  git("add", "Pulumi.test.yaml");
  git("commit", "-m", "Pin");
}

beforeEach(async () => {
  simulateDate();
  operator = new Operator();
  for (const name of operator.fleet.workers) operator.fleet.resting.add(name);
  await operator.install();
});
afterEach(() => {
  operator.project.remove();
  jest.useRealTimers();
});

describe("a checkout that pins the commit before the last fleet deploy", () => {
  let [old, deployed] = ["", ""];

  beforeEach(async () => {
    [old, deployed] = [operator.project.pin.commit, operator.fleet.push("good")];
    await run(`deploy ${deployed} --yes`);
    await run("install h1");
    pin(old);
  });

  it("is held without a repository, on the Mac too, until fleet deploy names the commit", async () => {
    const { code, text, commands } = await up();
    expect([code, commits()]).toEqual([1, "222222"]);
    expect(text).toContain("a later fleet deploy has pinned 2aaaaaa");
    await run("install h1");
    expect(commits()).toBe("222222");
    const back = commands.find(([verb]) => verb === "deploy") ?? [];
    expect((await run(`${back.join(" ")} --yes`)).text).toContain("goes back to 1aaaaaa");
    expect(commits()).toBe("211111");
  });

  it("is held if only another branch has had that deploy, and still revokes a worker", async () => {
    git("init", "--initial-branch=main");
    commitPin(old);
    git("switch", "--create", "colleague");
    commitPin(deployed);
    git("switch", "main");
    operator.fleet.retire("w3");
    expect((await up()).commands[0]?.slice(0, 2)).toEqual(["install", "h1"]);
    await run("install h1");
    expect(commits()).toBe("22222");
    const hasWorker = (name: string) => {
      const { nodes } = JSON.parse(operator.fleet.hosts.host(name).text(NODES) ?? "") as {
        nodes: object;
      };
      return "w3" in nodes;
    };
    expect(operator.fleet.names.filter(hasWorker)).toEqual([]);
  });

  it("ships after a revert, also if a merged branch has both edits", async () => {
    git("init", "--initial-branch=main");
    commitPin(old);
    git("switch", "--create", "colleague");
    commitPin(deployed);
    commitPin(old);
    git("switch", "main");
    git("merge", "--no-ff", "colleague", "-m", "Merge");
    expect((await up()).text).toContain("went back to 1aaaaaa");
    expect(commits()).toBe("211111");
  });

  it("ships from a shallow clone", async () => {
    git("init", "--initial-branch=main");
    commitPin(old);
    git("clone", "--bare", "--depth=1", `file://${operator.project.folder}`, "shallow");
    rmSync(join(operator.project.folder, ".git"), { recursive: true });
    writeFileSync(join(operator.project.folder, ".git"), "gitdir: shallow\n");
    await up();
    expect(commits()).toBe("211111");
  });
});

it("ships the pin before a merge, which no fleet deploy has replaced", async () => {
  const old = operator.project.pin.commit;
  pin(operator.fleet.push("good"));
  await up();
  pin(old);
  await up();
  expect(commits()).toBe("111111");
});

it("lets a Mac take the lead on its own code while the pin is withdrawn", async () => {
  const { fleet } = operator;
  fleet.leader = "h2";
  for (const line of [
    "up --yes",
    "install h1",
    `deploy ${fleet.push("good")} --yes`,
    "rollback --yes",
  ])
    await run(line);
  fleet.hosts.faults.set("h2", "off");
  fleet.leader = "h1";
  const [first = []] = (await up()).commands;
  expect((await run(first.join(" "))).text).toContain("on the code that it ran before");
  expect([fleet.variableOn("h1", "RINGRIFT_IS_COORDINATOR"), commits()]).toEqual([
    "true",
    "111111",
  ]);
});

/** Lets the hosts report other packages as drift, and take them as a new version, like payload/agent/release/versions.py. */
function giveVenvs(): void {
  const { hosts } = operator.fleet;
  const { moreFacts } = hosts;
  hosts.moreFacts = (name, facts) => {
    const { active, releases } = hosts.host(name);
    const isOther = facts.jobs.packages !== active?.packages;
    const changes = isOther ? [{ what: "requirements", want: "installed", is: "edited" }] : [];
    const otherPackages = releases.previous?.packages !== active?.packages;
    const previous = facts.release.previous && { ...facts.release.previous, otherPackages };
    const own = { jobs: { ...facts.jobs, changes }, release: { ...facts.release, previous } };
    return { ...moreFacts?.(name, facts), ...(name !== "h1" && own) };
  };
  for (const host of hosts.all()) {
    const perform = host.run.bind(host);
    host.run = async (phase, request) => {
      const before = host.active!;
      const answer = await perform(phase, request);
      if (phase !== "activate" || host.active?.packages === before.packages) return answer;
      const release = { ...before.release, user: "with another venv" };
      host.releases.confirm(host.active!, { ...before, digest: "", release });
      host.releases.previous = before;
      return answer;
    };
  }
}

it("holds the packages that a rollback has withdrawn, and ships others", async () => {
  const { fleet, project } = operator;
  const require = (line: string) => {
    fleet.settings["requirements"] = [line];
    project.pin = { ...project.pin };
    return up();
  };
  const hasTorch = (version: string): boolean =>
    fleet.hosts.host("w2").active?.packages ===
    packagesOf({ ...fleet.hosts.host("w2").prepared!.python, requirements: { list: [version] } });
  giveVenvs();
  await require("torch==2.8.0");
  await require("torch==2.9.0");
  await run("rollback --yes");
  expect((await up()).text).toContain("a rollback has withdrawn these settings");
  expect(hasTorch("torch==2.8.0")).toBe(true);
  await require("torch==2.8.1");
  expect(hasTorch("torch==2.8.1")).toBe(true);
});

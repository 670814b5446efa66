/** Lists what can happen next on the team's day. */

import { type Weighted } from "../../search";
import { type Operator } from "./operator";

export interface Event {
  readonly label: string;
  readonly happen: () => unknown;
}

const event = (label: string, happen: () => unknown): Event => ({ label, happen });

const when = (isPossible: boolean, ...events: Event[]): Event[] => (isPossible ? events : []);

const each = (names: readonly string[], words: string, happen: (name: string) => unknown) =>
  names.map((name) => event(words.replace("HOST", name), () => happen(name)));

/** The screens shorten longer lists of hosts. */
const MOST_WORKERS = 5;

export function changes(operator: Operator): Weighted<Event>[] {
  const { fleet } = operator;
  const { resting, broken } = fleet;
  const sound = fleet.workers.filter((name) => fleet.commitOn(name) && !broken.has(name));
  const busy = sound.filter((name) => fleet.hasJob(name));
  const next = `w${fleet.workers.length + fleet.retired.size + 1}`;
  const rental = fleet.workers.length < MOST_WORKERS ? [next] : [];
  const { withoutSsh } = fleet.hosts;
  const retirable = sound.length > 2 && fleet.retired.size === 0 ? sound : [];
  const rest = (name: string): void => {
    resting.add(name);
    fleet.endJob(name);
  };
  const breakHost = (name: string): void => {
    fleet.edit(name, {});
    fleet.breakHost(name);
  };
  const breakable = broken.size === 0 ? [...sound, ...rental] : [];
  const mayInstall = operator.forMac !== undefined && operator.isPinDeployed;
  return [
    [resting.size === 0 ? 8 : 1, each(busy, "HOST rests", rest)],
    [
      1,
      when(
        resting.size > 0,
        event("the queue fills", () => resting.clear()),
      ),
    ],
    [4, each(busy, "HOST finishes", (name) => fleet.endJob(name))],
    [
      3,
      when(
        mayInstall,
        event("install the Mac", () => operator.installMac()),
      ),
    ],
    [2, [event("two hours pass", () => operator.wait(120))]],
    [1, [event("half a day passes", () => operator.wait(12 * 60))]],
    [1, each(rental, "rent HOST", (name) => fleet.edit(name, {}))],
    [1, each(breakable, "HOST never starts", breakHost)],
    [3, each(withoutSsh.size === 0 ? sound : [], "HOST loses SSH", (name) => withoutSsh.add(name))],
    [2, each([...withoutSsh], "HOST answers again", (name) => withoutSsh.delete(name))],
    [1, each(retirable, "retire HOST", (name) => fleet.retire(name))],
  ];
}

export function commands(operator: Operator): Weighted<Event>[] {
  const { fleet, project } = operator;
  const { commits, qualities } = fleet;
  const deploy = (commit: string, ...flags: string[]) =>
    operator.follow(["deploy", commit, ...flags]);
  const upWith = (edit: object) => {
    project.pin = { ...project.pin, ...edit };
    return operator.type(["up"]);
  };
  const kinds = ["good", "good", "good", "idle", "crashing"] as const;
  const earlier = commits.all.filter(
    (commit) => commit !== project.pin.commit && qualities.get(commit) === "good",
  );
  const sound = fleet.workers.filter(
    (name) => fleet.commitOn(name) && !fleet.broken.has(name) && fleet.isReachable(name),
  );
  const limits = [...sound, ...sound.map((name) => `${name},h2`).slice(-1), "w*"];
  const step = String(operator.labels.length + 1);
  const rollback = ["rollback", "--write"];
  const deployReadme = event("deploy README", () => deploy(fleet.push("README")));
  return [
    [10, kinds.map((kind) => event(`deploy ${kind}`, () => deploy(fleet.push(kind))))],
    [
      1,
      [event("deploy crashing and stop", () => operator.type(["deploy", fleet.push("crashing")]))],
    ],
    [2, when(qualities.get(commits.head) === "good", deployReadme)],
    [3, each(limits, "deploy good on HOST", (name) => deploy(fleet.push("good"), "--limit", name))],
    [1, earlier.map((one) => event(`deploy ${parseInt(one)} again`, () => deploy(one)))],
    [2, [event("up", () => upWith({}))]],
    [1, each(sound, "up on HOST", (name) => operator.type(["up", "--limit", name]))],
    [2, kinds.map((one) => event(`pin ${one} and up`, () => upWith({ commit: fleet.push(one) })))],
    [
      2,
      when(
        operator.isPinDeployed,
        event("edit a setting and up", () => upWith({ step })),
      ),
    ],
    [4, [event("roll back", () => operator.follow(rollback))]],
    [1, [event("roll back with a run", () => operator.follow([...rollback, "--deploy"]))]],
    [1, [event("roll back and stop", () => operator.type(rollback))]],
    [1, each(sound, "roll back HOST", (name) => operator.type(["rollback", name]))],
    [1, [event("deploy good and stop", () => operator.type(["deploy", fleet.push("good")]))]],
    [
      1,
      [event("a colleague deploys", () => operator.asColleague(() => deploy(fleet.push("good"))))],
    ],
    [
      1,
      [
        event("a colleague rolls back", () =>
          operator.asColleague(() => operator.follow(rollback)),
        ),
      ],
    ],
    [
      4,
      operator.printed.map((words) =>
        event(`run the printed ${words[0]}`, () => operator.runPrinted(words)),
      ),
    ],
  ];
}

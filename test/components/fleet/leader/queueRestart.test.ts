import { type CommandDecision } from "../../../../components/fleet/conditions/commandDecision";
import {
  endQueueRestart,
  planQueueRestart,
} from "../../../../components/fleet/leader/queueRestart";
import { type RunStart } from "../../../../components/fleet/run/hooks";
import { type Task, type TaskResult } from "../../../../components/fleet/run/task";
import { type UnknownHosts } from "../../../../components/fleet/state/leader";
import { defer, hold } from "../decisions";
import { daemon } from "./daemons";

const NOW = Date.UTC(2026, 0, 1) / 1000;
const NEEDED: CommandDecision = { kind: "needed", drift: [], nonce: "n" };
const IN_ORDER: CommandDecision = { kind: "in-order" };

const task = (name: string, decision: CommandDecision, more: object = {}) =>
  ({
    name,
    prepare: { decision: NEEDED },
    activate: { spec: { state: "present" }, decision },
    ...more,
  }) as Task;
/** Its daemon has run for 600 s. */
const leader = (more: object = {}, refusedWork: string[] = []) =>
  task("hub", IN_ORDER, {
    facts: { ...daemon("hub", { leader: "hub" }), refusedWork },
    keepsRunning: true,
    ...more,
  });
const starting = task("new", NEEDED);
const running = task("new", IN_ORDER, { facts: daemon("new") });

interface Stack {
  readonly before?: readonly string[];
  readonly numbers?: Record<string, number>;
  readonly unknownHosts?: UnknownHosts;
  readonly config?: object;
}

function plan(tasks: Task[], { before = ["hub"], numbers = {}, unknownHosts, config }: Stack = {}) {
  const hosts = new Map([
    ["hub", {}],
    ["new", {}],
  ]);
  return planQueueRestart(tasks, {
    config: { onboarding: "automatic", inventoryCopy: "without-ssh", limit: [], ...config },
    plan: { coordinator: "hub", hosts },
    shardPlan: { hosts },
    previous: {
      hosts: Object.fromEntries(before.map((one) => [one, {}])),
      numbers,
      leader: { unknownHosts },
    },
    now: "n",
  } as unknown as RunStart);
}
const BOTH = { before: ["hub", "new"] };

describe("the leader's restart for new hosts", () => {
  it("is not planned for a host that moves here from another shard", () => {
    const tasks = [leader(), running];
    expect(plan(tasks, { numbers: { hub: 1, new: 2 } })).toEqual({
      tasks,
      unknown: {},
      asking: [],
    });
  });

  it.each<[string, Task[], Stack]>([
    ["a host that this run adds", [leader(), starting], {}],
    [
      "a host that was added earlier, and starts now",
      [leader(), starting],
      { ...BOTH, unknownHosts: { new: NOW - 599 } },
    ],
    [
      "a host that its copy has lacked",
      [leader(), running],
      { ...BOTH, unknownHosts: { new: null } },
    ],
    ["another stack's host that it has refused", [leader({}, ["new", "stranger"])], BOTH],
  ])("is planned for %s", (_, tasks, stack) => {
    expect(plan(tasks, stack).tasks[0]).toMatchObject({
      restartsFor: ["new"],
      keepsRunning: false,
      activate: { spec: { restart: true }, decision: { kind: "needed" } },
    });
  });

  it.each<[string, Task[], Stack]>([
    ["without the setting", [leader(), starting], { config: { onboarding: "manual" } }],
    ["without a copy", [leader(), starting], { config: { inventoryCopy: "none" } }],
    ["outside p2p:limit", [leader(), starting], { config: { limit: ["new"] } }],
    ["without an earlier run", [leader(), running], { before: [] }],
    ["for a known host that is installed again", [leader(), starting], BOTH],
    ["for a host that is switched off", [leader()], {}],
    ["for a host that cannot start", [leader(), task("new", hold("no key"))], {}],
    ["for a node that is not in the inventory", [leader({}, ["stranger"]), running], BOTH],
    ["while its copy is held", [leader({ prepare: { decision: hold("x") } }), starting], {}],
    ["after a restart by hand", [leader(), running], { ...BOTH, unknownHosts: { new: NOW - 601 } }],
    [
      "beside a restart for another reason",
      [leader({ activate: starting.activate, keepsRunning: false }), starting],
      {},
    ],
  ])("is not planned %s", (_, tasks, stack) => {
    expect(plan(tasks, stack).tasks).toEqual(tasks);
  });

  const verdict = (ok: boolean) => ({ kind: "verdict", verdict: { ok, outcome: "ok" } });
  const NOT_RUN = { kind: "not run" };
  const WAITS = "the leader hub gives no training to new until a later up restarts it";
  const LAST = "the leader hub last, so that its queue gives work to new";

  it.each([
    ["a preview", true, [NOT_RUN, NOT_RUN, NEEDED], {}, `up restarts ${LAST}`],
    ["a restart", false, [verdict(true), verdict(true), NEEDED], {}, `up has restarted ${LAST}`],
    ["a deferral", false, [verdict(true), NOT_RUN, defer("x")], { new: NOW }, WAITS],
    ["a failed copy", false, [verdict(false), NOT_RUN, hold("x")], { new: null }, WAITS],
  ])(
    "reports and remembers %s",
    (_, isPreview, [prepare, activate, activateDecision], unknown, text) => {
      const restart = plan([leader(), starting]);
      const tasks = new Map(restart.tasks.map((one) => [one.name, one]));
      const results = new Map([["hub", { prepare, activate, activateDecision } as TaskResult]]);
      expect(endQueueRestart(restart, "hub", { tasks, results }, isPreview)).toEqual({
        unknown,
        notices: [text],
        ...(text === WAITS && { isRefusing: true }),
      });
    },
  );
});

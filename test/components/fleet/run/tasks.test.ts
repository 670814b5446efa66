import { readConfig } from "../../../../components/fleet/resources/config";
import { correctedGoal, makeGoals, type GoalOptions } from "../../../../components/fleet/run/goals";
import { makeTask } from "../../../../components/fleet/run/tasks";
import { isForeign, machineOf } from "../../../../components/host/machine";
import { loadInventory } from "../../../../hosts/inventory";
import { factsInOrder } from "../../../../lab/simulation/factsInOrder";
import { inventoryOf } from "../../../bench/syntheticInventory";
import { NO_SETTINGS } from "../../noSettings";

const { plan } = loadInventory(inventoryOf(4), "hosts.yaml");
if (!plan) throw new Error("no plan");
const options: GoalOptions = {
  config: readConfig(NO_SETTINGS),
  inventory: null,
  token: null,
};
const goal = makeGoals(plan, options).find(({ activate }) => activate.state === "present");
if (goal?.prepare.state !== "present" || goal.activate.state !== "present")
  throw new Error("nobody is deployed");
const host = plan.hosts.get(goal.name);
const clean = factsInOrder(goal.prepare, goal.activate);
const OLD = "/etc/ringrift/cluster-token-0123456789abcdef";

describe("a host without secrets", () => {
  it("has no command for secrets", () => {
    expect(goal.secrets).toBeUndefined();
    expect(correctedGoal(goal, host, clean, options)?.secrets).toBeUndefined();
  });

  it("removes those of an earlier configuration", () => {
    const facts = { ...clean, secrets: { [OLD]: { digest: "d", mode: "0600", owner: "root" } } };
    const corrected = correctedGoal(goal, host, facts, options);
    expect(corrected?.secrets).toBeUndefined();
    const probe = { class: "ready", facts, milliseconds: 1 } as unknown as Parameters<
      typeof makeTask
    >[1];
    const task = corrected && makeTask(corrected, probe, { limit: [], takeover: false }, "now");
    expect(task?.prepare.decision).toEqual({
      kind: "needed",
      drift: [
        {
          kind: "secret",
          name: OLD,
          presence: "unwanted",
          what: OLD,
          want: "absent",
          is: "present",
        },
      ],
      nonce: "now",
    });
  });
});

it("leaves out of the last run's findings what an up changes", () => {
  const installed = { ...clean, tailnet: { ours: true, backend: "Running" } } as typeof clean;
  expect(machineOf(installed)).toEqual(machineOf({ ...clean, tailnet: null }));
  const foreign = { ...clean, tailnet: { ours: false, backend: "Stopped" } } as typeof clean;
  expect(isForeign(machineOf(foreign))).toBe(true);
});

it("is looked at with what the last run found there", () => {
  const facts = { ...clean, init: "none" as const };
  expect(correctedGoal(goal, host, facts, options)?.activate).toMatchObject({
    release: { manager: "own" },
  });
  const again = { ...options, machines: { [goal.name]: machineOf(facts) } };
  const [known] = makeGoals(plan, again).filter(({ name }) => name === goal.name);
  expect(known?.activate).toMatchObject({ release: { manager: "own" } });
  expect(known && correctedGoal(known, host, facts, again)).toBeUndefined();
});

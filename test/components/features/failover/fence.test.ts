import { failoverSeconds, fenceOf } from "../../../../components/features/failover/fence";
import { servicesPart } from "../../../../components/features/services/part";
import { readSettings } from "../../../../components/fleet/settings/fleetSettings";
import { listNodes } from "../../../../components/fleet/state/nodes/list";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { FAILOVER, inventoryText, planned } from "./fleet";

const ON = {
  repair: "on",
  standby: "b",
  failover: "on",
  services: '{"loop": {"hosts": "leader", "command": ["loop"]}}',
};

function settingsOf(changes: Record<string, string | undefined> = {}) {
  const given: Record<string, string | undefined> = { ...ON, ...changes };
  return readSettings({ names: Object.keys(given), get: (name) => given[name] }).settings;
}

it("ends a minute before the default failover, and is in the list of nodes", () => {
  const { plan } = planned();
  const { head } = listNodes(plan, { nodes: {}, entry: null }, 1, fenceOf(settingsOf(), plan));
  expect(head.leader).toEqual({
    node: "a",
    term: 1,
    fence: { seconds: 840, standby: "b", witnesses: ["b", "c"], quorum: 2 },
  });
});

it.each([
  [15, 30, 60],
  [100, 50, 100],
  [300, 240, 300],
])("with afterSeconds %d ends after %d s, and a failover waits %d s", (afterSeconds, ...times) => {
  const settings = settingsOf({ failover: JSON.stringify({ afterSeconds }) });
  const wait = settings.failover && failoverSeconds(settings.failover);
  expect([fenceOf(settings, planned().plan)?.seconds, wait]).toEqual(times);
});

it.each([
  ["if it is turned off", { failover: '{"fence": false}' }, planned()],
  ["without p2p:repair", { repair: undefined }, planned()],
  ["without a standby", { standby: undefined }, planned()],
  ["with a standby that cannot lead", { standby: "w" }, planned()],
  ["with two voters", {}, planned(inventoryText({ p2p_voters: ["a", "b"] }))],
  ["after a failover", { standby: "c" }, planned(inventoryText(), FAILOVER)],
])("does not exist %s", (_, changes, { plan }) => {
  expect(fenceOf(settingsOf(changes), plan)).toBeUndefined();
});

it("changes the leader's services only when it is turned on", () => {
  const leader = planned().plan.hosts.get("a") as DeployHostPlan;
  const keys = (isFenced: boolean) =>
    Object.keys(
      servicesPart(settingsOf().services, leader, isFenced).teamServices?.[0]?.program ?? {},
    );
  expect(keys(false)).toEqual(["argv", "environment", "leader"]);
  expect(keys(true)).toEqual([...keys(false), "fence"]);
});

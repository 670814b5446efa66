/** After its restarts, a run asks only the daemons who leads. That has to find a broken leadership too. */

import { type Facts } from "../../components/host/facts";
import { SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

/**
 * Edits a setting that restarts every daemon, after which these hosts lead.
 * @param isEarly they do so before the restarts too
 */
async function restartWith(leaders: readonly string[], isEarly = false) {
  const stack = new SimulatedStack(["h1", "h2", "h3", "w1"]);
  await stack.up();
  stack.hosts.beginRun();
  stack.settings["env"] = { EDITED: "1" };
  stack.hosts.moreFacts = (name, { health, status }): Partial<Facts> => {
    if ((!isEarly && stack.hosts.started.length < 4) || !health || !status) return {};
    const role = leaders.includes(name) ? "leader" : "follower";
    const leaderId = role === "leader" ? name : (leaders[0] ?? null);
    return {
      health: { ...health, role, leaderId, uptimeSeconds: 900 },
      status: { ...status, role, leaderId, effectiveLeaderId: leaderId },
    };
  };
  const probe = jest.spyOn(stack.hosts, "probe");
  return { stack, probe };
}

it.each([
  [["h1"], "one", "green"],
  [["h1", "h2"], "several", "red"],
])("finds that %j lead", async (leaders, state, light) => {
  const { stack, probe } = await restartWith(leaders);
  const { recap } = await stack.up();
  expect([recap.leader?.state, recap.leader?.leaders, recap.light]).toEqual([
    state,
    leaders,
    light,
  ]);
  const [lastTargets = []] =
    probe.mock.calls.filter(([targets]) => targets.length === 4).at(-1) ?? [];
  expect(lastTargets.map(({ request }) => request.daemonOnly)).toEqual([true, true, true, true]);
});

it("finds that nobody leads, if only followers have restarted", async () => {
  const { stack } = await restartWith([], true);
  const { recap } = await stack.up({ P2P_LIMIT: "h2,w1" });
  expect([...stack.hosts.started].sort()).toEqual(["h2", "w1"]);
  expect([recap.leader?.state, recap.light]).toEqual(["none", "red"]);
});

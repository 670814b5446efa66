import { forwardedPortNotices } from "../../components/features/paths/firewall/feature";
import { type RunEnd } from "../../components/fleet/run/hooks";
import { verdictSchema } from "../../components/host/verdict";

it("names forwarded ports by the newest that each host has told", () => {
  const open = { forwardedPorts: [8050] };
  const probed = { facts: { firewall: open } };
  const ended = (ok: boolean, more = {}) => ({
    activate: { kind: "verdict", verdict: verdictSchema.parse({ phase: "activate", ok, ...more }) },
  });
  const tasks = { idle: probed, started: {}, mended: probed, failed: probed, plain: {} };
  const results = { started: ended(true, open), mended: ended(true), failed: ended(false) };
  const end = { tasks: new Map(Object.entries(tasks)), results: new Map(Object.entries(results)) };
  expect(forwardedPortNotices(end as unknown as RunEnd).map(({ reason }) => reason)).toEqual([
    expect.stringMatching(/^idle, started, failed: our firewall cannot guard port 8050,/),
  ]);
});

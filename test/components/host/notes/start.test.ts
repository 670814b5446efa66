import { judgeFleet } from "../../../../cli/shared/health/fleetStatus";
import { type Facts } from "../../../../components/host/facts";
import { startWarnings } from "../../../../components/host/notes/start";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { planOf } from "../plans";
import { FACTS } from "../probe/facts";

const warnings = (want: string, is: string, startFile?: "gone") =>
  startWarnings({
    service: null,
    upkeep: { changes: [{ what: "x", want, is, startFile }], enforces: [] },
  });

test("status names a file that the daemon's next start needs, and no other upkeep", () => {
  expect(warnings("known to start", "/srv/a.py is gone", "gone")).toEqual([
    "may not start again: /srv/a.py is gone; run up, which tests whether the daemon can start",
  ]);
  expect(warnings("known to start", "not checked yet")).toEqual([]);
  expect(warnings("500", "0")).toEqual([]);
});

test.each([
  ["/srv/a.py is gone (and 2 more)", true, "DEGRADED", "gone"],
  ["/srv/a.py was changed", false, "DEGRADED", "changed"],
  ["/srv/a.py was changed", true, "HEALTHY", "changed"],
  ["not checked yet", false, "HEALTHY", undefined],
])("a running daemon where %s, after a run with ok: %s, is %s", (is, ok, state, startFile) => {
  const host = planOf({ name: "h1" });
  const facts = {
    ...FACTS,
    service: { state: "running", alterations: [] },
    health: { status: 200, nodeId: "h1" },
    lastRun: { phase: "prepare", ok },
    upkeep: { changes: [{ what: "x", want: "known to start", is, startFile }], enforces: [] },
  } as unknown as Facts;
  const voters = { declared: [], effective: [], quorum: 0 };
  const plan = { voters, coordinator: null, hosts: new Map() } as unknown as FleetPlan;
  const probes = new Map([["h1", { class: "ready", facts, milliseconds: 1 } as const]]);
  expect(judgeFleet([host], probes, plan).hosts).toMatchObject([{ state }]);
});

test("a crashed daemon gets one cause, of the several that one up mends", () => {
  const service = { state: "failed", edited: true, alterations: [{ fault: "unsupervised" }] };
  const changes = [{ what: "x", want: "", is: "/srv/a.py is gone", startFile: "gone" }];
  expect(startWarnings({ service, upkeep: { changes } } as unknown as Facts)).toEqual([
    "since its last start: /srv/a.py is gone; run up, which tests whether the daemon can start",
  ]);
});

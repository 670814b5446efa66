import { stateOf } from "../../../../components/fleet/report/state";
import { compareDaemon } from "../../../../components/host/compare";
import { diskWarnings } from "../../../../components/host/notes/disk";
import { DAEMON_CASES, exportedSamples, NODE, PSUTIL, type Sample } from "./daemonCases";

// test/lab/monitoring/tools.e2e.test.ts runs the same cases through Prometheus' rules.

describe("status, preview and the exporter", () => {
  let exported: Sample[][];
  beforeAll(() => {
    exported = exportedSamples();
  });

  it.each(DAEMON_CASES.map((one, index) => ({ ...one, index })))(
    "call a daemon that $name $state",
    ({ facts, state, index }) => {
      const labels = (metric: string) => exported[index]?.find(([name]) => name === metric)?.[1];
      const status = stateOf(NODE, { class: "ready", facts, milliseconds: 1 });
      expect([status.state, labels("p2p_daemon_state")?.["state"]]).toEqual([state, state]);
      expect(compareDaemon(NODE, facts).length === 0).toBe(state === "HEALTHY");
      const error = labels("p2p_daemon_error_info");
      expect([error?.["error"] === PSUTIL, error?.["kind"] === "missing-module"]).toEqual(
        Array(2).fill(status.detail === PSUTIL),
      );
    },
  );
});

it("a disk is nearly full before the daemon's clean-up begins", () => {
  const disk = [
    { path: "/", freeBytes: 150, totalBytes: 1000 },
    { path: "/workspace", freeBytes: 149, totalBytes: 1000 },
    { path: "/virtual", freeBytes: 0, totalBytes: 0 },
  ];
  expect(diskWarnings({ disk })).toEqual([
    "the disk of /workspace has less than 15 % free: from 88 % of its data's disk, the daemon deletes selfplay older than seven days, copied or not, and small or merged folders of data/games/synced",
  ]);
});

/** What `fleet deploy` advises for a host that trains, from the recap of a run on simulated hosts. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Deployment } from "../../../cli/deploy/deployment";
import { renderEnding } from "../../../cli/deploy/recapText";
import { type RunRecap } from "../../../components/fleet/report/commits";
import { recapVariable } from "../../../components/fleet/report/recapFile";
import { withoutWaiting } from "../../simulation/stack";
import { ReleasingFleet } from "../../simulation/walk/releases/fleet";

const folder = mkdtempSync(join(tmpdir(), "busy-hosts-"));
afterAll(() => rmSync(folder, { recursive: true }));
withoutWaiting();

it.each([
  ["no further run for a worker that switches by itself", ["w1"], false],
  ["another run if a voter trains too", ["w1", "h5"], true],
])("advises %s", async (_, busy, isAdvised) => {
  const [fleet, file] = [new ReleasingFleet(), join(folder, "recap.json")];
  fleet.settings["busyWorkers"] = "drain";
  await fleet.deploy();
  const { pinned } = fleet;
  const target = { commit: fleet.commit("good"), name: null };
  for (const name of busy) fleet.hosts.faults.set(name, "training");
  await fleet.up({ [recapVariable("up")]: file });
  const result = JSON.parse(readFileSync(file, "utf8")) as RunRecap;
  const deployment = { target, pinned, stackFlag: "" } as Deployment;
  const text = renderEnding(deployment, { pin: "new", result }, 200);
  expect(text).toContain("switches by itself");
  expect(text.includes("To update the other hosts")).toBe(isAdvised);
});

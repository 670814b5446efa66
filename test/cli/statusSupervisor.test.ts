import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { MockFleet, NAMES } from "./mockFleet";

const hosts = new MockFleet();
beforeAll(() => hosts.start());
afterAll(() => hosts.close());

it("fleet status finds the daemon under another supervisor than the plan's, as up does", async () => {
  hosts.reset();
  // A bare container, in which `up` has installed a supervisord of its own; and one that came with supervisord.
  hosts.change("w1", { init: "none", container: true });
  hosts.change("v2", { init: "supervisord", container: true });
  const { code, stdout } = await hosts.run(["status", "--json"]);
  const status = JSON.parse(stdout) as FleetStatus;
  expect(status.hosts.map(({ host, state }) => [host, state])).toEqual(
    NAMES.map((name) => [name, "HEALTHY"]),
  );
  expect([code, status.voters.alive]).toEqual([0, 3]);
});

/** Plays the story of components/fleet/leader/README.md. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RECORDS_FOLDER } from "../../../components/features/repair/records";
import { REPAIR_VARIABLE } from "../../../components/fleet/settings/unattended";
import { NODES } from "../../../components/host/forwarderNames";
import { projectRoot } from "../../../components/shared/projectRoot";
import { leads } from "../../../lab/simulation/host";
import { SimulatedStack, sourceAt, withoutWaiting } from "../stack";

// Here it would read this whole package in every run.
jest.mock("../../../components/features/repair/programDigest", () => ({
  ...jest.requireActual<object>("../../../components/features/repair/programDigest"),
  programDigest: () => "the same",
}));

const folder = mkdtempSync(join(tmpdir(), "story-"));
afterAll(() => rmSync(folder, { recursive: true }));
withoutWaiting();

const stack = new SimulatedStack(["hub-1", "hub-2", "hub-3"]);
const { hosts } = stack;
// No host has a record of a pause.
hosts.handlers.push((_, { command }) =>
  command.includes(`cat ${RECORDS_FOLDER}/`) ? "notes-done" : undefined,
);

const repair = () => stack.up({ [REPAIR_VARIABLE]: join(folder, "result.json") });
const flagged = () => hosts.all().flatMap((host) => (leads(host) ? host.name : []));

/** Makes these voters report for how many minutes they have missed a leader. The standby's last copy began a minute earlier. */
function miss(leader: string, minutes: Record<string, number>): void {
  hosts.moreFacts = (name, { paths, transfers }) => {
    const seconds = 60 * (minutes[name] ?? 0);
    const absence = { leader, missedSeconds: seconds, heardSecondsAgo: seconds };
    const standby = {
      source: leader,
      term: 1,
      ageSeconds: seconds + 60,
      maxAgeSeconds: 600,
      error: null,
      generations: 1,
    };
    const copies = { running: true, rules: [], standby };
    return {
      ...(paths && name !== leader && { paths: { ...paths, absence } }),
      ...(name === "hub-2" && { transfers: { ...transfers, copies } }),
    };
  };
}

const STEPS_DOWN = `import json, sys
sys.path.insert(0, sys.argv[1])
from forwarder.leader import leader_record as records
own, heard = (records.assignment_in(json.loads(text)) for text in sys.argv[2:4])
record = records.after_deployment(None, own, "hub-1")._replace(confirmed=True)
print(json.dumps(records.after_hearing(record, heard, json.loads(sys.argv[4]), "hub-1").deposes("hub-1")))`;

/** Asks the forwarder's own code whether hub-1 steps down when hub-3 names the leader in its list of nodes. */
function stepsDown({ isConfirmed }: { isConfirmed: boolean }): unknown {
  const lists = ["hub-1", "hub-3"].map((name) => hosts.host(name).text(NODES) ?? "");
  const args = [join(projectRoot(), "payload"), ...lists, String(isConfirmed)];
  return JSON.parse(execFileSync("python3", ["-IB", "-c", STEPS_DOWN, ...args]).toString());
}

it("hub-2 replaces a lost leader", async () => {
  // 1. hub-1 leads in term 1.
  stack.leader = "hub-1";
  stack.edit("hub-2", { training_enabled: false });
  stack.settings = {
    source: sourceAt(1),
    repair: "on",
    failover: "on",
    standby: "hub-2",
  };
  await stack.up();
  expect([flagged(), stack.outputs.leader?.term]).toEqual([["hub-1"], 1]);

  // 2. The controller and one voter are no quorum.
  hosts.withoutSsh.add("hub-1");
  miss("hub-1", { "hub-3": 60 });
  expect((await repair()).outputs.leader).toMatchObject({ node: "hub-1", term: 1 });

  // 3. A quorum has missed the leader, but not for long enough.
  hosts.faults.set("hub-1", "off");
  miss("hub-1", { "hub-2": 10, "hub-3": 70 });
  expect((await repair()).said).toContain("for 10 min, but the limit is 15 min");
  expect(stack.outputs.leader?.node).toBe("hub-1");

  // 4. The first run only records the decision.
  miss("hub-1", { "hub-2": 15, "hub-3": 75 });
  expect((await repair()).outputs.leader).toMatchObject({ node: "hub-2", term: 2 });
  expect([flagged(), hosts.started]).toEqual([["hub-1"], []]);

  // 5. The second run moves the leader.
  expect((await repair()).recap.leader?.planned).toBe("hub-2");
  expect(hosts.started).toContain("hub-2");

  // 6. The old leader still has its flag, and only a confirmed successor deposes it.
  expect(flagged()).toEqual(["hub-1", "hub-2"]);
  expect([stepsDown({ isConfirmed: false }), stepsDown({ isConfirmed: true })]).toEqual([
    false,
    true,
  ]);

  // 7. The next run takes its flag, and is yellow until the inventory agrees.
  hosts.withoutSsh.clear();
  hosts.faults.clear();
  miss("hub-2", {});
  const { recap } = await stack.up();
  expect([flagged(), recap.light]).toEqual([["hub-2"], "yellow"]);

  // 8. There is no second failover.
  hosts.faults.set("hub-2", "off");
  miss("hub-2", { "hub-1": 60, "hub-3": 60 });
  expect((await repair()).said).toContain("the fleet has failed over once");
  expect(stack.outputs.leader).toMatchObject({ node: "hub-2", term: 2 });
});

import { checkCode } from "../../../cli/doctor/code";
import { daemonUrl } from "../../../components/faults/evaluations";
import { evaluationNotices } from "../../../components/faults/notices";
import { FLEET_TYPE, packRecord } from "../../../components/fleet/record";
import { codeFaultsFact } from "../../../components/host/facts/codeFaults";
import { FAULTS, WRONG_FILE } from "../../../components/ringrift/faults";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { planOf } from "../host/plans";
import { readServices } from "../services/read";

it("keeps only the table's IDs of what a host reports", () => {
  expect(codeFaultsFact.parse(["::error::x", WRONG_FILE, 7, WRONG_FILE])).toEqual([WRONG_FILE]);
});

describe("the loop's evaluations", () => {
  const noticesFor = (leader: DeployHostPlan, requireAuth: boolean, unknown: string[] = []) => {
    const services = readServices({ a: { command: "python master_loop.py", hosts: "leader" } });
    const config = { ringrift: { loop: true, evaluations: true }, services, requireAuth };
    const plan = { hosts: new Map([[leader.name, leader]]) } as unknown as FleetPlan;
    const checkouts = new Map();
    return evaluationNotices({ config, plan, leader, checkouts, withheldFor: [], unknown });
  };

  it("go through the forwarder where the daemon requires the token", () => {
    const leader = planOf({ coordinator: true, forwarded: true, port: 8771 });
    expect(daemonUrl(leader, false)).toBe("http://127.0.0.1:8771");
    expect(daemonUrl(leader, true)).toBe(`http://${leader.loopback}:8771`);
    expect(noticesFor(leader, true)).toEqual([]);
  });

  it("are withheld where nothing adds the token", () => {
    const leader = planOf({ coordinator: true, forwarded: false });
    expect(daemonUrl(leader, true)).toBeUndefined();
    expect(noticesFor(leader, true)).toEqual([expect.stringMatching(/withheld: .*p2p:paths$/)]);
  });

  it("are left to a leader whose code the run cannot see", () => {
    const leader = planOf({ name: "mac", coordinator: true, selfManaged: true });
    expect(noticesFor(leader, false, ["mac"])).toEqual([
      expect.stringContaining("mac, which withholds the evaluations by itself"),
    ]);
  });
});

describe("fleet doctor", () => {
  const checksOf = (outputs: Record<string, unknown>) => {
    const record = packRecord({ version: 1, prefix: "", hasSelfReference: false, outputs });
    const resources = [{ urn: "a::b::c::fleet", type: FLEET_TYPE, outputs: record }];
    const state = JSON.stringify({ deployment: { resources } });
    return checkCode(() => Promise.resolve(state), "prod", {});
  };

  it("gives the consequence and the edit of each fault that the last run has found", async () => {
    const fault = FAULTS.find(({ id }) => id === WRONG_FILE)!;
    const found = { commit: "c".repeat(40), faults: [WRONG_FILE, "gone"], hosts: ["h1", "h2"] };
    expect(await checksOf({ codeFaults: [found] })).toEqual([
      {
        name: "code",
        status: "warning",
        message: `at the last up, commit cccccccccccc on h1, h2 had the fault ${WRONG_FILE}. ${fault.consequence}`,
        fix: `in ${fault.file}: ${fault.edit}`,
      },
    ]);
  });

  it("is silent without faults, and goes on without the state", async () => {
    expect(await checksOf({})).toEqual([]);
    expect(await checksOf({ codeFaults: "damaged" })).toEqual([]);
    expect(await checkCode(() => Promise.reject(new Error("denied")), "prod", {})).toMatchObject([
      { status: "skipped", message: expect.stringContaining("denied") },
    ]);
  });
});

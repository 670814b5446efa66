import { execFileSync } from "node:child_process";
import { checkCode } from "../../../../cli/doctor/code";
import { haveFaultsChanged } from "../../../../components/features/faults/checkouts";
import { daemonUrl } from "../../../../components/features/faults/evaluations";
import { evaluationNotices, faultNotices } from "../../../../components/features/faults/notices";
import { FLEET_TYPE, packRecord } from "../../../../components/fleet/common/record";
import { codeFaultsFact, FAULT_SIGNS } from "../../../../components/host/facts/codeFaults";
import { FAULTS, RATING_SCAN, WRONG_FILE } from "../../../../components/ringrift/faults";
import { type DeployHostPlan, type FleetPlan } from "../../../../hosts/plan/types";
import { planOf } from "../../host/plans";
import { readServices } from "../services/read";

it("keeps only the table's IDs of what a host reports", () => {
  expect(codeFaultsFact.parse(["::error::x", WRONG_FILE, 7, WRONG_FILE])).toEqual([WRONG_FILE]);
});

it("has only signs that Python compiles, because a probe would fail on another", () => {
  const script = `import json, re, sys
print(len([re.compile(one["sign"]) for one in json.load(sys.stdin)]))`;
  const input = JSON.stringify(FAULT_SIGNS);
  const count = execFileSync("python3", ["-W", "error", "-c", script], { input, encoding: "utf8" });
  expect(Number(count)).toBe(FAULT_SIGNS.length);
});

describe("the loop's evaluations", () => {
  const noticesFor = (leader: DeployHostPlan, requireAuth: boolean, unknown: string[] = []) => {
    const services = readServices({ a: { command: "python master_loop.py", hosts: "leader" } });
    const config = { ringrift: { loop: true, evaluations: true }, services, requireAuth };
    const plan = { hosts: new Map([[leader.name, leader]]) } as unknown as FleetPlan;
    const checkouts = new Map();
    return evaluationNotices({ config, plan, leader, checkouts, withheldFor: [], unknown }).map(
      ({ reason }) => reason,
    );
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
      expect.stringContaining(
        "mac, so that host checks it itself, and sends workers no evaluations",
      ),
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
    const fault = FAULTS.find(({ id }) => id === "clean-up")!;
    const found = { commit: "c".repeat(40), faults: [fault.id, "gone"], hosts: ["h1", "h2"] };
    expect(await checksOf({ codeFaults: [found] })).toEqual([
      {
        name: "code",
        status: "warning",
        message: `at the last up, commit cccccccccccc on h1, h2 had the fault clean-up. ${fault.consequence}`,
        fix: `in ${fault.file}: ${fault.edit?.text}`,
      },
    ]);
  });

  it("passes over a stored ID that it does not know, and orders no edit that would decide which model wins", async () => {
    const faults = [WRONG_FILE, "long-jobs", RATING_SCAN, "patch-0.5.0"];
    expect(await checksOf({ codeFaults: [{ commit: null, faults, hosts: ["h1"] }] })).toMatchObject(
      [
        { fix: expect.stringMatching(/^do not fix long-jobs before rating-scan/) },
        {
          message:
            "at the last up, the code on h1 had 2 known faults of evaluation and promotion: wrong-file, rating-scan",
          fix: "such faults have to be mended together; see docs/troubleshoot/ringrift.md",
        },
      ],
    );
  });

  it("is silent without faults, and goes on without the state", async () => {
    expect(await checksOf({})).toEqual([]);
    expect(await checksOf({ codeFaults: "damaged" })).toEqual([]);
    expect(await checkCode(() => Promise.reject(new Error("denied")), "prod", {})).toMatchObject([
      { status: "skipped", message: expect.stringContaining("denied") },
    ]);
  });
});

/** Reads one word for each host: a digit for its commit, and a letter for each of its faults. */
const checkoutsOf = (words: string) =>
  new Map(
    words.split(" ").map(([commit = "", ...faults], index) => [`h${index}`, { commit, faults }]),
  );

it.each([
  ["another commit", "1ab 1ab", "2ba 2ba", false],
  ["mixed commits", "1ab 1ab", "2ab 1ab", false],
  ["a new host", "1a", "2a 2a", false],
  ["a host that catches up", "2ab 1a", "2ab 2ab", false],
  ["a fix on some hosts", "1ab 1ab", "2a 1ab", false],
  ["a fix on all hosts", "2a 1ab", "2a 2a", true],
  ["one fault in place of another", "1abcd", "2abce", true],
  ["a fault that returns", "2 2", "3a 2", true],
  ["a fault that returns while a host still has it", "2 1a", "3a 1a", true],
])("judges whether the faults change with %s", (_, from, to, hasChanged) => {
  const before = checkoutsOf(from);
  const last = new Map([...before].filter(([, { faults }]) => faults.length > 0));
  expect(haveFaultsChanged(last, before, checkoutsOf(to))).toBe(hasChanged);
});

it("ends a deploy with the faults only if they are new", () => {
  const checkouts = new Map([["h1", { commit: null, faults: [WRONG_FILE] }]]);
  const notices = [true, false].flatMap((areNew) => faultNotices(checkouts, areNew));
  expect(notices.map(({ isShownByDeploy }) => isShownByDeploy)).toEqual([true, undefined]);
});

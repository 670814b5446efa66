/** What runs, repair and status do about a host that cannot store files. */

import { reportOf } from "../../cli/repair/report";
import { hostRound, judgeRound } from "../../cli/shared/health/round";
import { type FinishedPass } from "../../components/features/repair/state";
import { factsOf } from "../../components/fleet/conditions/commandDecision";
import { type Facts } from "../../components/host/facts";
import { type StorageProblem } from "../../components/host/facts/storage";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

describe("a run", () => {
  let stack: SimulatedStack;
  withoutWaiting();

  beforeEach(async () => {
    stack = new SimulatedStack(["h1", "h2", "h3", "h4", "h5"]);
    stack.settings = { source: sourceAt(1) };
    await stack.up();
  });

  function breakDisk(host: string, cause: StorageProblem["cause"]): void {
    stack.hosts.moreFacts = (name) => ({
      storage: name === host ? [{ mount: "/data", cause }] : [],
    });
  }

  it.each([
    ["read-only", "is read-only"],
    ["unmounted", "is not mounted"],
  ] as const)("names a disk that is %s, and restarts nothing there", async (cause, words) => {
    breakDisk("h4", cause);
    const reason = `h4 cannot store files: the disk at /data ${words} (if that is on purpose, add the path as a line to /etc/ringrift/storage-exempt on the host)`;
    const { recap } = await stack.up();
    expect([recap.light, recap.reasons, stack.hosts.started]).toEqual(["yellow", [reason], []]);
    const pass = { kept: [], movedLeader: null } as unknown as FinishedPass;
    expect(reportOf(recap, pass).reasons).toEqual([reason]);

    stack.settings["source"] = sourceAt(2);
    await stack.up();
    expect(stack.states()["h4"]).toBe("held");
    expect([...stack.hosts.started].sort()).toEqual(["h1", "h2", "h3", "h5"]);
  });

  it("calls a disk full only if it still is at the end of the run", async () => {
    const storage: StorageProblem[] = [{ mount: "/", cause: "full" }];
    stack.hosts.moreFacts = (name) => ({ storage: name === "h4" ? storage : [] });
    stack.edit("h4", { p2p_env: { TRY: "1" } });
    expect((await stack.up()).said).toContain("the disk at / is full");
    stack.hosts.moreFacts = (name) => ({
      storage: name === "h4" && stack.hosts.host("h4").setting("TRY") === "1" ? storage : [],
    });
    stack.edit("h4", { p2p_env: { TRY: "2" } });
    const { recap, said } = await stack.up();
    expect([recap.light, said]).toEqual(["green", expect.not.stringContaining("is full")]);
  });

  it("moves the leader away from a broken disk, but not to one", async () => {
    stack.leader = "h2";
    breakDisk("h2", "read-only");
    await stack.up();
    expect(stack.hosts.started).not.toContain("h1");
    breakDisk("h1", "read-only");
    await stack.up();
    expect(stack.hosts.started.slice(0, 2)).toEqual(["h1", "h2"]);
  });
});

it("lists a hung mount in the status, and takes the facts that are missing for no drift", () => {
  const storage = [{ mount: "/data", cause: "hung" }];
  const facts = { storage, elevated: true, transfers: {}, teamServices: {} } as unknown as Facts;
  const { problems } = judgeRound([{ host: "h1", ...hostRound(facts) }], new Map(), undefined, {});
  const text = "the disk at /data is hung or disconnected";
  expect(problems).toEqual([{ kind: "storage-fails", host: "h1", text }]);
  expect(factsOf({ class: "degraded", facts, reason: text, milliseconds: 1 })).toBeUndefined();
});

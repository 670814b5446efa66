import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { FailoverLab, VOTERS } from "./failoverLab";

const MINUTES = 60_000;
jest.setTimeout(30 * MINUTES);

// The tests share one lab, in this order.
onLab("failover with a fence", () => {
  const folder = mkdtempSync(join(tmpdir(), "fence-"));
  let lab: FailoverLab;

  const loopsAre = (hosts: string) =>
    until(async () => (await lab.loops()).join() === hosts, 5 * MINUTES, 1000);

  beforeAll(async () => {
    lab = await FailoverLab.up(folder);
    lab.fleet.configure("p2p:failover", { afterSeconds: 60, fence: true });
    await lab.fleet.mustUp();
    await lab.rate("h1", "first");
  });
  afterAll(async () => {
    await (lab as FailoverLab | undefined)?.fleet.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("stops the loop of a leader that hears no voter, says so, and starts it again", async () => {
    const routes = async (action: "replace" | "del") => {
      for (const other of VOTERS.slice(1))
        await lab.inside(
          "h1",
          `ip route ${action} blackhole ${lab.fleet.lab.machine(other).address}`,
        );
    };
    expect(await loopsAre("h1")).toBe(true);
    await routes("replace");
    expect(await loopsAre("")).toBe(true);
    expect((await lab.command("status")).stdout).toContain("fenced");
    await routes("del");
    expect(await loopsAre("h1")).toBe(true);
    await lab.rate("h1", "second");
  });

  it("never runs two loops while a leader that is cut off is replaced", async () => {
    // The old loop is gone before any pass may decide.
    const began = Date.now();
    await lab.fleet.lab.break("h1", "cut");
    expect(await loopsAre("")).toBe(true);
    expect(Date.now() - began).toBeLessThan(60_000);

    const seen = new Set<string>();
    let isOver = false;
    const look = async () => seen.add((await lab.loops()).join()) && isOver;
    const watching = until(look, 25 * MINUTES, 1000);
    try {
      const timer = async () => (await lab.pass())?.movedLeader ?? null;
      expect(await until(timer, 10 * MINUTES, 5000)).toEqual({ from: "h1", to: "h2" });
      expect(await loopsAre("h2")).toBe(true);
      await lab.fleet.lab.heal("h1");
      const hasOneLeader = async () => (await lab.leadership()).leaders.join() === "h2";
      expect(await until(hasOneLeader, 5 * MINUTES, 3000)).toBe(true);
    } finally {
      isOver = true;
      await watching;
    }
    expect([...seen].sort()).toEqual(["", "h2"]);
    expect(await lab.ratings("h2")).toEqual(["first", "second"]);
  });
});

import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { Cuts } from "./cuts";
import { type LabFleet } from "./labFleet";
import { expectRound, natLab } from "./natLab";

onLab("a fleet behind NAT, with only an open relay", () => {
  let fleet: LabFleet;

  const sh = async (host: string, script: string) =>
    (await fleet.lab.inside(host, ["sh", "-c", script])).stdout.trim();
  /** Returns curl's exit code, which is 28 for a timeout, and the status of the answer. */
  const get = (host: string, url: string) =>
    sh(host, `curl -s -m 3 -o /dev/null -w '%{exitcode} %{http_code}' ${url}`);
  const callers = () => sh("h2", "ss -Htn state established sport = :8779");

  beforeAll(async () => {
    fleet = await natLab(["h2"]);
    expect(await fleet.mustUp()).toContain("Fleet: green");
  });
  afterAll(() => (fleet as LabFleet | undefined)?.lab.down());

  it("admits nodes from addresses that the inventory lacks, and nobody can dial them", async () => {
    expect(new Set((await callers()).match(/10\.77\.128\.\d+/g))).toEqual(
      new Set(["10.77.128.11", "10.77.128.21", "10.77.128.22"]),
    );
    const doors = ["10.77.0.11:8779", "10.77.128.11:8779", "10.77.128.11:22"];
    expect(await Promise.all(doors.map((url) => get("h2", url)))).toEqual(
      doors.map(() => "28 000"),
    );
  });

  it("gives an unlisted address no answer at the relay, and no other port", async () => {
    expect(await get("c1", "10.77.0.12:8779/health")).toMatch(/^5[26] 000$/);
    expect(await get("c1", "10.77.0.12:8770/health")).toBe("28 000");
    expect(await get("h2", "127.0.0.1:8779/health")).toBe("0 401");
  });

  it("goes round after a container has got a new address", async () => {
    await fleet.lab.break("c1", "new-address");
    await expectRound(fleet);
    expect(await callers()).toContain("10.77.192.21");
  });

  it("is red once the leader has been cut off for a minute, although SSH reaches it", async () => {
    await new Cuts(fleet.lab, "h2").set("ip saddr 10.77.128.11");
    const isMissed = async () =>
      Number(/"missedSeconds": (\d+)/.exec(await sh("h2", "curl -s 127.0.0.1:8778/summary"))?.[1]) >
      60;
    await until(isMissed, 300_000, 3_000);
    const status = await fleet.command("status", "--stack", "lab");
    expect([status.code, status.stdout]).toEqual([
      1,
      expect.stringMatching(/the leader h1 is cut off: c1, c2, h2 /),
    ]);
    const up = await fleet.up();
    expect(up.stdout).toContain("Fleet: red (the leader h1 is cut off");
    expect(up.code).not.toBe(0);
  });
});

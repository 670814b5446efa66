import { presentPulumi } from "../../lab/fleet/pulumiCli";
import { type Engine, StandInFleet } from "./standInFleet";

/** Two terminal screens. */
const LINES = 100;

/** Without the lines of dots that Pulumi prints while it waits: their number depends on the machine's speed. */
const linesOf = (text: string): string[] =>
  text
    .trimEnd()
    .split("\n")
    .filter((line) => !line.startsWith("@ "));

const real = presentPulumi();
const engines: Engine[] = real === null ? [] : [{ name: "the real CLI", pulumi: real }];
engines.push({ name: "the embedded engine", pulumi: undefined });

describe.each(engines)("the output for 50 hosts, on $name", (engine) => {
  let fleet: StandInFleet;
  beforeAll(async () => {
    fleet = await StandInFleet.start(engine);
  });
  afterAll(() => fleet.close());

  it("fits on two screens when three hosts change, and ends with one recap", async () => {
    const first = await fleet.fleet("up", "--stack", "lab", "--yes", "--skip-preview");
    expect([first.code, first.stderr]).toEqual([0, expect.any(String)]);
    const changed = ["gpu-12", "gpu-24", "gpu-36"];
    for (const host of changed) fleet.faults.set(host, "stopped");
    const names = changed.join(", ");
    for (const [args, row] of [
      [["preview", "--stack", "lab"], ""],
      [["up", "--stack", "lab", "--yes"], `Time: .*\nchanged +3 ${names}\n`],
    ] as const) {
      const { code, stdout, stderr } = await fleet.fleet(...args);
      expect([code, stderr]).toEqual([0, expect.any(String)]);
      const lines = linesOf(`${stdout}${stderr}`);
      expect(lines.length).toBeLessThanOrEqual(LINES);
      expect(stdout.match(/^\s*Fleet: /gm)).toHaveLength(1);
      expect(stdout).toContain(`Restarts:\n  ${names}: start\n`);
      // The summary is the end of the output.
      expect(stdout.slice(stdout.indexOf("\nFleet: "))).toMatch(
        new RegExp(`^\nFleet: green\nVoters: .*\nLeader: .*\nVersion: .*\n${row}healthy +47 .*\n`),
      );
    }
  });

  it("fits on two screens with the plain CLI too, with the same outputs", async () => {
    const { code, stdout, stderr } = await fleet.plainUp();
    expect([code, stderr]).toEqual([0, expect.any(String)]);
    expect(linesOf(stdout).length).toBeLessThanOrEqual(LINES);
    expect(stdout.slice(stdout.indexOf("\nOutputs:"))).toContain("\n  ~ hosts (hidden)\n");
    const read = await fleet.fleet("outputs", "--stack", "lab", "--format", "json");
    const { nodeConf = {} } = JSON.parse(read.stdout) as Record<string, object>;
    expect(Object.keys(nodeConf)).toHaveLength(50);
  });
});

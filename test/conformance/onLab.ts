/** Runs the project's own program on a lab: the same sequence of changes on each engine in turn. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { LabFleet } from "../e2e/labFleet";
import { smallLab } from "../e2e/smallLab";
import { type Comparison } from "./comparison";

/** Results of one command. */
interface Seen {
  readonly command: string;
  readonly exitCode: number | null;
  /** Operations that `preview` planned. */
  readonly preview?: readonly object[];
  /** Outputs of the stack after the command. */
  readonly outputs: unknown;
}

type Step = readonly [command: string, prepare?: (fleet: LabFleet) => void];

/** From creation to destruction, so that both engines start with the same hosts. */
const LIFE: readonly Step[] = [
  ["preview"],
  ["up"],
  ["preview"],
  ["preview", (fleet) => fleet.edit(["hosts", "h6", "relay_capable"], true)],
  ["up"],
  ["preview", (fleet) => fleet.configure("p2p:state", "absent")],
  ["up"],
  ["destroy"],
];

/** Removes times, durations and random values, which differ between runs on the same engine. */
function steady(value: unknown): unknown {
  const text = JSON.stringify(value ?? null)
    .replace(/\d{4}-\d\d-\d\d(T[\d:.]+Z| \d\d:\d\d UTC)/g, "TIME")
    .replace(/\d+(\.\d+)? ?(ms|s|min|seconds|minutes)\b/g, "DURATION")
    .replace(/"serial":\d{10}/g, '"serial":"TIME"');
  return JSON.parse(text) as unknown;
}

async function observe(fleet: LabFleet): Promise<Seen[]> {
  const seen: Seen[] = [];
  for (const [command, prepare] of LIFE) {
    prepare?.(fleet);
    const args = command === "preview" ? ["--json"] : ["--yes", "--skip-preview"];
    const { code: exitCode, stdout } = await fleet.pulumi(command, ...args);
    const outputs = steady(await fleet.outputs());
    const preview = command === "preview" ? { preview: stepsOf(stdout) } : {};
    seen.push({ command, exitCode, outputs, ...preview });
  }
  fleet.configure("p2p:state", undefined);
  fleet.edit(["hosts", "h6", "relay_capable"], undefined);
  return seen;
}

/** Operation and resource of each planned change. */
function stepsOf(text: string): object[] {
  const { steps } = JSON.parse(text) as { steps: { op: string; urn: string }[] };
  return steps
    .filter(({ op }) => op !== "same" && op !== "read")
    .map(({ op, urn }) => ({ op, urn }))
    .sort((a, b) => (a.urn < b.urn ? -1 : 1));
}

/** Boots a lab of three hosts, and stops it afterwards. */
export async function compareOnLab(): Promise<Comparison> {
  const folder = mkdtempSync(join(tmpdir(), "conformance-lab-"));
  const hosts = ["h1", "h6", "c1"];
  const fleet = await LabFleet.up({
    ...smallLab(folder, { hosts, voters: ["h1"] }),
    hasPassphrase: true,
  });
  try {
    await fleet.stopQuickly(hosts);
    // The only voter has to restart for the new relay.
    fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
    const real = await observe(fleet);
    const embedded = await fleet.onEmbedded(() => observe(fleet));
    const exitCodes = (side: readonly Seen[]) => side.map(({ exitCode }) => exitCode).join(" ");
    const parts = ["preview", "outputs"] as const;
    return {
      program: "this project on a lab",
      commands: LIFE.map(([command]) => command),
      exitCodes: [exitCodes(real), exitCodes(embedded)],
      compared: parts,
      different: parts.filter(
        (part) =>
          !isDeepStrictEqual(
            real.map((one) => one[part]),
            embedded.map((one) => one[part]),
          ),
      ),
      real,
      embedded,
    };
  } finally {
    await fleet.lab.down();
    rmSync(folder, { recursive: true });
  }
}

/** The run of a pass: an ordinary `up` or preview, whose program knows that it is unattended. */

import { engineEnvironment } from "../../components/fleet/engineCommand";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Recap } from "../../components/fleet/report/report";
import { SAVE_ONCE } from "../../components/fleet/report/stateSaves";
import { REPAIR_VARIABLE } from "../../components/fleet/unattended";
import { type PassResult } from "../../components/repair/state";
import { foreground } from "../foreground";
import { recapOf } from "../recapLast";
import { savesOnce } from "../savesOnce";
import { choosePulumi } from "../stack/pulumi";
import { upEnvironment } from "../upEnvironment";
import { PASS_MESSAGE } from "./options";

/** The team's own resources do not wait for the fleet's check of the inputs, so they are no targets. */
const FLEET_ONLY = ["--target", "**p2p:components:**"];
/** Its embedded engine has no `--target`. */
const LAB_LAUNCHER = join("lab", "bin", "pulumi");

export interface EngineRun {
  readonly code: number;
  readonly output: string;
  /** null if the program did not get that far. */
  readonly recap: Recap | null;
  readonly result: PassResult | null;
}

export async function runUnattended(stack: string, isDryRun: boolean): Promise<EngineRun> {
  const { command, env } = choosePulumi();
  const argv = [
    command,
    ...(isDryRun ? ["preview"] : ["up", "--yes", "--skip-preview"]),
    ...["--stack", stack, "--non-interactive", "--suppress-outputs", "--message", PASS_MESSAGE],
    ...(command.endsWith(LAB_LAUNCHER) ? [] : FLEET_ONLY),
  ];
  const folder = mkdtempSync(join(tmpdir(), "fleet-repair-"));
  const file = join(folder, "result.json");
  const chunks: Buffer[] = [];
  try {
    const { code, recap } = await recapOf(isDryRun ? "preview" : "up", (forRecap) =>
      foreground(argv, {
        env: {
          ...upEnvironment(stack),
          ...engineEnvironment(argv.slice(1)),
          ...(savesOnce(stack) && { [SAVE_ONCE]: "true" }),
          ...env,
          ...forRecap,
          [REPAIR_VARIABLE]: file,
        },
        print: (_, text) => chunks.push(text),
      }),
    );
    const result = existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as PassResult) : null;
    return { code, output: Buffer.concat(chunks).toString(), recap, result };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

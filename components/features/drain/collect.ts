/** Has the leader's copier fetch the files that only one host has. */

import * as z from "zod";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Connector } from "../../host/connector";
import { VENV_PYTHON } from "../../host/names";
import { withoutFatalWords } from "../../ringrift/fatalWords";
import { count, list, parseOutput, singleLine, text } from "../../shared/untrusted";
import { COPIER } from "../copies/part";

/** The copier ends a copy that stalls; this only has to outlast 100 GB on a slow line. */
const DEADLINE_MILLISECONDS = 24 * 3600 * 1000;
/** Matches the paths that other nodes can read. Anything else, such as a RAM drive, is out of their reach. */
const SHARED = /^(models|data)\//;

const answer = z.object({
  files: count,
  bytes: count,
  /** The folder with the copies, relative to the leader's ai-service folder. */
  folder: text(200),
  /** The number of problems; `problems` has the first ones. */
  failed: count,
  problems: list(text(800), 20),
});

export type Collected = z.infer<typeof answer>;

export function notCollected(problem: string): Collected {
  return { files: 0, bytes: 0, folder: "", failed: 1, problems: [problem] };
}

/** @param paths relative to the ai-service folder of `node` */
export async function collectAt(
  leader: DeployHostPlan,
  node: string,
  paths: readonly string[],
  connector: Connector,
): Promise<Collected> {
  const copier = `${VENV_PYTHON} -IB ${COPIER} collect`;
  if (leader.selfManaged)
    return notCollected(
      `nothing logs in to the leader; run this on ${leader.name} as ${leader.connection.user}: ${copier} ${withoutFatalWords(node)}`,
    );
  const shared = paths.filter((path) => SHARED.test(path));
  // Standard error has a line for each file, and at its end the reason for a failure.
  const command = `{ ${copier} --only -- '${withoutFatalWords(node)}' 2>&1 || true; } | tail -n 1`;
  const script = { command, stdin: `${shared.join("\n")}\n`, deadline: DEADLINE_MILLISECONDS };
  const result = await connector.run(leader.connection, script);
  if (!result.ok) return notCollected(`${leader.name}: ${result.reason}`);
  const parsed = parseOutput("copier", answer, result.stdout);
  if (!parsed.ok) {
    const said = singleLine(result.stdout).trim().slice(-300);
    return notCollected(`the copier on ${leader.name} did not run; has it had an \`up\`? ${said}`);
  }
  const { failed, problems } = parsed.value;
  const outside = paths.filter((path) => !SHARED.test(path));
  const reasons = outside.slice(0, 5).map((path) => `${path}: it is outside models and data`);
  return { ...parsed.value, failed: failed + outside.length, problems: [...problems, ...reasons] };
}

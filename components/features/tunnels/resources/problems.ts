/** Reports what went wrong with Cloudflare in a run. */

import * as pulumi from "@pulumi/pulumi";
import { failRun, noteFailure } from "../../../fleet/resources/stackRun";

/** Reports an error, which also keeps the engine from deleting what could not be checked; in a preview a warning. */
export function reportProblem(problem: string): void {
  const text = `p2p:cloudflare: ${problem}`;
  if (pulumi.runtime.isDryRun()) {
    void pulumi.log.warn(text);
    return;
  }
  void pulumi.log.error(text);
  noteFailure(text);
  failRun();
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

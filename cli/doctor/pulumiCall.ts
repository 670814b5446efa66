/** Runs Pulumi commands that only read, without a prompt and with a deadline. */

import { execFile } from "node:child_process";
import { type PulumiCommand } from "../shared/stack/pulumi";

/**
 * Runs Pulumi and returns its output.
 * @throws Error with the first line of Pulumi's message
 */
export type PulumiCall = (...args: string[]) => Promise<string>;

const DEADLINE_MS = 60_000;

export function pulumiCall({ command, env }: PulumiCommand, deadline = DEADLINE_MS): PulumiCall {
  const options = {
    env: { ...env, PULUMI_SKIP_UPDATE_CHECK: "true" },
    timeout: deadline,
    killSignal: "SIGKILL",
    maxBuffer: 64 * 1024 * 1024,
  } as const;
  return (...args) =>
    new Promise((resolve, reject) => {
      const words = [...args, "--non-interactive"];
      const child = execFile(command, words, options, (error, stdout, stderr) => {
        if (!error) return resolve(stdout);
        const said = /^error: (.*)/m.exec(stderr)?.[1] ?? `${command} failed (${error.code})`;
        reject(
          new Error(error.killed ? `Pulumi did not answer within ${deadline / 1000} s` : said),
        );
      });
      child.stdin?.end();
    });
}

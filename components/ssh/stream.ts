/** Runs one command on one host. Its output is streamed, and it ends with the connection. */

import { type Client } from "ssh2";
import { type Connection } from "../../hosts/plan/types";
import { singleLine } from "../shared/untrusted";
import { Budget } from "./budget";
import { type DialContext, withLogin } from "./dial";
import { DialFailure, seconds, Untrusted } from "./failure";
import { DEADLINE } from "./limits";

export type Stream = "stdout" | "stderr";

export interface RemoteExit {
  /** `failed`: the command exited with another code than 0, or did not finish. */
  readonly outcome: "ok" | "failed" | "unreachable" | "untrusted";
  /** The exit code; null if a signal ended the command, or it did not finish. */
  readonly code: number | null;
  /** Why it failed; null for `ok`. */
  readonly reason: string | null;
}

export interface RemoteRun {
  /** Command line for the login shell. */
  readonly command: string;
  /** Time limit in milliseconds; undefined for none. */
  readonly timeout: number | undefined;
  readonly onData: (stream: Stream, chunk: Buffer) => void;
}

/** Runs the command, and passes its output on as it arrives. It never rejects because of a host. */
export async function streamCommand(
  connection: Connection,
  run: RemoteRun,
  dialContext: DialContext,
): Promise<RemoteExit> {
  try {
    return await withLogin(connection, dialContext, new Budget(DEADLINE), (client) =>
      follow(client, run),
    );
  } catch (error) {
    const reason = singleLine((error as Error).message);
    if (error instanceof Untrusted) return { outcome: "untrusted", code: null, reason };
    const outcome = error instanceof DialFailure ? "unreachable" : "failed";
    return { outcome, code: null, reason };
  }
}

function follow(client: Client, { command, timeout, onData }: RemoteRun): Promise<RemoteExit> {
  let timer: NodeJS.Timeout | undefined;
  return new Promise<RemoteExit>((resolve, reject) => {
    const fail = (why: string) => reject(new Error(why));
    client.once("close", () => fail("the connection was lost"));
    if (timeout !== undefined)
      timer = setTimeout(() => fail(`not done after ${seconds(timeout)}, and ended`), timeout);
    client.exec(command, (error, channel) => {
      if (error) return fail(`no command could be started: ${error.message}`);
      let exit: RemoteExit = {
        outcome: "failed",
        code: null,
        reason: "ended without an exit code",
      };
      channel.on("data", (chunk: Buffer) => onData("stdout", chunk));
      channel.stderr.on("data", (chunk: Buffer) => onData("stderr", chunk));
      channel.on("exit", (code: number | null, signal?: string) => {
        const reason =
          code === null
            ? `ended by signal ${singleLine(signal ?? "unknown").slice(0, 32)}`
            : `exit code ${code}`;
        exit =
          code === 0 ? { outcome: "ok", code, reason: null } : { outcome: "failed", code, reason };
      });
      channel.on("close", () => resolve(exit));
      channel.end();
    });
  }).finally(() => clearTimeout(timer));
}

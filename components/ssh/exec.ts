/** Runs one command over one SSH channel and returns its output, limited in size. */

import { type Client } from "ssh2";
import { clean } from "../shared/untrusted";
import { type Budget } from "./budget";
import { seconds } from "./failure";
import { DEADLINE, OUTPUT_BYTES, SESSION_PAUSE, SESSION_TRIES } from "./limits";
import { Output } from "./output";
import { type CommandChannel, endResident, openRequest } from "./resident";

export interface RemoteCommand {
  /** Command line for the login shell. */
  readonly command: string;
  readonly stdin: string;
  /** True if the command stays on its connection, and `stdin` is one request to it (resident.ts). @default false */
  readonly isResident?: boolean;
}

export interface RemoteResult {
  /** The exit code; null if a signal ended the command, or if the server did not report one. */
  readonly code: number | null;
  readonly stdout: string;
  /** The last 4 KiB of standard error. */
  readonly stderr: string;
}

/** Thrown if the login worked, but the command gave no usable output. */
export class NoAnswer extends Error {
  override readonly name = "NoAnswer";
}

/** Thrown if the server refused the session, so that nothing was run. */
export class NotStarted extends NoAnswer {}

/**
 * @param limit milliseconds without output, within the budget
 * @throws NoAnswer if it does not end in time, cannot be started, is interrupted, or prints more than 3 MiB
 */
export function execute(
  client: Client,
  { command, stdin, isResident = false }: RemoteCommand,
  budget: Budget,
  limit: number = DEADLINE,
): Promise<RemoteResult> {
  const output = new Output();
  let channel: CommandChannel | undefined;
  return budget
    .phase<RemoteResult>(
      limit,
      ({ resolve, reject }) => {
        const onClose = () => reject(new NoAnswer("logged in, but the connection was lost"));
        const onError = (error: Error) => reject(new NoAnswer(brokenOff(error)));
        client.once("close", onClose).once("error", onError);
        let pause: NodeJS.Timeout | undefined;
        const start = (triesLeft: number) => {
          const onOpen = (error: Error | undefined, opened: CommandChannel) => {
            if (error && isWithoutSession(error) && triesLeft > 0) {
              endResident(client);
              pause = setTimeout(start, SESSION_PAUSE, triesLeft - 1);
              return;
            }
            if (error) return reject(notStarted(error));
            channel = opened;
            collect(opened, output, resolve, reject);
            opened.end(stdin);
          };
          try {
            if (isResident) openRequest(client, command, onOpen);
            else client.exec(command, onOpen);
          } catch (error) {
            // The host disconnected while the command waited for its turn.
            reject(new NoAnswer(brokenOff(error as Error)));
          }
        };
        start(SESSION_TRIES);
        return () => {
          clearTimeout(pause);
          client.off("close", onClose).off("error", onError);
        };
      },
      (given) =>
        new NoAnswer(`logged in, but gave no answer within ${seconds(given)}${output.itSaid}`),
      () => output.heard,
    )
    .finally(() => channel?.destroy());
}

/**
 * Returns whether sshd has no free session (RFC 4254, 5.1: 2 is "connect failed"). With `MaxSessions 1` it accepts the
 * next command a moment after the previous channel was closed.
 */
function isWithoutSession(error: Error): boolean {
  return (error as { reason?: unknown }).reason === 2;
}

/** Message that cloud-init prints for root logins, which it ends after 10 s. */
const WRONG_USER = /^Please login as the user .*\n/m;

function collect(
  channel: CommandChannel,
  output: Output,
  resolve: (result: RemoteResult) => void,
  reject: (error: Error) => void,
): void {
  let code: number | null = null;
  output.started();
  channel.on("error", (error: Error) => reject(new NoAnswer(brokenOff(error))));
  channel.on("data", (chunk: Buffer) => {
    output.takeStdout(chunk);
    if (output.isTooLong)
      reject(new NoAnswer(`logged in, but answered with more than ${OUTPUT_BYTES / 2 ** 20} MiB`));
    else if (WRONG_USER.test(output.stdout))
      reject(new NoAnswer(`logged in, but as the wrong user (ssh_user)${output.itSaid}`));
  });
  channel.stderr.on("data", (chunk: Buffer) => output.takeStderr(chunk));
  channel.on("exit", (status: number | null) => (code = status));
  channel.on("close", () => resolve({ code, stdout: output.stdout, stderr: output.stderr }));
}

function brokenOff(error: Error): string {
  return `logged in, but the connection was lost: ${clean(error.message).slice(0, 120)}`;
}

function notStarted(error: Error): NoAnswer {
  const text = `logged in, but no command could be started: ${clean(error.message).slice(0, 120)}`;
  // Only a refused channel has a reason. After other errors, the command may have begun.
  return typeof (error as { reason?: unknown }).reason === "number"
    ? new NotStarted(text)
    : new NoAnswer(text);
}

/** Keeps people's e-mail addresses, such as those of the tailnet's policy, out of a public repository's logs and comments. */

import { StringDecoder } from "node:string_decoder";
import { readEvent } from "./github";

/** Tailscale also has logins at `github` and `passkey`. The users of SSH and git are no people. */
const ADDRESS =
  /(?<![\p{L}\d_.%+-])(?!(?:git|root|ubuntu)@)[\p{L}\d_.%+][\p{L}\d_.%+'-]{0,63}@(?:(?:[\p{L}\d-]+\.)+\p{L}{2,}|github\b|passkey\b)/gu;
const HIDDEN_ADDRESS = "(e-mail)";

/** A repository counts as public unless its forge says otherwise. */
function isPublic(env: NodeJS.ProcessEnv): boolean {
  if (env["GITHUB_REPOSITORY"])
    return readEvent(env["GITHUB_EVENT_PATH"]).repository?.private !== true;
  const visibility = env["CI_PROJECT_VISIBILITY"] ?? "";
  return !!env["CI_PROJECT_ID"] && !["private", "internal"].includes(visibility);
}

/** Returns a text, or a value of JSON, as the readers of this job may see it. */
export function forReaders<T>(value: T, env: NodeJS.ProcessEnv = process.env): T {
  if (!isPublic(env)) return value;
  const hide = (_key: string, item: unknown): unknown =>
    typeof item === "string" ? item.replace(ADDRESS, HIDDEN_ADDRESS) : item;
  return JSON.parse(JSON.stringify(value, hide)) as T;
}

type Stream = "stdout" | "stderr";

/** Prints a command's output for the job's readers. It waits for whole lines, because an address may arrive in two parts. */
export class JobLog {
  private readonly decoders = { stdout: new StringDecoder(), stderr: new StringDecoder() };
  private readonly rests = { stdout: "", stderr: "" };

  /** @param onOutput receives what was printed */
  constructor(private readonly onOutput: (text: string) => void) {}

  readonly print = (stream: Stream, data: Buffer): void => {
    const text = this.rests[stream] + this.decoders[stream].write(data);
    const end = text.lastIndexOf("\n") + 1;
    this.rests[stream] = text.slice(end);
    this.write(stream, text.slice(0, end));
  };

  /** Prints the last lines, if they have no line break. */
  end(): void {
    for (const stream of ["stdout", "stderr"] as const) this.write(stream, this.rests[stream]);
  }

  private write(stream: Stream, text: string): void {
    if (text === "") return;
    const shown = forReaders(text);
    process[stream].write(shown);
    this.onOutput(shown);
  }
}

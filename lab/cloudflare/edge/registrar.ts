/** Runs cloudflared/registrar.go, which decodes the calls on a connection's control stream. */

import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { type Duplex } from "node:stream";

export interface Registration {
  readonly account: string;
  readonly tunnel: string;
  /** The tunnel's secret in base64. */
  readonly secret: string;
  /** The UUID of the cloudflared process. */
  readonly connector: string;
  /** The number of the connection within that process, from 0 to 3. */
  readonly index: number;
  readonly version: string;
  readonly arch: string;
}

export type Verdict =
  | { readonly uuid: string; readonly location: string; readonly tunnelIsRemotelyManaged: boolean }
  | { readonly error: string; readonly retry?: true };

export interface ControlCalls {
  register(registration: Registration): Verdict;
  unregister(): void;
}

/** Serves a control stream until it closes. */
export function serveControl(program: string, stream: Duplex, calls: ControlCalls): void {
  const child = spawn(program, { stdio: ["pipe", "pipe", "inherit", "pipe"] });
  const [input, output, , channel] = child.stdio as unknown as [Duplex, Duplex, null, Duplex];
  const lines = createInterface(channel);
  for (const part of [child, stream, input, output, channel, lines] as NodeJS.EventEmitter[])
    part.on("error", () => stream.destroy());
  stream.on("close", () => child.kill());
  output.pipe(stream).pipe(input);
  lines.on("line", (line) => {
    if (stream.destroyed) return;
    const asked = JSON.parse(line) as Registration & { call: keyof ControlCalls };
    channel.write(`${JSON.stringify(calls[asked.call](asked) ?? {})}\n`);
  });
}

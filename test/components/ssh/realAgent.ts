/** OpenSSH's own agent, for one test. */

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nextOutput } from "../../nextOutput";

export interface RealAgent {
  readonly socket: string;
  stop(): Promise<void>;
}

export async function startRealAgent(privateKeys: readonly string[]): Promise<RealAgent> {
  const folder = mkdtempSync(join(tmpdir(), "agent-"));
  const socket = join(folder, "socket");
  const child = spawn("ssh-agent", ["-D", "-a", socket], { stdio: ["ignore", "pipe", "ignore"] });
  // It prints its variables when it listens.
  await nextOutput(child);
  const env = { PATH: process.env["PATH"], SSH_AUTH_SOCK: socket };
  for (const input of privateKeys) execFileSync("ssh-add", ["-q", "-"], { input, env });
  return {
    socket,
    async stop() {
      child.kill();
      await once(child, "exit");
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

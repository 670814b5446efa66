import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ParsedKey, utils } from "ssh2";
import { serveAgent } from "../../../../components/host/resources/sshAgent";

/** An SSH agent with at most one key. */
export async function startAgent(privateKey?: string): Promise<{ path: string; stop(): void }> {
  const folder = mkdtempSync(join(tmpdir(), "agent-"));
  const path = join(folder, "agent.sock");
  const key = privateKey === undefined ? undefined : (utils.parseKey(privateKey) as ParsedKey);
  const server = serveAgent(key);
  await new Promise<void>((resolve) => server.listen(path, resolve));
  return {
    path,
    stop() {
      server.close();
      rmSync(folder, { recursive: true });
    },
  };
}

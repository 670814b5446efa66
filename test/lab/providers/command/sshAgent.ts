import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AgentProtocol, type ParsedKey, utils } from "ssh2";

/** An SSH agent with at most one key. */
export async function startAgent(privateKey?: string): Promise<{ path: string; stop(): void }> {
  const folder = mkdtempSync(join(tmpdir(), "agent-"));
  const path = join(folder, "agent.sock");
  const key = privateKey === undefined ? undefined : (utils.parseKey(privateKey) as ParsedKey);
  const server = serveAgent(key);
  await once(server.listen(path), "listening");
  return {
    path,
    stop() {
      server.close();
      rmSync(folder, { recursive: true });
    },
  };
}

/** @param key undefined: an agent without keys */
function serveAgent(key?: ParsedKey): Server {
  return createServer((stream) => {
    const agent = new AgentProtocol(false);
    agent.on("identities", (request) => agent.getIdentitiesReply(request, key ? [key] : []));
    agent.on("sign", (request, _key, data, { hash }) => {
      const signature = key?.sign(data, hash);
      if (Buffer.isBuffer(signature)) agent.signReply(request, signature);
      else agent.failureReply(request);
    });
    agent.on("error", () => stream.destroy());
    stream.on("error", () => undefined);
    stream.pipe(agent).pipe(stream);
    // The plugin leaves its connections open.
    stream.unref();
  });
}

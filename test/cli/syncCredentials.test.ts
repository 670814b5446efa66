import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet } from "./inProcess";

it("fleet sync tailscale takes the stack's API key if the environment has none", async () => {
  const folder = mkdtempSync(join(tmpdir(), "sync-key-"));
  const write = (name: string, text: string) =>
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  const sent: unknown[] = [];
  const api = createServer(({ headers }, response) => {
    sent.push(headers.authorization);
    response.end('{"devices": []}');
  });
  await new Promise<void>((resolve) => api.listen(0, "127.0.0.1", resolve));
  write("Pulumi.yaml", "name: p2p\nruntime: nodejs\n");
  write("Pulumi.prod.yaml", "config:\n  tailscale:apiKey: {secure: v1:x}\n");
  write("distributed_hosts.yaml", "hosts:\n  a: {ssh_host: 192.0.2.1}\n");
  write("pulumi", `#!/bin/sh\necho '{"tailscale:apiKey": {"value": "of-the-stack"}}'\n`);
  const env = {
    HOME: folder,
    FLEET_PULUMI: join(folder, "pulumi"),
    TAILSCALE_BASE_URL: `http://127.0.0.1:${(api.address() as AddressInfo).port}`,
  };
  try {
    await fleet(["sync", "tailscale"], "", folder, env);
    await fleet(["sync", "tailscale"], "", folder, { ...env, TAILSCALE_API_KEY: "own" });
    expect(sent).toEqual(["of-the-stack", "own"].map((key) => `Basic ${btoa(`${key}:`)}`));
  } finally {
    api.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  }
});

/** The real cloudflared with the command line that hosts get. */

import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { tunnelPart } from "../../../../components/features/tunnels/part";
import { whyNoCloudflared } from "../../../lab/cloudflare/closedNetwork";
import { BUILD_MS, Loopback } from "../../../lab/cloudflare/loopback";
import { describeUnless } from "../../../skip";

describeUnless(whyNoCloudflared())("a host's connector", () => {
  let lab: Loopback;
  beforeEach(async () => void (lab = await Loopback.withCloudflared()), BUILD_MS);
  afterEach(() => lab.close());

  async function startOurs(container: boolean) {
    const { port } = await lab.origin((_, response) => response.end("ours"));
    const { token } = await lab.tunnel("n1", port);
    const { services, secrets } = tunnelPart({
      version: "2026.10.2",
      sha256: {},
      mirror: null,
      protocol: "auto",
      user: "root",
      container,
      token: { content: token, digest: "1" },
      entryToken: undefined,
      accessToken: undefined,
    });
    const moved = (path: string): string => join(lab.folder, basename(path));
    for (const { path, content } of secrets) writeFileSync(moved(path), content);
    const words = services[0]?.argv
      .slice(2)
      .map((word) => (word.startsWith("/") ? moved(word) : word));
    const connector = await lab.cloudflared(words ?? []);
    await connector.ready();
    return connector;
  }

  it("runs beside five others that have the default ports, and ignores their configuration", async () => {
    const { token } = await lab.tunnel("theirs", 1);
    mkdirSync(join(lab.folder, ".cloudflared"));
    const config = { token, protocol: "http2", "no-autoupdate": true };
    writeFileSync(join(lab.folder, ".cloudflared", "config.yml"), JSON.stringify(config));
    for (let port = 20241; port <= 20245; port++)
      await (await lab.cloudflared(["run"])).said(`metrics server on 127.0.0.1:${port}`);
    await startOurs(true);
    expect((await lab.get("n1")).body).toBe("ours");
  });

  it("falls back to HTTP/2 after two attempts where UDP gets no answer", async () => {
    const { stderr } = await startOurs(false);
    expect(stderr.match(/Failed to dial a quic connection/g)).toHaveLength(2);
    expect((await lab.get("n1")).body).toBe("ours");
  });
});

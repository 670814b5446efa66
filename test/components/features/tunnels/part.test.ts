import {
  ACCESS_TOKEN,
  ENTRY_TOKEN,
  TUNNEL_TOKEN,
  tunnelPart,
} from "../../../../components/features/tunnels/part";

const OPTIONS = {
  version: "2026.8.2",
  sha256: { x86_64: "a".repeat(64), aarch64: "b".repeat(64) },
  mirror: null,
  protocol: "auto",
  user: "ubuntu",
  container: false,
  token: { content: "the token", digest: "d1" },
  entryToken: undefined,
  accessToken: undefined,
} as const;

describe("tunnelPart", () => {
  it("has the pinned tool, one connector and its token file", () => {
    expect(tunnelPart(OPTIONS)).toEqual({
      tools: [
        {
          name: "cloudflared",
          version: "2026.8.2",
          sources: {
            x86_64: {
              url: "https://github.com/cloudflare/cloudflared/releases/download/2026.8.2/cloudflared-linux-amd64",
              sha256: "a".repeat(64),
              member: null,
            },
            aarch64: {
              url: "https://github.com/cloudflare/cloudflared/releases/download/2026.8.2/cloudflared-linux-arm64",
              sha256: "b".repeat(64),
              member: null,
            },
          },
        },
      ],
      files: [],
      services: [
        {
          name: "cloudflared",
          argv: [
            "/opt/ringrift-p2p/bin/cloudflared",
            "tunnel",
            "--no-autoupdate",
            "--config=",
            "--metrics",
            "127.0.0.1:28771",
            "--retries",
            "1",
            "--max-edge-addr-retries",
            "1",
            "--grace-period",
            "2s",
            "run",
            "--token-file",
            TUNNEL_TOKEN,
          ],
          environment: {},
          user: "ubuntu",
          tools: ["cloudflared"],
          files: [],
          secrets: { [TUNNEL_TOKEN]: "d1" },
          ready: { url: "http://127.0.0.1:28771/ready" },
          readySeconds: 60,
          stopSeconds: 4,
          cutsOff: false,
        },
      ],
      secrets: [{ path: TUNNEL_TOKEN, owner: "ubuntu", content: "the token", digest: "d1" }],
      pythonWanted: {},
      environment: {},
    });
  });

  it("adds the entry's connector with its own port and token, and the fleet's Access token", () => {
    const part = tunnelPart({
      ...OPTIONS,
      entryToken: { content: "the entry's", digest: "d2" },
      accessToken: { content: "{}", digest: "d3" },
    });
    expect(part.services.map(({ name, argv, secrets }) => [name, argv[5], secrets])).toEqual([
      ["cloudflared", "127.0.0.1:28771", { [TUNNEL_TOKEN]: "d1" }],
      ["entry", "127.0.0.1:28772", { [ENTRY_TOKEN]: "d2" }],
    ]);
    // A new Access token does not restart the connectors.
    expect(part.secrets.map(({ path, digest }) => [path, digest])).toEqual([
      [TUNNEL_TOKEN, "d1"],
      [ENTRY_TOKEN, "d2"],
      [ACCESS_TOKEN, "d3"],
    ]);
  });

  it("has a placeholder for a pending token", () => {
    const { services, secrets } = tunnelPart({ ...OPTIONS, token: null });
    expect(services[0]?.secrets).toEqual({ [TUNNEL_TOKEN]: "pending" });
    expect(secrets).toEqual([
      { path: TUNNEL_TOKEN, owner: "ubuntu", content: "", digest: "pending" },
    ]);
  });

  it.each([
    ["auto", false, []],
    ["auto", true, ["--protocol", "http2"]],
    ["http2", false, ["--protocol", "http2"]],
    ["quic", true, ["--protocol", "quic"]],
  ] as const)("with protocol %s, in a container: %s, gives %j", (protocol, container, words) => {
    const argv = tunnelPart({ ...OPTIONS, protocol, container }).services[0]?.argv;
    expect(argv?.slice(argv.indexOf("run") + 1, -2)).toEqual(words);
  });

  it("downloads the tool from a mirror by the vendor's path, and has no token in argv", () => {
    const part = tunnelPart({ ...OPTIONS, mirror: "https://mirror.example/tools" });
    expect(part.tools[0]?.sources.x86_64?.url).toBe(
      "https://mirror.example/tools/cloudflare/cloudflared/releases/download/2026.8.2/cloudflared-linux-amd64",
    );
    expect(JSON.stringify(part.services)).not.toContain("the token");
  });
});

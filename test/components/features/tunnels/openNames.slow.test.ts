import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { isOpenResponse } from "../../../../components/features/tunnels/openNames";
import { certificateFiles } from "../../../../lab/cloudflare/certificates";
import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../../../lab/cloudflare/names";
import { run } from "../../../../lab/fleet/run";
import { root } from "../../../cli/run";
import { whyNoCloudflared } from "../../../lab/cloudflare/closedNetwork";
import { ACCOUNT, BUILD_MS, Loopback } from "../../../lab/cloudflare/loopback";
import { describeUnless } from "../../../skip";

describe("isOpenResponse", () => {
  it.each([
    ["the daemon's answer", 200, {}, true],
    ["a path forwarder's refusal", 401, { "x-p2p-fault": "signature" }, true],
    ["Access's refusal", 403, {}, false],
    ["Access's login page", 302, { location: "https://lab.cloudflareaccess.com/" }, false],
    ["a challenge", 403, { "cf-mitigated": "challenge" }, "challenge"],
    ["no connector", 530, {}, undefined],
    ["a dead daemon", 502, {}, undefined],
  ])("recognizes %s", (_, status, headers, isOpen) => {
    expect(isOpenResponse(status, headers)).toBe(isOpen);
  });
});

describeUnless(whyNoCloudflared())("fleet status with protected tunnels", () => {
  let cloudflare: Loopback;
  let folder: string;

  beforeAll(async () => {
    cloudflare = await Loopback.start();
    folder = mkdtempSync(join(tmpdir(), "fleet-strangers-"));
    const hosts = Object.fromEntries(
      ["g1", "h1"].map((name, index) => [
        name,
        {
          ssh_host: `192.0.2.${index + 1}`,
          ringrift_path: "/opt/ai-service",
          p2p_enabled: true,
          status: "ready",
          role: name === "h1" ? "coordinator" : "worker",
        },
      ]),
    );
    writeFileSync(join(folder, "distributed_hosts.yaml"), stringify({ p2p_voters: ["h1"], hosts }));
    const config = {
      "p2p:cloudflare": {
        accountId: LAB_ACCOUNT_ID,
        zone: LAB_ZONE,
        cloudflared: { version: "2026.8.2", sha256: { x86_64: "0".repeat(64) } },
      },
      "p2p:cloudflareSecret": { secure: "v1:unread" },
    };
    writeFileSync(join(folder, "Pulumi.lab.yaml"), stringify({ config }));
    const { port } = await cloudflare.origin((_, response) => response.end('{"node_id": "x"}'));
    for (const name of ["g1", "h1"]) {
      const { token } = await cloudflare.tunnel(name, port);
      await (await cloudflare.connector(token)).ready();
    }
  }, BUILD_MS);

  afterAll(async () => {
    await cloudflare.close();
    rmSync(folder, { recursive: true });
  });

  const status = (...args: string[]) =>
    run([process.execPath, join(root, "bin", "fleet.js"), "status", "--stack", "lab", ...args], {
      cwd: folder,
      env: {
        PATH: process.env["PATH"],
        NO_COLOR: "1",
        NODE_OPTIONS: `--require ${join(__dirname, "toEdge.js")}`,
        NODE_EXTRA_CA_CERTS: certificateFiles(cloudflare.folder).ca.cert,
        LAB_EDGE_PORT: String(cloudflare.stand.ports.edge),
      },
    });

  it("names tunnels that answer without the service token", async () => {
    const { body } = await cloudflare.api("POST", `${ACCOUNT}/access/policies`, {
      name: "fleet",
      decision: "non_identity",
      include: [{ any_valid_service_token: {} }],
    });
    await cloudflare.api("POST", `${ACCOUNT}/access/apps`, {
      name: "fleet",
      type: "self_hosted",
      policies: [{ id: body.result["id"] }],
      destinations: [{ type: "public", uri: `h1.${LAB_ZONE}` }],
    });
    const [table, json] = [await status(), await status("--json")];
    expect(table.stdout).toContain(
      `\ntunnels  OPEN to everybody who knows the name: g1.${LAB_ZONE}; unknown, no answer: p2p.${LAB_ZONE}\n`,
    );
    expect((JSON.parse(json.stdout) as { tunnels: object }).tunnels).toEqual({
      open: [`g1.${LAB_ZONE}`],
      unknown: [`p2p.${LAB_ZONE}`],
    });
  });
});

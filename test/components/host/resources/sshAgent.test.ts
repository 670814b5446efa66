import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectionInputs } from "../../../../components/host/resources/connection";
import { type ValueMap } from "../../../../lab/engine/wire";
import { makeKeyPair } from "../../../../lab/fleet/keys";
import { ProviderUnderTest } from "../../../lab/providers/client";
import { ours, remote } from "../../../lab/providers/command/executable";
import { SshServer } from "../../../lab/providers/command/sshServer";
import { FakeEngine } from "../../../lab/providers/fakeEngine";
import { type ParsedKey, utils } from "ssh2";

const folder = mkdtempSync(join(tmpdir(), "ssh-agent-"));
/** The plugin connects to this agent where a command names no other, even if it has a key. */
const SSH_AUTH_SOCK = join(folder, "gone.sock");

function makeRsa(): { private: string; public: string } {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const text = privateKey.export({ type: "pkcs1", format: "pem" }).toString();
  const blob = (utils.parseKey(text) as ParsedKey).getPublicSSH().toString("base64");
  return { private: text, public: `ssh-rsa ${blob}` };
}

describe("a command's connection", () => {
  const engine = FakeEngine.start();
  let provider: Awaited<ReturnType<ProviderUnderTest["configure"]>>;

  beforeAll(async () => {
    const started = await ProviderUnderTest.start(ours, await engine, { SSH_AUTH_SOCK });
    provider = await started.configure();
  });
  afterAll(async () => {
    await provider.stop();
    (await engine).stop();
    rmSync(folder, { recursive: true });
  });

  it.each([
    ["Ed25519", makeKeyPair],
    ["RSA", makeRsa],
  ])("logs in with an %s key that is not in the stack's state", async (kind, make) => {
    const key = make();
    const keyPath = join(folder, kind);
    writeFileSync(keyPath, key.private);
    const server = await SshServer.start({ publicKey: key.public });
    const { port, hostKey } = server;
    const host = { host: "127.0.0.1", port, user: "root", keyPath, hostKey };
    const connection = connectionInputs({ ...host, jump: null }) as unknown as ValueMap;
    const [, body = ""] = key.private.split("\n");
    expect(JSON.stringify(connection)).not.toContain(body);
    const { outputs } = await provider.create(remote, { connection, create: "echo in" });
    expect(outputs["stdout"]).toBe("in");
    await server.stop();
  });

  it("names no agent for a key that cannot be read", () => {
    writeFileSync(join(folder, "noise"), "noise");
    for (const name of ["missing", "noise"]) {
      const host = { host: "192.0.2.1", port: 22, user: "root", hostKey: null, jump: null };
      const inputs = connectionInputs({ ...host, keyPath: join(folder, name) });
      expect(inputs).not.toHaveProperty("agentSocketPath");
    }
  });
});

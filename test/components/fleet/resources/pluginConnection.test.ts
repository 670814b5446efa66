import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { pluginConnection } from "../../../../components/fleet/resources/connection";

const folder = mkdtempSync(join(tmpdir(), "plugin-connection-"));
const host = { host: "192.0.2.2", port: 22, user: "root", hostKey: "ssh-ed25519 AAAA" };
const limits = { dialErrorLimit: 2, perDialTimeout: 10 };

afterAll(() => rmSync(folder, { recursive: true }));

it.each([["ed25519"], ["ecdsa"], ["ecdsa", "-b", "521"], ["rsa", "-b", "2048"]])(
  "lends the plugin an %s key through an agent, and keeps it out of the inputs",
  async (...type) => {
    const keyPath = join(folder, type.join(""));
    execFileSync("ssh-keygen", ["-q", "-N", "", "-f", keyPath, "-t", ...type]);
    const jump = { ...host, keyPath, name: null };
    const inputs = await pluginConnection({ ...host, keyPath, jump });
    const hop = { ...host, ...limits, agentSocketPath: inputs.agentSocketPath as string };
    expect(inputs).toEqual({ ...hop, proxy: hop });
    // OpenSSH has the agent sign, and verifies the signature.
    const env = { ...process.env, SSH_AUTH_SOCK: hop.agentSocketPath };
    const tried = promisify(execFile)("ssh-add", ["-T", `${keyPath}.pub`], { env });
    await expect(tried).resolves.toEqual({ stdout: "", stderr: "" });
  },
);

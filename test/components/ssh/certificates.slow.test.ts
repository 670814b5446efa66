import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { checkSsh } from "../../../cli/doctor/ssh";
import { parseCertificate } from "../../../components/ssh/certificate";
import { runOnHost } from "../../../components/ssh/runOnHost";
import { encodeStrings, keyOfLine } from "../../../components/ssh/wire";
import { loadInventory } from "../../../hosts/inventory";
import { type Connection } from "../../../hosts/plan/types";
import { root } from "../../cli/run";
import { type RealAgent, startRealAgent } from "./realAgent";
import { describeWithSshd, type RealSshd, startRealSshd } from "./realSshd";

const home = fs.mkdtempSync(join(tmpdir(), "certificates-"));
const at = (name: string): string => join(home, name);
const run = (program: string, ...words: string[]) =>
  execFileSync(program, ["-q", ...words], { cwd: home, env: process.env, stdio: "pipe" });
const EXPIRED = ["-V", "20200101000000Z:20200102030400Z"];
let agent: RealAgent | undefined;

function makeKey(name: string, type = "ed25519", ...options: string[]): string {
  run("ssh-keygen", "-t", type, "-N", "", ...options, "-f", name);
  return `~/${name}`;
}

/** Later options replace the first ones. */
function certify(name: string, ...options: string[]): void {
  run("ssh-keygen", "-s", "ca", "-I", "operator", "-n", "root", ...options, `${name}.pub`);
}

function certifiedKey(name: string, ...options: string[]): string {
  const path = makeKey(name);
  certify(name, ...options);
  return path;
}

async function loadIntoAgent(...names: string[]): Promise<void> {
  agent = await startRealAgent([]);
  process.env["SSH_AUTH_SOCK"] = agent.socket;
  run("ssh-add", ...names);
}

function remove(...names: string[]): void {
  for (const name of names) fs.rmSync(at(name));
}

/** @returns the command's output, or why there is none */
async function logIn(connection: Connection): Promise<string> {
  const result = await runOnHost(connection, { command: "echo in", stdin: "", deadline: 30_000 });
  return result.ok ? result.stdout.trim() : result.reason;
}

function inventoryOf({ host, port, keyPath, hostKey }: Partial<Connection>): string {
  const login = { ssh_host: host, ssh_port: port, ssh_key: keyPath, ssh_host_key: hostKey };
  const n1 = { ...login, p2p_enabled: true, role: "coordinator", ringrift_path: "/srv/ring" };
  return JSON.stringify({ hosts: { n1 } }, null, 1);
}

async function doctor(keyPath: string | null) {
  const checks = await checkSsh(
    loadInventory(inventoryOf({ host: "192.0.2.1", keyPath }), "").plan,
  );
  return checks.find(({ name }) => name === "ssh key");
}

beforeAll(() => {
  process.env["HOME"] = home;
  makeKey("ca");
});
beforeEach(() => {
  delete process.env["SSH_AUTH_SOCK"];
  for (const name of fs.readdirSync(home))
    if (/^(id|\.ssh)/.test(name)) fs.rmSync(at(name), { recursive: true });
  fs.mkdirSync(at(".ssh"));
});
afterEach(async () => {
  await agent?.stop();
  agent = undefined;
});
afterAll(() => fs.rmSync(home, { recursive: true }));

describeWithSshd("a host that trusts an authority", () => {
  let sshd: RealSshd;
  const TRUST = `TrustedUserCAKeys ${at("ca.pub")}`;
  const AUTHORIZED = `AuthorizedKeysFile ${at("id-authorized")}`;
  beforeAll(async () => void (sshd = await startRealSshd(TRUST, AUTHORIZED)));
  afterAll(() => sshd.stop());

  it.each([
    ["ed25519", "256"],
    ["rsa", "2048"],
    ["ecdsa", "256"],
    ["ecdsa", "521"],
  ])(
    "lets a key of %s %s in only with its certificate, from a file or an agent",
    async (type, bits) => {
      const connection = sshd.connection(makeKey("id", type, "-b", bits));
      expect(await logIn(connection)).toBe("login refused for root with ~/id");
      certify("id");
      expect(await logIn(connection)).toBe("in");
      await loadIntoAgent("id");
      remove("id", "id.pub", "id-cert.pub");
      expect(await logIn(sshd.connection(null))).toBe("in");
    },
  );

  it("takes the certificate beside a default key", async () => {
    certifiedKey(".ssh/id_ed25519");
    expect(await logIn(sshd.connection(null))).toBe("in");
  });

  it("takes the renewed file while the agent holds the expired certificate", async () => {
    certifiedKey("id", ...EXPIRED);
    await loadIntoAgent("id");
    certify("id");
    expect(await logIn(sshd.connection("~/id.pub"))).toBe("in");
  });

  it("takes a certificate that the agent holds without its plain key", async () => {
    certifiedKey("id");
    await loadIntoAgent("id");
    run("ssh-add", "-k", "-d", "id");
    expect(await logIn(sshd.connection(null))).toBe("in");
    expect(await logIn(sshd.connection("~/id-cert.pub"))).toBe("in");
  });

  it("takes certificates at a jump host too, and names the one that has expired there", async () => {
    const target = sshd.connection(certifiedKey("id"));
    const jump = { ...sshd.connection(certifiedKey("id-jump")), name: "bastion" };
    expect(await logIn({ ...target, jump })).toBe("in");
    certify("id-jump", ...EXPIRED);
    expect(await logIn({ ...target, jump })).toMatch(
      /^jump host bastion: login refused .* ~\/id-jump-cert.pub expired/,
    );
  });

  it("lets fleet ssh in with a certificate that only the agent has", async () => {
    certifiedKey("id");
    await loadIntoAgent("id");
    remove("id", "id-cert.pub");
    fs.writeFileSync(at("hosts.yaml"), inventoryOf(sshd.connection("~/id.pub")));
    const words = [join(root, "bin/fleet.js"), "ssh", "--file", "hosts.yaml", "n1", "echo in"];
    const fleet = promisify(execFile)(process.execPath, words, { cwd: home, env: process.env });
    expect((await fleet).stdout).toBe("in\n");
  });

  it("still lets an authorized key in beside a certificate that would restrict it", async () => {
    const path = certifiedKey("id", "-O", "force-command=echo restricted");
    fs.copyFileSync(at("id.pub"), at("id-authorized"));
    expect(await logIn(sshd.connection(path))).toBe("in");
  });

  it.each([
    [EXPIRED, "the certificate ~/id-cert.pub expired at 2020-01-02 03:04 UTC"],
    [
      ["-V", "20990101000000Z:forever"],
      "the certificate ~/id-cert.pub is not valid before 2099-01-01 00:00 UTC",
    ],
    [["-n", "ada,bob"], "the certificate ~/id-cert.pub is for ada, bob, not for root"],
    [["-h"], "the certificate ~/id-cert.pub is for a host, not for a user"],
    [["-s", "id"], "the host does not accept the certificate ~/id-cert.pub"],
  ])("refuses a certificate made with %j, and the reason says why", async (options, why) => {
    expect(await logIn(sshd.connection(certifiedKey("id", ...options)))).toBe(
      `login refused for root with ~/id; ${why}`,
    );
  });

  it.each([
    [
      "AuthenticationMethods publickey,password",
      "accepts the key, but also asks for a login by password",
    ],
    ["AuthenticationMethods password", "takes no keys, and asks for a login by password"],
  ])("is named as the cause if it has %s", async (setting, why) => {
    const strict = await startRealSshd(TRUST, setting);
    try {
      const cause = `; the host ${why}, which only ssh can make`;
      expect(await logIn(strict.connection(certifiedKey("id")))).toContain(cause);
      await loadIntoAgent("id");
      expect(await logIn(strict.connection(null))).toContain(cause);
    } finally {
      await strict.stop();
    }
  });
});

describe("fleet doctor", () => {
  it("names the certificate, and warns once it has expired", async () => {
    expect(await doctor(certifiedKey("id"))).toMatchObject({
      status: "ok",
      message: "~/id with the certificate ~/id-cert.pub, for n1",
    });
    certify("id", ...EXPIRED);
    expect(await doctor("~/id")).toMatchObject({
      status: "warning",
      message: "~/id, for n1: the certificate ~/id-cert.pub expired at 2020-01-02 03:04 UTC",
    });
    await loadIntoAgent("id");
    expect((await doctor(null))?.message).toContain("the certificate in the ssh agent expired");
  });

  it("warns of a certificate for another key, and of a damaged one", async () => {
    certifiedKey("id-old");
    fs.renameSync(at("id-old-cert.pub"), at("id-cert.pub"));
    expect((await doctor(makeKey("id")))?.message).toContain("~/id-cert.pub is for another key");
    fs.truncateSync(at("id-cert.pub"), 200);
    expect((await doctor("~/id"))?.message).toContain("is not a readable certificate");
  });
});

it("reads no certificate that is cut off anywhere", () => {
  certifiedKey("id");
  const bytes = keyOfLine(fs.readFileSync(at("id-cert.pub"), "utf8"));
  expect(parseCertificate(bytes, "")?.principals).toEqual(["root"]);
  const readable = [...bytes.keys()].filter((end) => parseCertificate(bytes.subarray(0, end), ""));
  expect(readable).toEqual([]);
});

describe("a FIDO key is named as one that only ssh can use", () => {
  // Making a real one needs a token. Only its public half is read.
  const TYPE = "sk-ssh-ed25519@openssh.com";
  const key = encodeStrings(TYPE, Buffer.alloc(32, 1), "ssh:");
  const ONE = Buffer.of(0, 0, 0, 1);
  const head = [Buffer.from("openssh-key-v1\0"), encodeStrings("none", "none", ""), ONE];
  const body = Buffer.concat([...head, encodeStrings(key, "")]).toString("base64");
  const file = `-----BEGIN OPENSSH PRIVATE KEY-----\n${body}\n-----END OPENSSH PRIVATE KEY-----\n`;
  const named = {
    message: expect.stringContaining("a FIDO key, which only ssh can use") as string,
    fix: expect.stringContaining("needs no token") as string,
  };

  it.each([
    ["id", file, "~/id"],
    ["id.pub", `${TYPE} ${key.toString("base64")}\n`, "~/id.pub"],
    [".ssh/id_ed25519_sk", file, null],
  ])("in the file %s", async (name, content, keyPath) => {
    fs.writeFileSync(at(name), content);
    expect(await doctor(keyPath)).toMatchObject({ status: "failed", ...named });
  });

  it("in the agent, also beside a key that can be used", async () => {
    const list = encodeStrings(Buffer.concat([Buffer.of(12), ONE, encodeStrings(key, "token")]));
    const server = createServer((socket) => socket.once("data", () => socket.end(list)));
    process.env["SSH_AUTH_SOCK"] = at("id-agent");
    await once(server.listen(at("id-agent")), "listening");
    try {
      expect(await doctor(null)).toMatchObject({ status: "failed", ...named });
      makeKey(".ssh/id_ed25519");
      expect(await doctor(null)).toMatchObject({ status: "warning", ...named });
    } finally {
      server.close();
    }
  });
});

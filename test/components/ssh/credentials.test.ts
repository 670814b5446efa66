import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readKeyFile } from "../../../components/ssh/keyFile";
import { runOnHost } from "../../../components/ssh/runOnHost";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../skip";
import { type RealAgent, startRealAgent } from "./realAgent";
import { answer, connectionTo, type Keys, makeKeys, pinOf, startServer } from "./sshServer";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

const home = mkdtempSync(join(tmpdir(), "keys-"));
const hostKeys = makeKeys();
const operator = makeKeys();
const rsa = makeKeys("rsa");
const stranger = makeKeys();
const ONE_KEY = ["publickey root", "publickey signed root"];
let agent: RealAgent;

const IDENTITY_AGENT =
  "if ssh gets its keys from an IdentityAgent, set SSH_AUTH_SOCK to that socket";
const REMEDY =
  "unlike ssh, a run offers no other key of the ssh agent: remove ssh_key, or set it to the right key's .pub file";

function file(name: string, content: string): string {
  writeFileSync(join(home, name), content, { mode: 0o600 });
  return `~/${name}`;
}

function locked(name: string, keys: Keys, ...options: string[]): string {
  const path = file(name, keys.private);
  execFileSync("ssh-keygen", ["-qp", "-a1", "-N", "planted", ...options, "-f", join(home, name)]);
  return path;
}

async function login(keyPath: string | null, accepted = operator) {
  const address = "127.4.9.1";
  const options = { address, hostKeys: [hostKeys], operator: accepted, run: answer("") };
  const server = await startServer(options);
  const connection = connectionTo(address, server.port, pinOf(hostKeys), keyPath);
  const result = await runOnHost(connection, { command: "true", stdin: "", deadline: 30_000 });
  await server.close();
  return { reason: result.ok ? null : result.reason, attempts: server.attempts };
}

beforeAll(async () => {
  const others = Array.from({ length: 3 }, () => makeKeys().private);
  agent = await startRealAgent([...others, operator.private, rsa.private]);
  process.env["HOME"] = home;
});
beforeEach(() => void (process.env["SSH_AUTH_SOCK"] = agent.socket));
afterAll(async () => {
  await agent.stop();
  rmSync(home, { recursive: true });
});

describe("ssh_key picks one of the agent's keys", () => {
  it.each([
    ["a key with a passphrase", () => locked("locked", operator)],
    ["its .pub file", () => file("named.pub", operator.public)],
    ["a missing file beside its .pub file", () => file("gone.pub", operator.public).slice(0, -4)],
    [
      "a key with a passphrase beside an outdated .pub file",
      () => (file("renewed.pub", stranger.public), locked("renewed", operator)),
    ],
  ])("by %s", async (_, make) => {
    expect(await login(make())).toEqual({ reason: null, attempts: ONE_KEY });
  });

  it("by the .pub file beside an encrypted PEM key, without which all are offered", async () => {
    const path = locked("pem", rsa, "-m", "PEM");
    expect(await login(path, rsa)).toMatchObject({ reason: null, attempts: { length: 6 } });
    file("pem.pub", rsa.public);
    expect(await login(path, rsa)).toEqual({ reason: null, attempts: ONE_KEY });
  });

  it("and offers no other if the host refuses it", async () => {
    expect(await login(file("rsa.pub", rsa.public))).toEqual({
      reason: `login refused for root with ~/rsa.pub from the ssh agent; ${REMEDY}`,
      attempts: ["publickey root"],
    });
  });

  it.each([
    [() => locked("other", stranger), "~/other: it has a passphrase"],
    [
      () => (locked("other", stranger), file("other.pub", stranger.public)),
      "~/other.pub: it is a public key",
    ],
  ])("and says how to load one that the agent lacks", async (make, why) => {
    expect(await login(make())).toEqual({
      reason: `no login with ${why}, and the ssh agent does not hold it; load it: ssh-add ~/other; ${REMEDY}`,
      attempts: [],
    });
  });

  it("and names IdentityAgent instead of ssh-add if no file has the private key", async () => {
    const path = file("vault.pub", stranger.public);
    expect((await login(path)).reason).toContain(`does not hold it; ${IDENTITY_AGENT}; `);
    delete process.env["SSH_AUTH_SOCK"];
    expect((await login(path)).reason).toBe(
      `no login with ~/vault.pub: it is a public key, and SSH_AUTH_SOCK names no ssh agent; ${IDENTITY_AGENT}`,
    );
  });
});

it("offers only a named key file, and says so if ssh would have offered the agent's keys too", async () => {
  const path = file("personal", stranger.private);
  const refusal = "login refused for root with ~/personal";
  expect(await login(path)).toEqual({
    reason: `${refusal}; ${REMEDY}`,
    attempts: ["publickey root"],
  });
  delete process.env["SSH_AUTH_SOCK"];
  expect((await login(path)).reason).toBe(refusal);
});

describe("a key file that is missing, as in CI", () => {
  it("is replaced by the agent's keys", async () => {
    expect((await login("~/.ssh/id_cluster")).reason).toBeNull();
  });

  it("is named if the host refuses them", async () => {
    expect((await login("~/.ssh/id_cluster", stranger)).reason).toBe(
      `login refused for root with the keys of the ssh agent (~/.ssh/id_cluster: there is no such file); ${IDENTITY_AGENT}`,
    );
  });
});

describe("without ssh_key, ssh's default key files", () => {
  beforeEach(() => void mkdirSync(join(home, ".ssh")));
  afterEach(() => rmSync(join(home, ".ssh"), { recursive: true }));

  it("are used without an agent", async () => {
    delete process.env["SSH_AUTH_SOCK"];
    file(".ssh/id_rsa", rsa.private);
    file(".ssh/id_ed25519", operator.private);
    expect(await login(null)).toEqual({ reason: null, attempts: ["publickey root", ...ONE_KEY] });
  });

  it("come first if the agent holds them", async () => {
    locked(".ssh/id_ed25519", operator);
    expect(await login(null)).toEqual({ reason: null, attempts: ONE_KEY });
  });

  it("come after the agent's five keys otherwise, and no key is offered twice", async () => {
    file(".ssh/id_rsa", rsa.private);
    file(".ssh/id_ed25519", stranger.private);
    expect(await login(null, stranger)).toMatchObject({ reason: null, attempts: { length: 7 } });
  });
});

it.each([
  ["RSA", rsa],
  ["ECDSA", makeKeys("ecdsa")],
])("reads an %s key in PKCS #8", async (name, keys) => {
  delete process.env["SSH_AUTH_SOCK"];
  const path = file(name, keys.private);
  execFileSync("ssh-keygen", ["-qp", "-N", "", "-m", "PKCS8", "-f", join(home, name)]);
  expect(readFileSync(join(home, name), "utf8")).toContain("BEGIN PRIVATE KEY");
  expect(await login(path, keys)).toEqual({ reason: null, attempts: ONE_KEY });
});

it.each([
  ["an Ed25519 key in PKCS #8", "genpkey -algorithm ed25519"],
  ["a key after its curve's parameters", "ecparam -genkey -name prime256v1"],
  ["a key after its description", "genpkey -algorithm EC -pkeyopt group:P-384 -text"],
])("reads %s, also with Windows's line ends", async (_, words) => {
  delete process.env["SSH_AUTH_SOCK"];
  const text = execFileSync("openssl", words.split(" "), { encoding: "utf8" });
  const path = file("made.pem", text);
  // Before version 10, ssh-keygen reads no such Ed25519 key. Its last 32 bytes in DER are the public key.
  const der = execFileSync("openssl", ["pkey", "-pubout", "-outform", "DER"], { input: text });
  const head = Buffer.from("AAAAC3NzaC1lZDI1NTE5AAAAIA==", "base64");
  const line = words.includes("ed25519")
    ? `ssh-ed25519 ${Buffer.concat([head, der.subarray(-32)]).toString("base64")}`
    : execFileSync("ssh-keygen", ["-yf", join(home, "made.pem")], { encoding: "utf8" });
  for (const one of [path, file("windows.pem", text.replaceAll("\n", "\r\n"))])
    expect(await login(one, { private: text, public: line })).toEqual({
      reason: null,
      attempts: ONE_KEY,
    });
});

it("takes no public key from a file that is empty or cut off", async () => {
  locked("whole", operator);
  const lines = readFileSync(join(home, "whole"), "utf8").trim().split("\n");
  for (const text of ["", [lines[0], lines[1], lines.at(-1)].join("\n")])
    expect(await readKeyFile(file("cut", text))).toMatchObject({ publicKey: null });
});

/**
 * ssh agents that log the command plugin in. It takes a private key as text too, but then each command would have the key
 * in the stack's state twice.
 */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AgentProtocol, type ParsedKey } from "ssh2";
import { Credentials } from "./credentials";

/** The sockets' folder. It is the same in every run, where possible, because the path is in the command's inputs. */
const FOLDER = "/tmp/p2p-fleet-agent";

let folder: string | undefined;
const agents = new Map<string, Promise<string | undefined>>();

/**
 * Returns the socket of an agent that has the keys for a login while the program runs; undefined if there are none,
 * which the probe has reported.
 * @param name of the socket; the same for the same `keyPath`
 */
export function agentFor(keyPath: string | null, name: string): Promise<string | undefined> {
  const agent = agents.get(name) ?? openAgent(keyPath, name);
  agents.set(name, agent);
  return agent;
}

async function openAgent(keyPath: string | null, name: string): Promise<string | undefined> {
  const credentials = new Credentials();
  const credential = await credentials.get(keyPath).catch(() => undefined);
  await credentials.close();
  if (credential === undefined) return undefined;
  if (credential.kind === "agent") return process.env["SSH_AUTH_SOCK"];
  const path = join((folder ??= makeFolder()), name);
  serveAgent(credential.keys).listen(path).unref();
  return path;
}

function serveAgent(keys: readonly ParsedKey[]): Server {
  return createServer((stream) => {
    const agent = new AgentProtocol(false);
    agent.on("identities", (request) => agent.getIdentitiesReply(request, [...keys]));
    agent.on("sign", (request, asked, data, { hash }) => {
      const key = keys.find((one) => one.getPublicSSH().equals(asked.getPublicSSH()));
      const signature = key?.sign(data, hash);
      if (key && Buffer.isBuffer(signature)) agent.signReply(request, inSshFormat(key, signature));
      else agent.failureReply(request);
    });
    agent.on("error", () => stream.destroy());
    stream.on("error", () => undefined);
    stream.pipe(agent).pipe(stream);
    // The plugin leaves its connections open until it ends, after the program.
    stream.unref();
  });
}

/**
 * Converts an ECDSA signature. ssh2 gives a DER sequence of two integers; SSH has each after a length of four bytes.
 */
function inSshFormat(key: ParsedKey, signature: Buffer): Buffer {
  if (!key.type.startsWith("ecdsa-")) return signature;
  const first = signature.readUInt8(1) < 0x80 ? 2 : 3;
  const second = first + 2 + signature.readUInt8(first + 1);
  const integers = [signature.subarray(first + 1, second), signature.subarray(second + 1)];
  return Buffer.concat(integers.flatMap((withLength) => [Buffer.alloc(3), withLength]));
}

/** Creates a folder for the sockets that only this user can enter. */
function makeFolder(): string {
  const made = takeFolder() ? FOLDER : mkdtempSync(`${join(tmpdir(), "p2p-fleet-agent")}-`);
  process.once("exit", () => rmSync(made, { recursive: true, force: true }));
  return made;
}

/** Creates the usual folder, and returns false if another run or user has it. */
function takeFolder(): boolean {
  try {
    if (isAbandoned()) rmSync(FOLDER, { recursive: true });
    mkdirSync(FOLDER, { mode: 0o700 });
    writeFileSync(join(FOLDER, "pid"), String(process.pid));
    return true;
  } catch {
    return false;
  }
}

/** Returns whether an interrupted run left the folder behind. */
function isAbandoned(): boolean {
  try {
    process.kill(Number(readFileSync(join(FOLDER, "pid"), "utf8")), 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}

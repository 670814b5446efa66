/**
 * ssh agents that log the command plugin in. It takes a private key as text too, but then each command has the key in
 * the stack's state twice, and the CLI encrypts and keeps all of them again with nearly every save.
 */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { AgentProtocol, type ParsedKey } from "ssh2";
import { shortDigest } from "../digest";
import { expandHome, parsePrivateKey } from "../probe/credentials";

/** The same in every run, where possible: a command's difference would name the connection too. */
const FOLDER = "/tmp/p2p-fleet-agent";

let folder: string | undefined;
const agents = new Map<string, string | undefined>();

/**
 * The socket of an agent that has this key alone, while the program runs. Undefined if the key cannot be read, which the
 * probe has reported.
 */
export function agentWithKey(keyPath: string): string | undefined {
  if (!agents.has(keyPath)) agents.set(keyPath, openAgent(keyPath));
  return agents.get(keyPath);
}

function openAgent(keyPath: string): string | undefined {
  const key = readKey(keyPath);
  if (key === undefined) return undefined;
  const name = shortDigest(keyPath);
  // A preview runs no command.
  if (pulumi.runtime.isDryRun()) return join(FOLDER, name);
  const path = join((folder ??= makeFolder()), name);
  serveAgent(key).listen(path).unref();
  return path;
}

/** @param key undefined: an agent without keys */
export function serveAgent(key?: ParsedKey): Server {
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
    // The plugin leaves its connections open until it ends, after the program.
    stream.unref();
  });
}

function readKey(keyPath: string): ParsedKey | undefined {
  try {
    const key = parsePrivateKey(readFileSync(expandHome(keyPath)));
    return typeof key === "string" ? undefined : key;
  } catch {
    return undefined;
  }
}

/** One that only this user can enter. */
function makeFolder(): string {
  const made = takeFolder() ? FOLDER : mkdtempSync(`${join(tmpdir(), "p2p-fleet-agent")}-`);
  process.once("exit", () => rmSync(made, { recursive: true, force: true }));
  return made;
}

/** False if another run or user has it. */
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

/** Whether an interrupted run left it. */
function isAbandoned(): boolean {
  try {
    process.kill(Number(readFileSync(join(FOLDER, "pid"), "utf8")), 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}

/**
 * When each sshd last answered. A host's limit counts the connections of earlier commands too (`fleet trust`, a
 * preview), so the times of the last two minutes are kept in the user's cache.
 */

import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import * as z from "zod";
import { type Connection } from "../../hosts/plan/types";
import { atomicWrite } from "../shared/atomicWrite";
import { REMEMBERED } from "./limits";

/** Identifies an sshd. The key is part of it, because private addresses repeat from one network to another. */
export function endpointOf(hop: Pick<Connection, "host" | "port" | "hostKey">): string {
  const endpoint = JSON.stringify([hop.host, hop.port, hop.hostKey]);
  return createHash("sha256").update(endpoint).digest("hex").slice(0, 16);
}

const answer = z.object({
  /** Milliseconds since 1970. */
  at: z.number(),
  /** The host is known to limit new connections. */
  hasLimit: z.boolean(),
  /** True if the host went down since, or waiting did not help. */
  isDown: z.boolean(),
});

export type RecentAnswer = z.infer<typeof answer>;

/** What this process has seen. */
const own = new Map<string, RecentAnswer>();
let stored: ReadonlyMap<string, RecentAnswer> | undefined;

export function recentAnswer(endpoint: string): RecentAnswer | undefined {
  return own.get(endpoint) ?? (stored ??= readStored()).get(endpoint);
}

export function noteAnswer(endpoint: string): void {
  const hasLimit = recentAnswer(endpoint)?.hasLimit ?? false;
  note(endpoint, { at: Date.now(), hasLimit, isDown: false });
}

export function noteLimit(endpoint: string): void {
  const known = recentAnswer(endpoint);
  if (known) note(endpoint, { ...known, hasLimit: true });
}

export function noteDown(endpoint: string): void {
  const known = recentAnswer(endpoint);
  if (known) note(endpoint, { ...known, isDown: true });
}

function note(endpoint: string, value: RecentAnswer): void {
  if (own.size === 0) process.once("exit", store);
  own.set(endpoint, value);
}

/** Writes the answers to the cache at the end of a run, because its process may live on. */
export function storeAnswers(): void {
  process.off("exit", store);
  if (own.size > 0) store();
  own.clear();
  stored = undefined;
}

function cacheFile(): string {
  const cache = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
  return join(cache, "p2p-fleet", "ssh-answers.json");
}

function readStored(): Map<string, RecentAnswer> {
  try {
    const text = readFileSync(cacheFile(), "utf8");
    return new Map(Object.entries(z.record(z.string(), answer).parse(JSON.parse(text))));
  } catch {
    return new Map();
  }
}

function store(): void {
  const all = [...new Map([...readStored(), ...own])];
  const recent = all.filter(([, { at }]) => Date.now() - at < REMEMBERED);
  try {
    const file = cacheFile();
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    atomicWrite(file, JSON.stringify(Object.fromEntries(recent)));
  } catch {
    // Without a writable cache, only this process knows who has answered.
  }
}

import * as z from "zod";
import { count, list, nodeNames, record, text } from "../../shared/untrusted";

/** Describes what the daemon reports in `/health`. `daemonStatus` below describes `/status`. */
export const health = z.object({
  /** HTTP status, 0 when nothing answered. */
  status: count,
  nodeId: text(128).nullable(),
  /** This is the daemon's own word: `false` means that it is busy, not that it is down. */
  healthy: z.boolean().nullable(),
  role: text(32).nullable(),
  leaderId: text(128).nullable(),
  activePeers: count.nullable(),
  uptimeSeconds: z.number().nullable(),
  error: text(300).nullable(),
});

export const daemonStatus = z.object({
  nodeId: text(128).nullable(),
  role: text(32).nullable(),
  leaderId: text(128).nullable(),
  /** The leader that the daemon really uses, which is itself if `preferred_leader` names it. */
  effectiveLeaderId: text(128).nullable().optional(),
  version: text(128).nullable(),
  alivePeers: count.nullable(),
  voters: nodeNames,
  /** The daemon's count of voters it believes alive. */
  votersAlive: count.nullable(),
  /** The IDs of the other nodes that the daemon believes alive. */
  alive: nodeNames,
  /** Seconds since it last exchanged a heartbeat with a voter, or its leader, that it believes alive. */
  heard: record(z.number().nonnegative()),
  /** How full the disks of the live peers among the request's `disksOf` are, in percent. */
  disks: record(count).optional(),
  error: text(300).nullable(),
});

/** Describes a daemon that we did not start. It has our port, or is still starting in a takeover. */
export const oldDaemon = z.object({
  pid: count.optional(),
  /** Its systemd unit; null where it has none. */
  manager: text(128).nullable(),
  user: text(64),
  /** Its ai-service folder. */
  folder: text(300),
  /** Options of its command line and variables of its environment, without those that may contain a secret. */
  told: record(text(4096), 16),
  /** It was started with a cluster token. */
  hasToken: z.boolean().optional(),
});

/** Describes what an old daemon has, and its successor may lack. */
export const oldEnvironment = z.object({
  interpreter: text(300),
  losesTorch: z.boolean(),
  /** The environment in which the new daemon's user would find that torch; null if there is none. */
  torchPrefix: text(300).nullable(),
  /** The names of the variables that the team has set, and that nothing on the host passes on. */
  variables: list(text(128), 256),
});

/** Describes what a checkout brings to a takeover. */
export const holdings = z.object({
  /** The promoted models by their files' names. `modified` is in seconds since 1970. */
  models: record(z.object({ modified: z.number(), fingerprint: text(16) }), 64),
  /** The repository's address; null if there is none, or if it may contain a login. */
  origin: text(300).nullable(),
});

/** Something that starts or kills the daemon, and that a takeover leaves alone. */
export const keptManager = z.object({
  file: text(300),
  /** Continues a sentence about the file, such as `also runs backup.sh`. */
  why: text(300),
  /** The present daemon runs below it, so that stopping the daemon would stop or restart it. */
  runsDaemon: z.boolean(),
});

/** Describes a daemon that is to be replaced by one with another manager, user or folder. */
export const succession = z.object({
  user: text(64),
  folder: text(300),
  /** A folder on the way to the new one that the new user may not enter. */
  closed: text(300).nullable(),
  readOnly: text(300).nullable(),
  /** One of the daemon's files that the new user cannot write. */
  foreign: z.object({ path: text(300), owner: text(64) }).nullable(),
  /** A file of data that only the old folder has, and whether a rename could move the checkout. */
  leftBehind: z.object({ path: text(300), canRename: z.boolean() }).nullable(),
});

/** Describes the facts about the firewall, the tailnet and the paths. */

import * as z from "zod";
import { count, lines, list, nodeNames, record, text } from "../../shared/untrusted";
import { activityFact } from "./activity";
import { identityFact } from "./identity";

export const firewall = z.object({
  /** The agent may change the firewall here. */
  able: z.boolean(),
  backend: z.enum(["nft", "iptables"]).nullable(),
  /** Says whether our rules in the kernel are as they were applied, changed, or missing. */
  state: z.enum(["intact", "edited", "absent"]),
  /** The digest of the spec that was applied last. */
  digest: text(64).nullable(),
  /** True if our rules are loaded at boot. */
  boot: z.boolean(),
  /** Changed lines, as `-is` and `+want`. */
  edits: lines(16384).nullable(),
  /** Other active firewalls. */
  managers: list(text(32), 8),
  /** The ports of ours that a DNAT rule forwards past our rules. It is left out if there are none. */
  forwardedPorts: list(count, 64).optional(),
});

/** Describes tailscaled's status. */
export const tailnetFact = z.object({
  /** True for our own tailscaled, and false for one that the system runs by itself. */
  ours: z.boolean(),
  /** True if the host's records say that we have joined it to the tailnet. */
  joined: z.boolean(),
  /** We logged it in. */
  loggedIn: z.boolean().default(false),
  /** True if it has a device, also one whose key has expired. A logout ends that. */
  hadLogin: z.boolean().optional(),
  /** True if our start script has installed this tailscaled. */
  fromStartScript: z.boolean().optional(),
  /** NeedsLogin, NeedsMachineAuth, Stopped, Starting, Running …; null where it does not answer. */
  backend: text(32).nullable(),
  version: text(32).nullable(),
  nodeId: text(64).nullable(),
  /** MagicDNS name. */
  name: text(253).nullable(),
  hostname: text(253).nullable(),
  addresses: list(text(64), 8),
  /** The device's tags, sorted. */
  tags: list(text(128), 32),
  /** When the device's node key expires; null for tagged devices. */
  keyExpiry: text(40).nullable(),
  /** False if tailscaled uses userspace networking. */
  tun: z.boolean().nullable(),
  online: z.boolean().nullable(),
  loginServer: text(300).nullable(),
  acceptDns: z.boolean().nullable(),
  /** True if tailscaled itself answers on port 22 of the device, which is called Tailscale SSH. */
  runsSsh: z.boolean().optional(),
  health: list(text(300), 8),
  error: text(600).nullable(),
});

/** Says how the host's owner has started tailscaled. */
export const ownTailscaledFact = z.object({
  userspace: z.boolean(),
  /** The host and port of its SOCKS5 proxy; null if it has none. */
  socks: z
    .string()
    .regex(/^[\w.:[\]-]{1,253}:\d{1,5}$/)
    .nullable()
    .catch(null),
});

/** Describes the probe's own SSH session, as the host sees it. */
export const sshSessionFact = z.object({
  /** The client's tailnet address; null if the session does not use the tailnet. */
  tailnetPeer: z.union([z.ipv4(), z.ipv6()]).nullable(),
  port: count,
});

/** Describes the path forwarder's report. */
export const pathsFact = z.object({
  /** Has for each voter and relay the path in use, the paths that work, and why the others do not. */
  watched: record(
    z.object({
      // The path over a relay has the relay's name, which may be as long as a node's.
      active: text(160).nullable(),
      up: list(text(160), 8),
      down: record(text(300), 8),
      daemon: text(200).nullable(),
      /** Digest of the folder that a self-managed node was installed from. */
      folder: text(16).optional(),
      /** What a standby said of its copy, as JSON, and how many seconds ago that was true. */
      standby: z
        .object({ copy: text(12_000), seconds: count })
        .optional()
        .catch(undefined),
    }),
  ),
  activity: activityFact,
  /** Nodes without a working path. */
  cutOff: nodeNames,
  /** The nodes from which this one copies files through a tunnel; absent if there are none. */
  filesByTunnel: nodeNames.optional(),
  /** What does not work yet. */
  waiting: list(text(300), 16),
  /** Why its newest settings were refused; the last good ones are in use. */
  mistake: text(600).nullable(),
  /** Problems that do not stop it, such as a tailscaled that does not answer. */
  troubles: list(text(600), 8).default([]),
  /** It adds the cluster token to requests that it forwards to this host's daemon. */
  lendsToken: z.boolean().default(false),
  /** Has the relays over which others reach this node: null for one that is connected, and otherwise the reason. */
  relays: record(text(300).nullable(), 8).default({}),
  /** Results of this node's jobs that the leader has not taken; absent where there are none. */
  results: z
    .object({
      waiting: count,
      /** The leader can never take these. Only those with a model are kept. */
      refused: count,
      newest: list(
        z.object({
          workId: text(200),
          model: text(200).nullable(),
          ageSeconds: count,
          refused: z.boolean(),
          reason: text(200),
        }),
        8,
      ),
    })
    .optional(),
  /** Says when the forwarder last heard of a living daemon on the leader. It is absent on the leader itself. */
  absence: z
    .object({
      leader: text(128),
      /** Counts only the time in which the forwarder was listening. */
      missedSeconds: count,
      /** This is null if the forwarder has never heard of it. */
      heardSecondsAgo: count.nullable(),
    })
    .optional(),
  /** This is absent if a forwarder of an earlier release has no certificate. */
  identity: identityFact.optional(),
  error: text(300).nullable(),
});

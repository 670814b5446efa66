/** Defines what a stack remembers about its tailnet, in its output `tailnet`. */

import * as z from "zod";
import {
  byName,
  number,
  orNull,
  type Stored,
  text,
  textOrNull,
  texts,
  trueOrAbsent,
} from "./fields";

/** A device that a host has or has had. The stack remembers it until the API no longer lists it. */
const deviceRecord = z.object({
  host: text,
  /** While the ID is not known, the address stands for it. */
  id: text.optional(),
  address: text,
  owner: z.enum(["ours", "team", "unknown"]),
  /** The tags that it had when its owner was established. */
  tags: texts,
  /** The team has joined it in a rented container, and the stack has deployed to this very device. */
  isRental: trueOrAbsent,
  /** A run has logged it out, but could not delete it. */
  isLoggedOut: trueOrAbsent,
});
export type DeviceRecord = Stored<typeof deviceRecord>;

/** Versions before 0.9.0 have stored this about a device that they could not delete yet. */
const leftDevice = z.object({
  addresses: texts,
  /** The tag of its key class. */
  tag: text,
  /** The ID of a rental's device that the team has joined. It is deleted whatever its tags are. */
  rentalId: text.optional(),
});

/** A device that the team has joined, which the policy admits by its addresses. */
const teamDevice = z.object({
  addresses: texts,
  /** Version 0.8.0 has stored the ID here, in place of `isRental`. */
  rentalId: text.optional(),
});
export type TeamDevice = Stored<typeof teamDevice>;

/** A key of the last finished run. */
const knownKey = z.object({
  class: text,
  /** Day on which it was created, `2026-11-22`, or `2026-11-22-2` for the second of a day; part of its name. */
  generation: text,
  /** The API's ID; null if unknown. */
  id: textOrNull,
  /** When it expires, according to the API; null if unknown. */
  expires: textOrNull,
});
export type KnownKey = Stored<typeof knownKey>;

const dnsSettings = z.object({
  magicDns: z.boolean(),
  nameservers: texts,
  searchPaths: texts,
  overrideLocalDns: z.boolean(),
});
export type DnsSettings = Stored<typeof dnsSettings>;

/** State of the last finished run. */
const dnsState = z.object({
  /** Part of the resource's name: writing the settings again takes a new resource. */
  generation: text,
  /** The settings that were wanted then. */
  wish: orNull(dnsSettings),
});
export type DnsState = Stored<typeof dnsState>;

/** State of the last finished run, from the stack's outputs. */
export const tailnetState = z.object({
  devices: z.array(deviceRecord).optional(),
  /** This is only read; `devices` has replaced it. */
  leftDevices: byName(leftDevice).optional(),
  /** The devices that the team has joined, by host. */
  teamDevices: byName(teamDevice).optional(),
  /** True if only `tagHosts` has tagged the team's devices. Stacks from before 0.8.0 lack it: their takeovers did too. */
  tagsOnRequest: z.boolean().optional(),
  /** Hosts whose SSH goes through the tailnet; only with forwarders. */
  sshHosts: texts.optional(),
  /** Hosts whose join key is in the state; a used key stays there, since removing it would be a change. */
  joinKeys: texts.default([]),
  classKeys: z.array(knownKey).default([]),
  /** The `p2p:selfProvisioning.generation` of those keys. It is absent without keys, and before 0.9.0. */
  startGeneration: number.optional(),
  policy: orNull(z.object({ foreign: text, base: textOrNull })),
  /** This is null if DNS settings are not managed. */
  dns: orNull(dnsState),
});
export type TailnetState = Stored<typeof tailnetState>;

export const NO_TAILNET_STATE: TailnetState = tailnetState.parse({});

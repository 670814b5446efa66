/** Recognizes that this machine reaches no host, and so knows nothing about the fleet. Pure. */

import { type ProbeResult } from "../../host/probe/types";

/** Says what to suspect on this machine. */
export type NoContact = "network" | "login";

export const NO_CONTACT: Readonly<Record<NoContact, string>> = {
  network: "no host answers, so check this machine's network and VPN first",
  login: "no host accepts the login, so check this machine's SSH key and agent first",
};

export const NOBODY_ASKED = "unknown: no host could be asked";

/** Returns undefined if a login has worked, or none was tried. */
export function findNoContact(probes: Iterable<ProbeResult>): NoContact | undefined {
  const dialled = [...probes].filter((probe) => probe.class !== "untrusted");
  const kinds = dialled.flatMap((probe) => (probe.class === "unreachable" ? [probe.kind] : []));
  if (kinds.length < dialled.length || kinds.every((kind) => kind === "host-key-changed"))
    return undefined;
  return kinds.includes("login-refused") ? "login" : "network";
}

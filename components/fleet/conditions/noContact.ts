/** Recognizes that this machine reaches no host, and so knows nothing about the fleet. Pure. */

import { type ProbeResult } from "../../host/probe/types";
import { type NextStep } from "../next/nextStep";
import { type NoContact } from "../state/recapWords";
import { type Condition, condition } from "./catalogue";
import { UNREACHABLE } from "./probe";
import { fixThenUp } from "./step";

export type { NoContact };

export const NO_CONTACT: Readonly<Record<NoContact, Condition & { readonly reason: string }>> = {
  network: condition({
    code: "no-contact",
    light: "policy",
    reason: "no host answers",
    text: "No host answers, although all may be healthy.",
    remedy: "check this machine's network and VPN first",
  }),
  login: condition({
    code: "no-login",
    light: "policy",
    reason: "no host accepts the login",
    text: "No host accepts the login.",
    remedy: "check this machine's SSH key and agent first",
  }),
};

export const describeNoContact = (kind: NoContact): string =>
  `${NO_CONTACT[kind].reason}, so ${NO_CONTACT[kind].remedy}`;

/** Returns the one step for all the hosts that this machine cannot reach. */
export const noContactStep = (kind: NoContact): NextStep => ({
  ...fixThenUp(describeNoContact(kind)),
  urgency: "fleet",
  covers: { codes: [UNREACHABLE.code] },
});

export const NOBODY_ASKED = "unknown: no host could be asked";

/** Returns undefined if a login has worked, or none was tried. */
export function findNoContact(probes: Iterable<ProbeResult>): NoContact | undefined {
  const dialled = [...probes].filter((probe) => probe.class !== "untrusted");
  const kinds = dialled.flatMap((probe) => (probe.class === "unreachable" ? [probe.kind] : []));
  if (kinds.length < dialled.length || kinds.every((kind) => kind === "host-key-changed"))
    return undefined;
  return kinds.includes("login-refused") ? "login" : "network";
}

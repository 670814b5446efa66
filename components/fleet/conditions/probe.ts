/** Has the conditions of hosts that a run cannot use, or is not meant to change. */

import { CLAIM_HOSTS } from "../common/overrides";
import { condition } from "./catalogue";
import { hostStep, removeForeign } from "./hostStep";
import { fixThenUp, change, byHand, ALL_HOSTS } from "./step";

export const UNREACHABLE = condition({
  code: "unreachable",
  light: "policy",
  scope: "host",
  cause: "unreachable",
  prevails: true,
  alert: "NodeDown",
  text: "The SSH login or the probe failed, or no peer hears a self-managed node.",
  remedy:
    "run up when the host is back; if the machine is gone, delete its entry, even a retired one",
  step: ({ fault = "unreachable", ...subject }) => [
    hostStep(fault, subject),
    ...(fault === "stopped" || fault === "stopped-at-owner"
      ? []
      : [change(`Afterwards, finish this run on ${subject.names}`, {}, "later")]),
  ],
});

export const UNTRUSTED = condition({
  code: "untrusted",
  light: "policy",
  scope: "host",
  cause: "untrusted",
  text: "The host's SSH key is not recorded.",
  remedy: "run fleet trust HOST",
  step: (subject) => hostStep("untrusted", subject),
});

export const HOST_KEY_CHANGED = condition({
  code: "host-key-changed",
  light: "policy",
  scope: "host",
  cause: "unreachable",
  text: "The host's SSH key has changed.",
  remedy: "find out why, and only then run fleet trust --replace HOST",
  step: (subject) => hostStep("host-key-changed", subject),
});

export const OTHER_FLEET = condition({
  code: "other-fleet",
  light: "policy",
  scope: "host",
  text: "The host belongs to another stack, or to a fleet with another ID.",
  remedy: "remove it from this inventory, or take it with --claim-hosts",
  step: ({ hosts, names }) => ({
    ...fixThenUp(removeForeign(names), ALL_HOSTS),
    or: [{ advice: "take it from that fleet", up: { limit: hosts, variables: [CLAIM_HOSTS] } }],
  }),
});

export const PROBE_OFF = condition({
  code: "not-probed",
  light: "yellow",
  scope: "host",
  cause: "unchecked",
  text: "No host was probed, so none is changed.",
  remedy: "turn p2p:probe on",
  step: ({ hosts }) =>
    hosts.length > 0
      ? undefined
      : byHand("Turn p2p:probe on, so that runs check and change the hosts"),
});

export const LIMITED = condition({
  code: "limited",
  light: "green",
  scope: "host",
  cause: "limited",
  text: "You left the host out of the run.",
  remedy: "run up without --limit, --target or --exclude",
});

/** Has the conditions of hosts that a run cannot use, or is not meant to change. */

import { CLAIM_HOSTS } from "../common/overrides";
import { condition } from "./catalogue";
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
  step: ({ hosts: [first = ""], names, leader, remedy, command }) => {
    if (remedy) {
      const why = { advice: `see what is wrong with ${first}`, command: command("why", first) };
      return { ...fixThenUp(`${remedy} ${names}`), or: [why] };
    }
    const advice = `Check the power and the network of ${names}, and reboot if need be`;
    const why = { advice: `find out why ${first} does not answer`, command: command("why", first) };
    const ifGone =
      first === leader
        ? {
            advice: "if that machine is lost, see which host can take the lead",
            command: command("leader"),
          }
        : { advice: "if a machine is gone for good, delete its entry from the inventory" };
    return { ...fixThenUp(advice), or: [why, ifGone] };
  },
});

export const UNTRUSTED = condition({
  code: "untrusted",
  light: "policy",
  scope: "host",
  cause: "untrusted",
  text: "The host's SSH key is not recorded.",
  remedy: "run fleet trust HOST",
  step: ({ hosts, names, command }) =>
    change(
      `Record the SSH key of ${names}`,
      command("trust", ...(hosts.length > 1 ? ["--all"] : hosts)),
    ),
});

export const HOST_KEY_CHANGED = condition({
  code: "host-key-changed",
  light: "policy",
  scope: "host",
  cause: "unreachable",
  text: "The host's SSH key has changed.",
  remedy: "find out why, and only then run fleet trust --replace HOST",
  step: ({ hosts: [first = ""], command }) => ({
    ...byHand(
      `Find out why the SSH key of ${first} has changed. Only if the machine was set up anew, record its new key`,
    ),
    command: command("trust", "--replace", first),
  }),
});

export const OTHER_FLEET = condition({
  code: "other-fleet",
  light: "policy",
  scope: "host",
  text: "The host belongs to a fleet with another ID.",
  remedy: "remove it from this inventory, or take it with --claim-hosts",
  step: ({ hosts, names }) => ({
    ...fixThenUp(`Remove ${names} from this inventory, because another fleet has it`, ALL_HOSTS),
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

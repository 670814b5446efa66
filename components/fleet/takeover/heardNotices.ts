/** Names the old daemons that no run can replace, with the harm that they can do, and the team's choices. Pure. */

import { hostList } from "../../shared/hostList";
import { condition } from "../conditions/catalogue";
import { type Notice, notice, withAdvice } from "../conditions/notice";
import { byHand } from "../conditions/step";
import { type RunStart } from "../run/hooks";
import { type HeardDaemon } from "./heardDaemons";

const OLD_DAEMON_LEFT = condition({
  code: "old-daemon-left",
  light: "yellow",
  text: "Nodes hear an old daemon that no run can replace.",
  remedy: "make its host a member, or stop that daemon",
});

const SHOWN_HOSTS = 50;
const STOP = "stop and disable that daemon";
const PAGE = "docs/start/takeover.md#a-laptop";

/** Has where each kind of daemon runs, and what the team can do about it. */
const TEXTS: Readonly<Record<HeardDaemon["kind"], readonly [string, string]>> = {
  skipped: [
    "which runs skip",
    `Make the host a member (a laptop: self-managed, with a separate checkout), or ${STOP}`,
  ],
  retired: ["which has left the fleet", `Log in there, and ${STOP}`],
  unlisted: ["which is no name in the inventory", `Add its host, or ${STOP}`],
  unreachable: ["which this run has not reached", `Mend the login, or ${STOP}`],
  "self-managed": ["unless its folder has been installed", "Install it, and confirm that"],
};

export const oldDaemonsOf = (names: readonly string[]): string =>
  `the old daemon${names.length > 1 ? "s" : ""} of ${hostList(names, SHOWN_HOSTS)}`;

export function heardNotices(
  heard: readonly HeardDaemon[],
  { config, plan, inventory }: RunStart,
): Notice[] {
  return Object.entries(TEXTS).flatMap(([kind, [where, remedy]]) => {
    const names = heard.flatMap((one) => (one.kind === kind ? one.name : []));
    if (names.length === 0) return [];
    const outside = names.filter((name) => plan.hosts.get(name)?.action !== "deploy");
    const voters = outside.filter((name) => plan.voters.declared.includes(name));
    const meetsFirewall =
      config.firewall !== null &&
      config.paths === null &&
      outside.some((name) => !inventory.fleet?.hosts.get(name)?.tailnetAddress);
    const fact = `other nodes hear ${oldDaemonsOf(names)}, ${where}`;
    const advice = `${remedy}${voters.length > 0 ? ` after taking ${voters.join(", ")} out of p2p_voters` : ""} (${PAGE})`;
    const sentences = [
      "An old coordinator logs in over SSH to the nodes that it misses, and can kill or restart their daemons",
      meetsFirewall &&
        "Hosts that are taken over admit it only over the tailnet, or from an address in p2p:firewall.allow",
      advice,
    ].filter(Boolean);
    const step = {
      ...byHand(`Deal with ${oldDaemonsOf(names)}. ${sentences.join(". ")}`),
      urgency: "host",
    } as const;
    return withAdvice(notice(OLD_DAEMON_LEFT, fact), `. ${sentences.join(". ")}`, step);
  });
}

/** Reminds the team at the end of a takeover, because a laptop that sleeps is as silent as one whose daemon is stopped. */
export function silentNotices(names: readonly string[]): Notice[] {
  const reason = `no node hears ${oldDaemonsOf(names)} any more. Make sure that it is stopped and disabled, because it could still restart other daemons over SSH`;
  return names.length === 0 ? [] : [{ light: "green", reason }];
}

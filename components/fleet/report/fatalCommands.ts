/** Finds the long-running commands that the daemon would kill, because of a name or a setting of the team. Pure. */

import { teamName } from "../../host/serviceNames";
import { fatalWordIn } from "../../ringrift/fatalWords";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { type HostSpecs } from "../run/warnings";

const SHOWN_HOSTS = 3;

/** The daemon's options whose values the team chooses, with where it does so. */
const ORIGINS: Readonly<Record<string, string>> = {
  "--node-id": "the host's name",
  "--ringrift-path": "ringrift_path",
  "--advertise-host": "the host's address",
  "--peers": "a voter's or relay's address",
  "--relay-peers": "a relay's address",
};

/** Lists what a host's long-running command lines are made of, as `[process, origin, text]`. */
function partsOf({ prepare, activate }: HostSpecs): (readonly [string, string, string])[] {
  if (prepare.state === "absent" || activate.state === "absent") return [];
  const { launch, services = [], user } = activate.release;
  const daemon = launch.argv.slice(launch.argv.indexOf("--node-id"));
  return [
    ...daemon.map((text, at) => ["itself", ORIGINS[daemon[at - 1] ?? ""] ?? text, text] as const),
    ...prepare.services.flatMap(({ name, argv }) =>
      argv.map((text) => [name, text, text] as const),
    ),
    ...services.map(({ name, program }) => {
      const own = teamName(name);
      return [`the service ${own}`, `p2p:services.${own}.command`, program.argv.join(" ")] as const;
    }),
    // sshd puts the user's name into the title of each session.
    ["our SSH sessions", "ssh_user", user],
  ];
}

/** Returns one warning for each cause, with the hosts that it affects. */
export function fatalCommandWarnings(hosts: readonly HostSpecs[]): string[] {
  const found = hosts.flatMap((specs) =>
    partsOf(specs).flatMap(([victim, origin, text]) => {
      const word = fatalWordIn(text);
      const warning = `the daemon kills ${victim} after 15 minutes, because ${origin} puts "${word}" into the command line; use a name without that word`;
      return word === undefined ? [] : { host: specs.prepare.node, warning };
    }),
  );
  return groupBy(
    found,
    ({ warning }) => warning,
    ([{ warning }], members) =>
      `on ${hostList([...new Set(members.map(({ host }) => host))], SHOWN_HOSTS)}, ${warning}`,
  );
}

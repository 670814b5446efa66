/** Rules for the fleet as a whole. */

import { type StackValidationPolicy } from "@pulumi/policy";
import { SERVICE_RESTART } from "../components/host/restart";
import { hostList } from "../components/shared/hostList";
import { quorumOf } from "../hosts/plan/voters";
import { type FleetCommand, fleetCommands } from "./hostCommand";
import { runFacts } from "./runFacts";

const EVERYWHERE: ReadonlySet<string> = new Set(["0.0.0.0/0", "::/0"]);
const LOOPBACK = /^(127\.|::1$|localhost$)/;

export const daemonNotExposed: StackValidationPolicy = {
  name: "daemon-not-exposed",
  description: "Only the fleet reaches the daemons: their API changes state without a login.",
  enforcementLevel: "mandatory",
  validateStack: ({ resources }, report) => {
    const facts = runFacts(resources);
    if (facts.length > 0) {
      const exposed = facts.flatMap((fleet) => Object.entries(fleet.exposed));
      for (const [host, why] of exposed) report(`${host}: ${why}`);
      return;
    }
    const listening = new Map(
      fleetCommands(resources, "activate").flatMap(({ host, spec }) =>
        spec.state === "present" ? [[host, listenAddress(spec.release.launch.argv)]] : [],
      ),
    );
    for (const { host, spec, urn } of fleetCommands(resources, "prepare")) {
      // There is no firewall of ours on macOS.
      if (spec.state !== "present" || spec.manager === "launchd") continue;
      if (LOOPBACK.test(listening.get(host) ?? "")) continue;
      const { firewall } = spec;
      const open =
        firewall && [...firewall.ipv4, ...firewall.ipv6].find((one) => EVERYWHERE.has(one));
      if (firewall === null)
        report(`${host}: no firewall closes the daemon's ports; set p2p:firewall to on`, urn);
      else if (open !== undefined)
        report(`${host}: ${open} may reach the daemon; name addresses in p2p:firewall.allow`, urn);
    }
  },
};

function listenAddress(argv: readonly string[]): string {
  return argv[argv.indexOf("--host") + 1] ?? "";
}

export const votersHaveQuorum: StackValidationPolicy = {
  name: "voters-have-quorum",
  description: "More than half of the declared voters are deployed. Otherwise there is no quorum.",
  enforcementLevel: "mandatory",
  validateStack: ({ resources }, report) => {
    const present = fleetCommands(resources, "activate").flatMap(({ host, spec }) =>
      spec.state === "present" ? [{ host, environment: spec.release.launch.environment }] : [],
    );
    const [first] = present;
    if (first === undefined) return;
    const told = (first.environment["RINGRIFT_P2P_VOTERS"] ?? "").split(",").filter(Boolean);
    const planned = runFacts(resources).map(({ plannedVoters }) => plannedVoters);
    const inCommands = { declared: told, effective: present.map(({ host }) => host) };
    for (const { declared: voters, effective: deployed } of planned.length > 0
      ? planned
      : [inCommands]) {
      const missing = voters.filter((voter) => !deployed.includes(voter));
      const quorum = quorumOf(voters.length);
      if (voters.length - missing.length < quorum)
        report(
          `${voters.length - missing.length} of ${voters.length} voters are deployed and ${quorum} are needed ` +
            `(missing: ${missing.join(", ") || "all"}); deploy them, or take them out of p2p_voters`,
        );
    }
  },
};

const DEFAULT_MAX = 10;

/** False where the daemon keeps running, and only files beside it change. */
function affectsDaemon({ state, drift = {} }: FleetCommand<"activate">["spec"]): boolean {
  const reasons = Object.values(drift).flatMap((reason) => Object.keys(reason));
  // `service` stands for a daemon that does not run.
  return state === "absent" || reasons.includes(SERVICE_RESTART) || reasons.includes("service");
}

export const fewHostsAtOnce: StackValidationPolicy = {
  name: "few-hosts-at-once",
  description: "One update restarts the daemon on few hosts, so that a mistake affects few.",
  enforcementLevel: "advisory",
  configSchema: { properties: { most: { type: "integer", default: DEFAULT_MAX } } },
  validateStack: (args, report) => {
    const { most = DEFAULT_MAX } = args.getConfig<{ most?: number }>();
    const hosts = fleetCommands(args.resources, "activate")
      .filter(({ hasWork, spec }) => hasWork && affectsDaemon(spec))
      .map(({ host }) => host);
    if (hosts.length > most)
      report(
        `the daemon is restarted on ${hosts.length} hosts (${hostList(hosts, 5)}) and ${most} are ` +
          "allowed at once; name some first with P2P_LIMIT",
      );
  },
};

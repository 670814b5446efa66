/** Says what a person approves with a host's first installation: its services, firewall and system packages. Pure. */

import { sourcesIn } from "../../../hosts/plan/firewall";
import { type FleetPlan } from "../../../hosts/plan/types";
import { shownName } from "../../host/serviceNames";
import { type PreparePresent, type Release, type ReservedPort } from "../../host/spec";
import { shownLine } from "./hideSecrets";
import { type Change } from "./types";

export interface Installation {
  readonly prepare: PreparePresent;
  /** This is undefined if the daemon has to wait for a later run. */
  readonly release: Release | undefined;
  /** Says whether the host lets us set firewall rules. It is undefined if no probe has found out. */
  readonly mayFilter?: boolean | undefined;
}

const INTERFACE_NAMES: Readonly<Record<string, string>> = {
  lo: "the host itself",
  tailscale0: "the tailnet",
};

/** Explains the services whose names say nothing to a newcomer. */
const PURPOSES: Readonly<Record<string, string>> = {
  entry: "cloudflared for the voters' shared name",
  forwarder: "proxy between the daemons",
  copier: "copies files between hosts",
  exporter: "metrics",
};

/** Returns the changes without any host's own address, so that hosts which are alike share them. */
export function installationChanges(installation: Installation, plan: FleetPlan): Change[] {
  const { prepare, release } = installation;
  const manager = prepare.manager === "own" ? "our own supervisord" : prepare.manager;
  const support = prepare.services.map(({ name }) =>
    PURPOSES[name] ? `${name} (${PURPOSES[name]})` : name,
  );
  const services = release ? ["the daemon", ...support] : support;
  return [
    ...(services.length > 0 ? [{ text: `services under ${manager}: ${services.join(", ")}` }] : []),
    ...(release?.services ?? []).map(({ name, program }) => ({
      name: `service ${shownName(name)}`,
      text: shownLine(program.argv.join(" ")),
    })),
    ...firewallLines(installation, plan).map((text) => ({ text })),
    ...(prepare.manager === "launchd" ? [] : [{ text: packagesLine(prepare) }]),
  ];
}

function firewallLines({ prepare, mayFilter }: Installation, plan: FleetPlan): string[] {
  const { firewall, python } = prepare;
  if (firewall === null) return ["firewall: no rules of ours, so no port closes"];
  if (mayFilter === false)
    return ["firewall: this container is not allowed to set rules, so no port closes"];
  const ofFleet = new Set([...sourcesIn(plan).values()].flat());
  const closes = (ports: readonly number[], { ipv4, ipv6 }: Omit<ReservedPort, "port">): string => {
    const addresses = [...ipv4, ...ipv6];
    const admitted = [
      ...firewall.interfaces.map((name) => INTERFACE_NAMES[name] ?? name),
      ...(addresses.some((address) => ofFleet.has(address)) ? ["hosts of the fleet"] : []),
      ...addresses.filter((address) => !ofFleet.has(address)),
    ];
    const when = mayFilter === undefined && python.container ? ", if the container has one," : "";
    const noun = ports.length === 1 ? "port" : "ports";
    return `firewall${when} closes ${noun} ${ports.join(", ")} to everybody except ${admitted.join(", ")}`;
  };
  const { ports, openPort, reserved = [] } = firewall;
  const closed = ports.filter((port) => port !== openPort);
  return [
    closes(closed, firewall),
    ...reserved.map((one) => closes([one.port], one)),
    ...(openPort ? [`firewall opens to any address: tcp:${openPort}`] : []),
  ];
}

/** Names the packages that the agent may ask for with `packages.install`, and the Python that it runs on. */
function packagesLine({ source, firewall, transfers }: PreparePresent): string {
  const names = [
    ...(source ? ["git"] : []),
    ...(firewall ? ["nftables"] : []),
    ...["python3", "python3-pip", "python3-venv"],
    ...(transfers ? ["rsync"] : []),
  ];
  return `system packages, where missing: ${names.join(", ")}`;
}

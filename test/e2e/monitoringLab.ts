/** A lab with monitors: the real Prometheus and Alertmanager on two of its hosts, and a fake receiver for messages. */

import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fillMonitoringCache, monitoringArchive } from "../../lab/fleet/monitoringCache";
import { MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { type LabService } from "../../lab/fleet/services";
import { LabFleet } from "./labFleet";
import { Receiver } from "./receiver";
import { smallLab } from "./smallLab";

/** Hosts by provider. The first three are voters. */
const PROVIDERS = {
  hetzner: ["h1"],
  aws: ["h2", "h3"],
  nebius: ["h4", "h5", "h6"],
  // A container with supervisord.
  vast: ["c1"],
  // A bare container.
  tensordock: ["c2"],
};
export const HOSTS = Object.values(PROVIDERS).flat();
const VOTERS = HOSTS.slice(0, 3);
/** Here the leader sends notifications, which is the harder order; the other one stands by. */
export const MONITORS = ["h1", "h2"] as const;
const TEMPLATES = "prometheus/alertmanager";

/**
 * @param folder for the lab's inventory
 * @param services with `cloudflare`, every host has a second path, and there is a credential that expires
 * @param only some of `HOSTS`
 */
export async function monitoringLab(
  folder: string,
  services: readonly LabService[] = [],
  only: readonly string[] = HOSTS,
): Promise<LabFleet> {
  const cache = await fillMonitoringCache(silent);
  const isUsed = (host: string) => only.includes(host);
  const files = smallLab(folder, { hosts: only, voters: VOTERS.filter(isUsed) });
  const fleet = await LabFleet.up({ ...files, with: services });
  for (const [provider, hosts] of Object.entries(PROVIDERS))
    for (const host of hosts.filter(isUsed)) fleet.edit(["hosts", host, "provider"], provider);
  for (const host of ["c1", "c2"].filter(isUsed)) {
    // Its provider maps a port to the path forwarder.
    fleet.edit(["hosts", host, "p2p_public_host"], fleet.lab.machine(host).address);
    fleet.edit(["hosts", host, "p2p_public_port"], 8779);
  }
  await giveTemplates(fleet, join(cache, "share"), MONITORS.filter(isUsed));
  symlinkSync(join(cache, "prometheus"), join(fleet.lab.directory.mirror(), "prometheus"));
  fleet.configure("p2p:mirror", MIRROR);
  // A frozen daemon has to stay frozen until its alert was seen.
  fleet.configure("p2p:watchdog", "off");
  fleet.configure("p2p:monitoring", {
    prometheus: monitoringArchive(cache, "prometheus").pin,
    alertmanager: monitoringArchive(cache, "alertmanager").pin,
    hosts: MONITORS.filter(isUsed),
    // The lab's disks are small, its GPUs idle, and its games stay on the workers. workAlerts.soak.test.ts covers these alerts.
    alerts: {
      noWorkMinutes: 10_000,
      gpuIdleMinutes: 10_000,
      gameMinutes: 10_000,
      modelMinutes: 10_000,
    },
  });
  return fleet;
}

/** Templates that Debian's Alertmanager reads from disk; the vendor's binary includes them. */
export async function giveTemplates(
  fleet: LabFleet,
  share: string,
  monitors: readonly string[],
): Promise<void> {
  for (const name of ["default.tmpl", "email.tmpl"]) {
    const input = readFileSync(join(share, TEMPLATES, name), "utf8");
    const put = `mkdir -p /usr/share/${TEMPLATES}; cat > /usr/share/${TEMPLATES}/${name}`;
    for (const host of monitors) await fleet.lab.inside(host, ["sh", "-c", put], { input });
  }
}

export interface Sample {
  readonly metric: Readonly<Record<string, string>>;
}

/** Asks a monitor's Prometheus. @returns nothing if it does not answer */
export async function queryOn(
  fleet: LabFleet,
  monitor: string,
  expression: string,
): Promise<Sample[]> {
  const url = `http://127.0.0.1:9090/api/v1/query?query=${encodeURIComponent(expression)}`;
  const { stdout } = await fleet.lab.inside(monitor, ["curl", "-s", "-m", "20", url]);
  const { data, error } = JSON.parse(stdout || "{}") as {
    data?: { result: Sample[] };
    error?: string;
  };
  if (error !== undefined) throw new Error(`${expression}: ${error}`);
  return data?.result ?? [];
}

/** Receivers for notifications and for the dead man's switch. */
export async function withReceiver(fleet: LabFleet): Promise<Receiver> {
  const receiver = await Receiver.start(fleet.lab);
  await fleet.setSecret("p2p:slackWebhook", receiver.url("/slack"));
  await fleet.setSecret("p2p:discordWebhook", receiver.url("/discord"));
  await fleet.setSecret("p2p:watchdogUrl", receiver.url("/watchdog"));
  return receiver;
}

/** README.txt of a node's folder, for whoever installs it. Pure. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { TAILSCALED } from "../../host/names";
import { type PreparePresent } from "../../host/spec";

export function renderReadme(
  host: DeployHostPlan,
  { services, manager }: PreparePresent,
  hasTailnet: boolean,
): string {
  const lines = [
    `The node ${host.name}, written by p2p-fleet. This folder contains secrets.`,
    "",
    "  sudo sh install.sh --check      only check this machine, and change nothing",
    "  sudo sh install.sh              install or update; it can be run again",
    "  sudo sh install.sh --uninstall  remove it; the checkout and its data stay",
    "",
    `The daemon runs as ${host.connection.user} in ${host.aiServicePath}.`,
    "Do not edit these files: change the inventory or the stack, run up, and write the folder again.",
    ...(hasTailnet && !services.some(({ name }) => name === TAILSCALED) ? tailnetLines(host) : []),
    ...(manager === "launchd"
      ? ["", "The launchd jobs have never been run on a Mac by the project."]
      : []),
  ];
  return `${lines.join("\n")}\n`;
}

/** Returns how to join the tailnet. The machine may be a person's own, so it gets no tags, which would take it from them. */
function tailnetLines({ name }: DeployHostPlan): string[] {
  return [
    "",
    "The fleet has a tailnet. If this machine is not on it yet, install Tailscale and log in as usual.",
    `Write the address that \`tailscale ip -4\` prints into the inventory, as tailscale_ip of ${name}, and run up.`,
  ];
}

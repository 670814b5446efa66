/** Builds what the tailnet adds to a host: tailscale, tailscaled, and the daemon's proxy settings. */

import { deviceName } from "../../../hosts/plan/deviceName";
import { PROXY, proxyVariables } from "../../../hosts/plan/environment";
import { type FleetId } from "../../../hosts/plan/fleetId";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { VOLUME } from "../../../hosts/providers/types";
import { EMPTY_PART, SOCKS_CLIENT } from "../../host/hostPart";
import { type JoinSpec } from "../../host/join";
import { isForeign, type Machine } from "../../host/machine";
import { BASE, TAILSCALED, toolPath } from "../../host/names";
import { downloadUrl } from "../../host/pinnedPrograms";
import { TAILSCALED_PORT } from "../../host/renderService";
import { type HostPart, type Tool } from "../../host/spec";
import { networkingOf, ownMode } from "./networking";

/** The socket is at tailscaled's default, so that `tailscale status` works without options. */
export const TAILNET_SOCKET = "/run/tailscale/tailscaled.sock";
/**
 * The folder for tailscaled's state on a rented container's volume, because everything else is lost with the container.
 */
export const TAILNET_VOLUME = `${VOLUME}/.ringrift-p2p`;

/** Time limit for tailscaled to answer on its socket, in seconds. */
const READY_SECONDS = 30;

export interface TailnetPartOptions {
  readonly version: string;
  readonly sha256: { readonly x86_64: string | null; readonly aarch64: string | null };
  /** Base URL of a mirror; null: the vendor's own. */
  readonly mirror: string | null;
}

/**
 * Returns the directory of tailscaled's state, which contains the node's identity. Containers may share a volume, so
 * the host reports its own directory there.
 */
export function stateDirectory(host: DeployHostPlan, machine?: Machine): string {
  const isOnVolume = host.container && host.aiServicePath.startsWith(`${VOLUME}/`);
  return `${isOnVolume ? (machine?.tailnetFolder ?? TAILNET_VOLUME) : BASE}/tailscale`;
}

export function tailnetPart(
  host: DeployHostPlan,
  machine: Machine | undefined,
  options: TailnetPartOptions,
): HostPart {
  const isUserspace = networkingOf(host, machine) === "userspace";
  const { socks } = ownMode(machine, true) ?? { socks: PROXY };
  // With a path forwarder, only the forwarder uses the proxy, not the daemon.
  const proxyPart =
    isUserspace && !host.forwarded && socks ? userspacePart(socks, options.version) : EMPTY_PART;
  if (isForeign(machine)) return proxyPart;
  const directory = stateDirectory(host, machine);
  return {
    ...proxyPart,
    tools: [tool("tailscale", options), tool(TAILSCALED, options)],
    services: [
      {
        name: TAILSCALED,
        argv: [
          toolPath(TAILSCALED),
          `--state=${directory}/tailscaled.state`,
          `--statedir=${directory}`,
          `--socket=${TAILNET_SOCKET}`,
          ...(isUserspace
            ? [
                "--tun=userspace-networking",
                `--socks5-server=${PROXY}`,
                `--outbound-http-proxy-listen=${PROXY}`,
              ]
            : []),
          TAILSCALED_PORT,
        ],
        environment: {},
        user: "root",
        tools: ["tailscale", TAILSCALED],
        files: [],
        secrets: {},
        // With --json the command succeeds in every state: it checks that tailscaled works, not that it has joined.
        ready: {
          argv: [
            toolPath("tailscale"),
            `--socket=${TAILNET_SOCKET}`,
            "status",
            "--json",
            "--peers=false",
          ],
        },
        readySeconds: READY_SECONDS,
        cutsOff: true,
      },
    ],
  };
}

/** Makes the daemon use the proxy, because without a TUN device there is no route into the tailnet. */
function userspacePart(proxy: string, version: string): HostPart {
  return {
    ...EMPTY_PART,
    pythonWanted: SOCKS_CLIENT,
    environment: {
      ...proxyVariables(proxy),
      // A restart of tailscaled also restarts the proxy, and the daemon with it.
      P2P_FLEET_TAILSCALED: version,
    },
  };
}

function tool(name: string, { version, sha256, mirror }: TailnetPartOptions): Tool {
  const source = (machine: string, digest: string | null) =>
    digest === null
      ? null
      : {
          url: downloadUrl("tailscale", version, machine, mirror),
          sha256: digest,
          member: `tailscale_${version}_${machine}/${name}`,
        };
  const x86 = source("amd64", sha256.x86_64);
  const arm = source("arm64", sha256.aarch64);
  return {
    name,
    version,
    sources: { ...(x86 && { x86_64: x86 }), ...(arm && { aarch64: arm }) },
  };
}

/** Returns the wanted state of the host's device. */
export function joinSpec(
  host: DeployHostPlan,
  loginServer: string | null,
  fleetId: FleetId,
): JoinSpec {
  const hostname = deviceName(host.name, fleetId);
  return { node: host.name, hostname, tags: host.authKey.tags, loginServer, acceptDns: false };
}

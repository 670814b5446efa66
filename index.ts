/**
 * Entry point of the package: the Pulumi program, and the component `Fleet` that it wraps.
 *
 * The program reads the inventory, probes the hosts, and then declares:
 *
 * - Tailscale's auth keys and policy              `components/features/tailnet/resources/tailnet.ts`
 * - each node's tunnel, ingress and DNS record    `components/features/tunnels/resources/tunnel.ts`
 * - Cloudflare Access, which guards those names   `components/features/tunnels/resources/access.ts`
 * - each host's remote commands                   `components/fleet/resources/p2pHost.ts`
 * - the systemd unit that these commands install  `components/host/templates/unit.service`
 * - the outputs, such as peers and voters         `components/fleet/run/outputs.ts`
 *
 * ARCHITECTURE.md follows a run from here to a host.
 */

import { Fleet } from "./components/program/component";
import { runProgram } from "./components/program/program";

export = Object.assign(() => runProgram(), { Fleet });

import { Tunnel, type TunnelArgs } from "./tunnel";

/**
 * The tunnel of one node: its DNS name leads to this node's daemon only.
 *
 * @example
 * const tunnel = new NodeTunnel("gpu-7", { hostname: "gpu-7.example.com", … });
 * tunnel.publish(accessApplication, registration);
 */
export class NodeTunnel extends Tunnel {
  constructor(node: string, args: TunnelArgs) {
    super("p2p:components:NodeTunnel", node, args);
  }
}

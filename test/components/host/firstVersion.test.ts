/** Since the first version, tailscaled is started in the same way, and daemons differ by three switches only. */

import { tailnetPart } from "../../../components/features/tailnet/part";
import { tunnelPart } from "../../../components/features/tunnels/part";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import { startDigest } from "../../../components/host/restart";
import { type Release } from "../../../components/host/spec";
import { loadInventory } from "../../../hosts/inventory";
import first from "./fixtures/firstVersion.json";

const INVENTORY = `p2p_voters: [v1, v2, v3]
hosts:
  v1: { ssh_host: 198.51.100.1, ringrift_path: /r/ai-service, p2p_enabled: true, role: coordinator }
  v2: { ssh_host: 198.51.100.2, ringrift_path: ~/ringrift/ai-service, p2p_enabled: true, ssh_user: ubuntu }
  v3: { ssh_host: 198.51.100.3, ringrift_path: /r/ai-service, p2p_enabled: true, tailscale_ip: 100.64.0.3 }
  vast-1: { ssh_host: ssh4.vast.ai, ssh_port: 31003, ringrift_path: /workspace/ringrift/ai-service, p2p_enabled: true, tailscale_ip: 100.64.0.4 }
`;
const TOOL = {
  version: "1.0.0",
  sha256: { x86_64: "a".repeat(64), aarch64: "b".repeat(64) },
  mirror: null,
};
/** Without them every node leads, and restarts others; that is worth one restart. */
const SWITCHES = {
  RINGRIFT_CLUSTER_HEALING_ENABLED: "false",
  RINGRIFT_RAFT_ENABLED: "false",
  RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED: "false",
};
/** 0.8.0 has given the connectors other ports and time limits. Any change of these digests restarts all of them. */
const CONNECTORS = {
  v1: { cloudflared: "8ce5997e558ba80c", entry: "2ed23cd6facf91fd" },
  "vast-1": { cloudflared: "6ddcea3d6461e9b6", entry: "3c61de2e231e6caf" },
};
const SECRET = { content: "", digest: "d1" };

/** On a machine with systemd, and on a rented container with userspace networking. */
it.each(["v1", "vast-1"] as const)("%s is started as by the first version", (name) => {
  const host = loadInventory(INVENTORY, "hosts.yaml").plan?.hosts.get(name);
  if (host?.action !== "deploy") throw new Error(`${name} is not deployed`);
  const tunnel = tunnelPart({
    ...TOOL,
    protocol: "auto",
    user: host.connection.user,
    container: host.container,
    token: SECRET,
    entryToken: SECRET,
    accessToken: undefined,
  });
  const options = {
    inventory: null,
    clusterToken: { digest: "d2", required: true },
    parts: [tailnetPart(host, undefined, TOOL), tunnel],
  };
  const { release } = renderActivate(host, options);
  const { services } = renderPrepare(host, options);
  const before = first[name];
  const environment = { ...before.release.launch.environment, ...SWITCHES };
  const expected = { ...before.release, launch: { ...before.release.launch, environment } };
  expect({ ...release.launch.environment }).toEqual(environment);
  expect(startDigest(release)).toBe(startDigest(expected as unknown as Release));
  expect(Object.fromEntries(services.map((one) => [one.name, one.digest]))).toEqual({
    ...before.services,
    ...CONNECTORS[name],
  });
});

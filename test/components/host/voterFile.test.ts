import { parse } from "yaml";
import { renderVoterFile } from "../../../components/host/voterFile";
import { loadInventory } from "../../../hosts/inventory";
import { type PlanOptions } from "../../../hosts/plan/planFleet";

const INVENTORY = `p2p_voters: [v1, v2, "1e3"]
hosts:
  v1: { ssh_host: 198.51.100.1, ringrift_path: /r/ai-service, p2p_enabled: true, role: coordinator }
  v2: { ssh_host: 198.51.100.2, ringrift_path: /r/ai-service, p2p_enabled: true, p2p_port: 9000 }
  "1e3": { ssh_host: 198.51.100.3, ringrift_path: /r/ai-service, p2p_enabled: true, p2p_url: "https://x.example.com" }
`;

/** The voters that the daemon on a node reads. */
function nodesOn(name: string, options: PlanOptions = {}): unknown {
  const host = loadInventory(INVENTORY, "hosts.yaml", options).plan?.hosts.get(name);
  if (host?.action !== "deploy") throw new Error(`${name} is not deployed`);
  return (parse(renderVoterFile(host) ?? "") as { nodes: unknown }).nodes;
}

describe("renderVoterFile", () => {
  it("has every other voter's address as seen from this node, without ports", () => {
    expect(nodesOn("v1")).toEqual({
      "1e3": { tailscale_ip: "x.example.com" },
      v2: { tailscale_ip: "198.51.100.2" },
    });
  });

  it("has loopback addresses when there are forwarders", () => {
    const nodes = nodesOn("v1", { paths: { inboundPort: 8779 } });
    expect(Object.keys(nodes as object)).toEqual(["1e3", "v2"]);
    expect(JSON.stringify(nodes)).toMatch(
      /^{"1e3":{"tailscale_ip":"127\.\d+\.\d+\.\d+"},"v2":{"tailscale_ip":"127\./,
    );
  });
});

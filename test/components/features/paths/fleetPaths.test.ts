import { type FleetIdentity } from "../../../../components/features/identity/resources/fleetIdentity";
import { openPaths } from "../../../../components/features/paths/resources";
import { type FleetConfig } from "../../../../components/fleet/run/fleetConfig";
import { sha256 } from "../../../../components/host/digest";
import { loadInventory } from "../../../../hosts/inventory";
import { readPaths } from "../../fleet/settings/readers";

const ENTRY = `
p2p_voters: [h1]
p2p_discovery: {cloudflare_endpoint: 'https://p2p.example.org'}
hosts:
  h1: {ssh_host: 10.0.0.1, p2p_number: 1, tailscale_ip: 100.64.0.1, p2p_enabled: true, ringrift_path: ~/r}
  new: {ssh_host: 192.0.2.9, p2p_number: 2, p2p_enabled: true, ringrift_path: ~/r}
`;
const BARE = { numbers: {}, leftNumbers: [] };
/** ../identity/feature.test.ts covers what the real one adds to the list. */
const IDENTITY = {
  complete: (list: unknown) => list,
  of: () => ({ roots: "", own: null }),
} as unknown as FleetIdentity;
const NOW = "2026-11-20T12:00:00.000Z";

function open(
  changes: Partial<FleetConfig> = {},
  previous: Parameters<typeof openPaths>[3] = BARE,
  text = ENTRY,
) {
  const paths = readPaths({ enabled: true }, () => undefined);
  const config = {
    paths,
    tailnet: null,
    cloudflare: null,
    relay: null,
    ...changes,
  } as FleetConfig;
  const { tailnet } = config;
  const inventory = loadInventory(text, "hosts.yaml", {
    paths: { inboundPort: 8779 },
    tailnet: tailnet !== null,
  });
  const plan = inventory.plan;
  if (!plan) throw new Error("no plan");
  const opened = openPaths(config, plan, inventory, previous, NOW, { identity: IDENTITY });
  const of = (name: string) => {
    const host = plan.hosts.get(name);
    if (host?.action !== "deploy") throw new Error(name);
    const part = opened.part(host);
    if (!part) throw new Error("no part");
    const file = (end: string) => part.files.find(({ path }) => path.endsWith(end));
    const own = file("settings.json");
    return {
      nodes: JSON.parse(opened.staged.get(file("nodes.json")?.digest ?? "") ?? "null") as unknown,
      settings: JSON.parse(own && "text" in own ? own.text : "null") as Record<string, unknown>,
    };
  };
  return { of, opened };
}

const NODES = {
  h1: { number: 1, port: 8770, watch: true, tailscale: "100.64.0.1" },
  new: { number: 2, port: 8770, direct: "192.0.2.9" },
};
const METHODS = ["tailscale", "cloudflare", "direct"];
const entry = "https://p2p.example.org";

describe("openPaths", () => {
  it("tells forwarders that the inventory states an order, even if it is the default one", () => {
    const text = ENTRY.replace("p2p_number: 1,", "$& p2p_url: 'https://h1.example.org',");
    const stated = text.replace(
      "{cloudflare_",
      "{methods: [tailscale, cloudflare, direct, relay], cloudflare_",
    );
    expect(open({}, BARE, text).of("h1").nodes).not.toHaveProperty("keepsOrder");
    expect(open({}, BARE, stated).of("h1").nodes).toHaveProperty("keepsOrder", true);
  });

  it("lets only a host that knows just the entry learn the nodes there", () => {
    const { of, opened } = open();
    expect(of("new").nodes).toEqual({ methods: METHODS, entry, learn: true, nodes: NODES });
    expect(of("h1").nodes).toEqual({ methods: METHODS, entry, nodes: NODES });
    expect([of("new").settings["servesEntry"], of("h1").settings["servesEntry"]]).toEqual([
      false,
      true,
    ]);
    // The program and two lists.
    expect(opened.staged.size).toBe(3);
    for (const [digest, text] of opened.staged) expect(sha256(text)).toBe(digest);
  });

  it("names devices of a tailnet that this stack joins hosts to, and no address of an earlier run", () => {
    const tailnet = {} as FleetConfig["tailnet"];
    const device = (name: string) => ({ device: name, deviceTag: "tag:unknown-nodes" });
    expect(open({ tailnet }).of("h1").nodes).toEqual({
      methods: METHODS,
      entry,
      nodes: { h1: { ...NODES.h1, ...device("h1") }, new: { ...NODES.new, ...device("new") } },
    });
  });

  it("fails when a number still belongs to another node", () => {
    const previous = { ...BARE, numbers: { gone: 2 } };
    expect(() => open({}, previous)).toThrow(
      "hosts.new: number 2 was gone's in the last run, and daemons may still know gone by it; " +
        "choose another p2p_number, or wait until it has been unused for 14 days",
    );
  });

  it("adds nothing when paths are off", () => {
    const plan = loadInventory(ENTRY, "hosts.yaml");
    const { part, staged } = openPaths(
      { paths: null } as FleetConfig,
      plan.plan as NonNullable<typeof plan.plan>,
      plan,
      BARE,
      NOW,
    );
    expect([part({} as Parameters<typeof part>[0]), staged.size]).toEqual([undefined, 0]);
  });
});

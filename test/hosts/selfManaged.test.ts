import { countFindings } from "../../cli/check/command";
import { renderPlan } from "../../cli/plan/command";
import { planJson } from "../../cli/plan/json";
import { loadInventory } from "../../hosts/inventory";
import { type FleetPlan } from "../../hosts/plan/types";

const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";
const COMMON = { p2p_enabled: true, ringrift_path: "/srv/ai-service" };
const LOGIN = { ssh_host: "192.0.2.1", ssh_host_key: KEY };

function load(studio: object, h2: object = {}) {
  const hosts = {
    studio: { ...COMMON, role: "coordinator", p2p_public_host: "192.0.2.1", ...studio },
    h2: { ...COMMON, ssh_host: "192.0.2.2", ...h2 },
  };
  const text = JSON.stringify({ p2p_voters: ["studio", "h2"], hosts });
  const inventory = loadInventory(text, "hosts.yaml", { paths: { inboundPort: 8779 } });
  const plan = inventory.plan as FleetPlan;
  const own = inventory.findings.filter(({ path }) => path.startsWith("hosts.studio"));
  return { inventory, plan, host: plan.hosts.get("studio"), codes: own.map(({ code }) => code) };
}

describe("p2p_managed: false", () => {
  it("votes and leads without any SSH key of the inventory", () => {
    const { plan, host, codes } = load({ p2p_managed: false });
    expect(codes).toEqual([]);
    expect(plan).toMatchObject({ coordinator: "studio", voters: { effective: ["h2", "studio"] } });
    expect(host).toMatchObject({ selfManaged: true, connection: { user: "root" } });
  });

  it("is a member in the plan, its JSON and the summary of check", () => {
    const { inventory, plan } = load({ p2p_managed: false });
    expect(renderPlan(plan, 200)).toMatch(/^studio +\S+ +\S*member/m);
    expect(planJson(plan)).toMatchObject({
      hosts: { studio: { action: "member", connection: null } },
    });
    expect(countFindings(inventory)).toMatchObject({ deploy: 1, member: 1 });
  });

  it("runs as the user whose home has the checkout, unless a login names another", () => {
    const own = { p2p_managed: false, ringrift_path: "/Users/team/ringrift/ai-service" };
    expect(load(own).host).toMatchObject({ home: "/Users/team", connection: { user: "team" } });
    expect(load({ ...own, ...LOGIN }).host?.connection?.user).toBe("root");
  });

  it("keeps its host key, from which its certificate follows, and is not taken down when it is retired", () => {
    const own = { p2p_managed: false, ...LOGIN };
    expect(load(own).host?.connection?.hostKey).toBe(KEY);
    expect(load({ ...own, status: "retired" }).host).toMatchObject({ connection: null });
  });

  it("may be localhost", () => {
    expect(load({ p2p_managed: false, ssh_host: "localhost" }).plan.coordinator).toBe("studio");
  });

  it("is suggested for a similar key, and such a host is not installed", () => {
    const { host, codes } = load({ ...LOGIN, p2p_manged: false });
    expect([host?.action, codes]).toEqual(["refused", ["misspelt-action-key"]]);
  });

  it("is no jump host without an address", () => {
    const { plan } = load({ p2p_managed: false }, { ssh_jump: "studio" });
    expect(plan.hosts.get("h2")?.reason).toBe('ssh_jump: "studio" has no ssh_host');
  });
});

describe("a Mac", () => {
  const mac = { ...LOGIN, gpu: "M2 (MPS)" };

  it("is not promised a deployment, and gets a finding until it has the key", () => {
    expect(load(mac)).toMatchObject({ host: { selfManaged: true }, codes: ["mac-not-deployed"] });
    expect(load({ ...mac, p2p_managed: false }).codes).toEqual([]);
  });

  it("stays deployed if only its name says so, since it may run Linux", () => {
    const text = JSON.stringify({ hosts: { "mac-1": { ...COMMON, ...LOGIN } } });
    const { plan, findings } = loadInventory(text, "hosts.yaml", {});
    expect(plan?.hosts.get("mac-1")).toMatchObject({ action: "deploy" });
    expect(plan?.hosts.get("mac-1")).not.toHaveProperty("selfManaged");
    expect(findings.map(({ code }) => code)).toContain("mac-not-deployed");
  });

  it("is deployed if it only looks like one", () => {
    const { host, codes } = load({ ...mac, supervisor: "systemd" });
    expect(host).not.toHaveProperty("selfManaged");
    expect(codes).toEqual([]);
  });
});

import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { planOptionsOf } from "../../components/fleet/settings/planOptions";
import { loadInventory } from "../../hosts/inventory";
import { type PlanOptions } from "../../hosts/plan/planFleet";

// 0.2.0 kept these keys and did not use them, so a team may have given them any value.

function load(line: string, options?: PlanOptions) {
  const text = `p2p_voters: [h1]
hosts:
  h1:
    ssh_host: 203.0.113.10
    role: coordinator
    p2p_enabled: true
    ringrift_path: /opt/ringrift/ai-service
    ${line}
`;
  const { plan, findings } = loadInventory(text, "hosts.yaml", options);
  const about = findings.filter(({ line: number }) => number === 8);
  return { host: plan?.hosts.get("h1"), findings, codes: about.map(({ code }) => code) };
}

const VALUES = [
  "production",
  "TODO",
  "<fill-in>",
  "0",
  "[a, b]",
  "{team: {a: 1}}",
  '"two\\nlines"',
];

describe("a key of the team's own", () => {
  it.each(
    "p2p_managed p2p_key_generation p2p_env p2p_proxy cost_per_hour training_enabled selfplay_enabled provider_scope".split(
      " ",
    ),
  )("is at most a warning if it is called %s", (key) => {
    for (const value of VALUES) {
      const { host, findings } = load(`${key}: ${value}`);
      const errors = findings.filter(({ severity }) => severity === "error");
      expect([value, host?.action, errors]).toEqual([value, "deploy", []]);
    }
  });

  it.each(["managed", "Managed"])("is kept and not used if it is called %s", (key) => {
    const { host, codes } = load(`${key}: false`);
    expect([host, codes]).toEqual([load("").host, ["misspelt-key"]]);
  });

  it("may look like p2p_managed, unless its value says that the host is not to be installed", () => {
    expect(load("p2p_manage: ansible").codes).toEqual(["misspelt-key"]);
    expect(load("p2p_manage: false").codes).toEqual(["misspelt-action-key"]);
  });

  it("changes nothing if its value does not fit", () => {
    for (const key of ["p2p_managed", "p2p_env", "p2p_proxy", "p2p_key_generation"]) {
      const { host, codes } = load(`${key}: ansible`);
      expect([host, codes]).toEqual([load("").host, ["value-ignored"]]);
    }
  });
});

it("one wrong variable of p2p_env leaves the others in place", () => {
  const { host, codes } = load("p2p_env: {RINGRIFT_NODE_ID: x, A-B: 1, BATCH: 8}");
  expect([host, codes]).toEqual([
    load("p2p_env: {BATCH: 8}").host,
    ["value-ignored", "value-ignored"],
  ]);
});

it.each(["3x", "TODO"])("p2p_key_generation: %s does not bring a revoked key back", (value) => {
  const { settings } = readSettings({ names: ["identitySecret"], get: () => undefined });
  const { host, codes } = load(`p2p_key_generation: ${value}`, planOptionsOf(settings));
  expect([host?.action, codes]).toEqual(["refused", ["invalid-value"]]);
});

it.each([
  "vast_instance_id",
  "runpod_id",
  "nebius_id",
  "vultr_id",
  "hetzner_id",
  "aws_instance_id",
])("refuses a host whose %s is a placeholder or no text, as 0.6.0 did", (key) => {
  for (const value of ["<fill-in>", "[a, b]"])
    expect([value, load(`${key}: ${value}`).host?.action]).toEqual([value, "refused"]);
});

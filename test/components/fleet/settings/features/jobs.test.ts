import { readFileSync } from "node:fs";
import { join } from "node:path";
import { secretEnvPart } from "../../../../../components/features/jobs/part";
import {
  conflictsIn,
  readSecretEnv,
  secretsOf,
  strayPatterns,
} from "../../../../../components/features/jobs/secretEnv";
import { tailnetPart } from "../../../../../components/features/tailnet/part";
import { readSettings } from "../../../../../components/fleet/settings/fleetSettings";
import { briefOf } from "../../../../../components/host/brief";
import { SECRET_ENV } from "../../../../../components/host/names";
import { renderActivate } from "../../../../../components/host/render";
import { startDigest } from "../../../../../components/host/restart";
import { readSource } from "../../../../../components/host/sources";
import { formatFinding } from "../../../../../hosts/finding";
import { loadInventory } from "../../../../../hosts/inventory";
import { type PlanOptions } from "../../../../../hosts/plan/planFleet";
import { type DeployHostPlan } from "../../../../../hosts/plan/types";
import { isReserved } from "../../../../../hosts/variables";

function load(keys: string, options: PlanOptions = {}) {
  const text = `p2p_voters: [h1]
hosts:
  h1:
    ssh_host: 198.51.100.1
    ringrift_path: /r/ai-service
    p2p_enabled: true
${keys.replace(/^/gm, "    ")}
`;
  return loadInventory(text, "hosts.yaml", options);
}

function hostWith(keys: string, options: PlanOptions = {}): DeployHostPlan {
  const host = load(keys, options).plan?.hosts.get("h1");
  if (host?.action !== "deploy") throw new Error(host?.reason);
  return host;
}

function read(name: string, value: unknown) {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return readSettings({ names: [name], get: (key) => (key === name ? text : undefined) });
}

describe("p2p:env and p2p_env", () => {
  it("become text, and the host's value wins", () => {
    const { env } = read("env", { A: 1, B: true, C: 0.5, D: "", E: "all" }).settings;
    expect(hostWith("p2p_env: { E: 1.10, F: 010, G: no }", { env }).environment).toMatchObject({
      A: "1",
      B: "true",
      C: "0.5",
      D: "",
      E: "1.10",
      F: "010",
      G: "no",
    });
  });

  it.each([
    [{ PATH: "/x" }, 'p2p:env: expected a variable that the stack does not set itself, got "PATH"'],
    [{ "A-B": "x" }, "p2p:env: expected a variable name"],
    [{ A: null }, "p2p:env.A: expected a text, a number or a boolean"],
    [{ A: "a\0" }, "p2p:env.A: expected valid Unicode without a zero character"],
    [{ A: 1e20 }, "p2p:env.A: expected such a large number in quotes"],
    ["A=1", "p2p:env: expected a mapping"],
  ])("refuse %j", (value, message) => {
    expect(read("env", value).mistakes).toEqual([expect.stringContaining(message)]);
  });

  it("leave out one of the stack's variables that a host sets, and name its line", () => {
    const { findings, plan } = load("p2p_env:\n  A: 1\n  RINGRIFT_RAFT_ENABLED: true");
    const errors = findings.filter(({ path }) => path.includes("p2p_env")).map(formatFinding);
    expect(errors).toEqual([
      expect.stringMatching(
        /^hosts\.yaml:9:\d+ hosts\.h1\.p2p_env\.RINGRIFT_RAFT_ENABLED: .* stack does not set itself/,
      ),
    ]);
    expect(plan?.hosts.get("h1")).toMatchObject({
      environment: { A: "1", RINGRIFT_RAFT_ENABLED: "false" },
    });
  });

  it("cannot name any variable that the stack sets on some host", () => {
    const file = join(__dirname, "..", "..", "..", "..", "hosts", "fixtures", "example.yaml");
    const tool = { version: "1.0.0", sha256: { x86_64: null, aarch64: null }, mirror: null };
    const names = [{}, { tailnet: true, paths: { inboundPort: 8779 } }]
      .flatMap((options) => [
        ...(loadInventory(readFileSync(file, "utf8"), file, options).plan?.hosts.values() ?? []),
      ])
      .filter((host) => host.action === "deploy")
      .flatMap((host) => {
        const { release } = renderActivate(host, {
          inventory: null,
          clusterToken: { digest: "d", required: true },
          source: { repository: "r", commit: "c" },
          parts: [tailnetPart(host, undefined, tool)],
        });
        return Object.keys(release.launch.environment);
      });
    expect(names).toEqual(expect.arrayContaining(["RINGRIFT_SOCKS_PROXY", "P2P_FLEET_TAILSCALED"]));
    expect(names.filter((name) => !isReserved(name))).toEqual([]);
  });
});

describe("p2p:requirements", () => {
  it.each([
    ["requirements.txt", { file: "requirements.txt" }],
    [["numpy>=2", 'a[b]; os_name == "posix"'], { list: ["numpy>=2", 'a[b]; os_name == "posix"'] }],
    [[], null],
  ])("reads %j", (value, expected) => {
    expect(read("requirements", value).settings.requirements).toEqual(expected);
  });

  it.each([["/etc/passwd"], ["../x.txt"], [["--index-url x"]], [["a\nb"]], [[1]], [{ a: 1 }]])(
    "refuses %j",
    (value) => {
      expect(read("requirements", value).mistakes).toEqual([
        expect.stringMatching(/^p2p:requirements(\[0\])?: expected /),
      ]);
    },
  );
});

it.each([
  ["gpu: A10", true],
  ["gpu: none", false],
  ["training_enabled: true", false],
  ["gpu: A10\ntraining_enabled: false", false],
  ["gpu: A10\nrole: coordinator", false],
  ["gpu: A10\nrole: coordinator\ntraining_enabled: yes", true],
  ["gpu: A10\np2p_env: { RINGRIFT_TRAINING_ENABLED: 0 }", false],
])("a host with %j trains on a GPU: %s", (keys, trains) => {
  expect(hostWith(keys).trains).toBe(trains);
});

describe("p2p:secretEnv", () => {
  const variablesOf = (value: object) => readSecretEnv(JSON.stringify(value)).variables;

  it("gives a host the variables for all, overridden by those of its patterns", () => {
    const variables = variablesOf({ "h?,gpu-*": { A: "own", B: "b" }, A: "all", "x*": { C: "c" } });
    expect(secretsOf(variables, "h1")).toEqual({ A: "own", B: "b" });
    expect(secretsOf(variables, "vast-1")).toEqual({ A: "all" });
    expect(strayPatterns(variables, ["h1", "gpu-1"])).toEqual([
      'p2p:secretEnv: "x*" matches no host',
    ]);
  });

  it.each([
    "planted",
    '{"A": planted}',
    '{"PATH": "planted"}',
    '{"A=planted": "x"}',
    '{"A": ["planted"]}',
    '{"h*": {"A": {"value": "planted"}}}',
    '{"": {"A": "planted"}}',
  ])("refuses %s without showing the value", (text) => {
    const { mistakes } = readSecretEnv(text);
    expect(mistakes).toEqual([expect.stringMatching(/^p2p:secretEnv.*: expected /)]);
    expect(mistakes.join()).not.toContain("planted");
  });

  it("refuses a variable that would have two values on a host", () => {
    const variables = variablesOf({ "h*": { A: "1", C: "3" }, h1: { A: "2", C: "3" }, B: "x" });
    expect(conflictsIn(variables, [hostWith("p2p_env: { B: y }")])).toEqual([
      "p2p:secretEnv: A: several patterns match h1, with different values",
      "p2p:secretEnv: B: h1 also gets it from p2p:env or p2p_env; keep one",
    ]);
  });

  it("restarts a daemon for a new value, which is not in its release", () => {
    const [first, second] = ["planted-1", "planted-2"].map((value) => {
      const parts = [secretEnvPart({ A: value }, "root") ?? []].flat();
      return renderActivate(hostWith(""), { inventory: null, clusterToken: null, parts });
    });
    if (!first || !second) throw new Error("no releases");
    expect(startDigest(first.release)).not.toBe(startDigest(second.release));
    expect(JSON.stringify(briefOf(first))).not.toContain("planted");
    expect(readSource("payload/agent/paths.py")).toContain(`SECRET_ENV = "${SECRET_ENV}"\n`);
  });
});

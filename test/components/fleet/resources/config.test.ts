import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { readConfig } from "../../../../components/fleet/resources/config";
import { type FleetConfig } from "../../../../components/fleet/run/fleetConfig";
import { SECRET_MEANINGS } from "../../../../components/fleet/settings/secrets";

function read(values: Record<string, string>) {
  const config = Object.entries(values).map(([key, value]) => [`p2p:${key}`, value]);
  pulumi.runtime.setAllConfig(Object.fromEntries(config) as Record<string, string>);
  return settingsOf(readConfig());
}

const policy = { maxUnreachable: "34%", maxFailed: 0 };

/** Without what says where the fleet is. */
function settingsOf(config: FleetConfig): Omit<FleetConfig, "origin" | "scope"> {
  const entries = Object.entries(config).filter(([key]) => key !== "origin" && key !== "scope");
  return Object.fromEntries(entries) as FleetConfig;
}

describe("readConfig", () => {
  afterEach(() => {
    delete process.env["P2P_LIMIT"];
    delete process.env["P2P_ALLOW_QUORUM_LOSS"];
  });

  it("has a default for everything, and reads empty strings of Pulumi.yaml as not set", () => {
    const defaults = {
      inventory: "distributed_hosts.yaml",
      controller: undefined,
      probe: true,
      probeParallel: 64,
      probeSeconds: 120,
      providerAccess: false,
      limit: [],
      maxParallel: 8,
      voterRestarts: "groups",
      busyWorkers: "drain",
      observer: true,
      allowQuorumLoss: false,
      commandRunner: "program",
      showInputs: false,
      onboarding: "automatic",
      ringrift: { loop: false, evaluations: true },
      presetOrigins: expect.any(Array) as unknown,
      standby: expect.objectContaining({ host: null, games: true }) as unknown,
      repair: null,
      failover: null,
      policy: { workers: policy, voters: policy },
      takeover: false,
      stopSeconds: 20,
      transfers: true,
      state: "present",
      source: null,
      packageIndex: { kind: "default" },
      aptMirror: null,
      inventoryCopy: "without-ssh",
      healthSeconds: 120,
      rollout: {
        soakSeconds: 60,
        drainSeconds: 0,
        checkSeconds: 90,
        endJobs: false,
        extraSoakSeconds: 45,
        canaryCommand: null,
        canaryCommandSeconds: 120,
        skipChecks: false,
      },
      voterReturnSeconds: 120,
      watchdog: 240,
      clusterToken: undefined,
      requireAuth: false,
      firewall: { allow: [], hosts: {} },
      mirror: null,
      cloudflare: null,
      cloudflareSecret: undefined,
      tailnet: null,
      tailnetAuthKey: undefined,
      monitoring: null,
      relay: null,
      shard: null,
      selfProvisioning: null,
      paths: expect.objectContaining({ inboundPort: 8779 }) as unknown,
      lacksIdentitySecret: true,
      slackWebhook: undefined,
      discordWebhook: undefined,
      receiverSecret: undefined,
      secretEnv: undefined,
      env: { RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS: "6" },
      requirements: null,
      watchdogUrl: undefined,
      limits: { memory: null, processes: null },
      services: {},
      copies: expect.objectContaining({ games: expect.anything() as unknown }) as unknown,
      proxy: null,
      noProxy: [],
      daemonPaths: ["ai-service", "!ai-service/docs", "!ai-service/tests"],
    };
    expect(read({})).toEqual(defaults);
    const empty = { controller: "", limit: "", packageIndex: "", aptMirror: "", firewall: "" };
    const objects = { policy: "{}", source: "{}", cloudflare: "{}", tailnet: "{}" };
    expect(read({ ...empty, ...objects, mirror: "" })).toEqual(defaults);
    const without = read({ paths: '{"enabled":false}' });
    expect(without).toMatchObject({ paths: null, onboarding: "manual", ringrift: null });
    expect([without.env, without.copies]).toEqual([{}, {}]);
  });

  it("has every setting in docs/reference/settings.md, and those that the engine checks in Pulumi.yaml", () => {
    const root = join(__dirname, "..", "..", "..", "..");
    const page = readFileSync(join(root, "docs", "reference", "settings.md"), "utf8");
    const project = readFileSync(join(root, "Pulumi.yaml"), "utf8");
    // Without forwarders, the settings have no keys that are derived from others.
    const settings = Object.keys(read({ paths: '{"enabled":false}' }));
    expect(settings.filter((key) => !page.includes(`\n| \`${key}\``))).toEqual([]);
    // Secrets are strings and have no default.
    const unchecked = settings.filter((key) => !project.includes(`\n  ${key}:\n`));
    expect(unchecked.sort()).toEqual(Object.keys(SECRET_MEANINGS).sort());
  });

  it("reads lists, shares and paths", () => {
    const commit = "0123456789abcdef0123456789abcdef01234567";
    expect(
      read({
        limit: "vast-*, h1",
        policy: '{"maxUnreachable":2,"voters":{"maxFailed":"10%"}}',
        source: JSON.stringify({ repository: "https://git.example/r.git", commit }),
        packageIndex: "/srv/wheels",
        probe: "off",
      }),
    ).toMatchObject({
      limit: ["vast-*", "h1"],
      policy: {
        workers: { maxUnreachable: 2, maxFailed: 0 },
        voters: { maxUnreachable: 2, maxFailed: "10%" },
      },
      source: { repository: "https://git.example/r.git", commit },
      packageIndex: { kind: "wheelhouse", path: "/srv/wheels" },
      probe: false,
    });
  });

  it("lets environment variables override settings for one run", () => {
    process.env["P2P_LIMIT"] = "d1";
    process.env["P2P_ALLOW_QUORUM_LOSS"] = "true";
    expect(read({ limit: "h1" })).toMatchObject({ limit: ["d1"], allowQuorumLoss: true });
  });

  it("rejects unknown settings, with a suggestion", () => {
    expect(() =>
      read({
        polcy: "{}",
        requireAuht: "true",
        colour: "red",
        policy: '{"maxFailde":1,"workers":{"maxFaild":1},"voters":[]}',
        source: '{"repo":"https://git.example/r.git"}',
      }),
    ).toThrow(
      [
        'p2p:policy.workers: expected only maxUnreachable, maxFailed (did you mean "maxFailed"?), got "maxFaild"',
        "p2p:policy.voters: expected a mapping, got []",
        'p2p:policy: expected only maxUnreachable, maxFailed, workers, voters (did you mean "maxFailed"?), got "maxFailde"',
        "p2p:source.repository: expected the address of a repository, got undefined",
        "p2p:source.commit: expected a full commit id (40 hexadecimal digits), got undefined",
        'p2p:source: expected only repository, commit, got "repo"',
        'p2p:polcy: there is no such setting (did you mean "policy"?)',
        'p2p:requireAuht: there is no such setting (did you mean "requireAuth"?)',
        "p2p:colour: there is no such setting",
      ].join("\n"),
    );
  });

  it("ignores settings of other programs", () => {
    pulumi.runtime.setAllConfig({ "tailscale:apiKey": "k", "p2p:state": "absent" });
    expect(readConfig()).toMatchObject({ state: "absent" });
  });

  it("warns of a secret that is not encrypted", () => {
    const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue();
    try {
      const secrets = { "p2p:clusterToken": "a".repeat(32), "p2p:identitySecret": "b".repeat(32) };
      pulumi.runtime.setAllConfig(secrets, ["p2p:identitySecret"]);
      readConfig();
      expect(warn.mock.calls).toEqual([
        [
          "p2p:clusterToken: is not encrypted in the stack's settings; replace it: pulumi config set --secret p2p:clusterToken",
        ],
      ]);
    } finally {
      warn.mockRestore();
    }
  });

  it("reports all mistakes in one message", () => {
    expect(() =>
      read({
        probe: "perhaps",
        maxParallel: "0",
        state: "gone",
        policy: '{"maxFailed":"lots","other":1}',
        source: '{"repository":"-x","commit":"main"}',
        packageIndex: "ftp://x",
        limit: "[h1",
        aptMirror: "debian",
        mirror: "ftp://x",
        requireAuth: "true",
      }),
    ).toThrow(
      [
        'p2p:probe: expected true or false, got "perhaps"',
        'p2p:limit: expected host patterns, got "[h1"',
        'p2p:maxParallel: expected an integer from 1 to 512, got "0"',
        'p2p:policy.maxFailed: expected a count or a share such as 25%, got "lots"',
        'p2p:policy: expected only maxUnreachable, maxFailed, workers, voters, got "other"',
        'p2p:state: expected one of present, absent, got "gone"',
        'p2p:source.repository: expected the address of a repository, got "-x"',
        'p2p:source.commit: expected a full commit id (40 hexadecimal digits), got "main"',
        'p2p:packageIndex: expected the URL of a package index, or an absolute path on the hosts, got "ftp://x"',
        'p2p:aptMirror: expected the base URL of a Debian mirror, got "debian"',
        'p2p:mirror: expected the base URL of a mirror, got "ftp://x"',
        "p2p:requireAuth: needs p2p:clusterToken, or the daemons would not start",
      ].join("\n"),
    );
  });
});

/** Changes every setting that reaches a host, one at a time. The plan has to show each restart and removal that follows. */

import { startApis } from "../../../../cli/lab/tour/apis";
import { SETTINGS } from "../../../../components/fleet/settings/schema";
import { SECRET_MEANINGS } from "../../../../components/fleet/settings/secrets";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";
import { effectsSince, shows, snapshot } from "./effects";
import { recapOf, screensOf } from "./screens";

const HOSTS = ["h1", "h2"];
const TWO_SECRETS = ["1f", "2e"].map((start) => start.repeat(8) + "0123456789abcdef".repeat(3));
const pin = (version: string) => ({ version, sha256: { x86_64: "0".repeat(64) } });
const twoUrls = (start: string) => [`${start}/one`, `${start}/two`];

const PATHS = { paths: { enabled: true }, identitySecret: TWO_SECRETS[0] };
const TRANSFERS = { ...PATHS, transfers: true };
const monitoring = { prometheus: pin("3.5.3"), alertmanager: pin("0.35.1") };
const MONITORS = { ...PATHS, monitoring };
const TAILNET = { tailnet: pin("1.102.2"), tailnetAuthKey: "tskey-auth-k1-one" };
const NATS = { kind: "nats", nats: pin("2.10.29") };
const vast = { ringrift_path: "/srv/ringrift/ai-service" };
const RULE = { from: "leader", to: "workers", files: ["models/*.pth"] };
/** `beforeEach` adds the account and the address of its API. */
const [cloudflare, rotated] = [{}, { tokenGeneration: 2 }];
const TUNNELS = { cloudflare, cloudflareSecret: TWO_SECRETS[0], clusterToken: TWO_SECRETS[1] };

/** Has each setting's successive values, and the other settings that it needs. */
const CHANGES: Record<string, readonly [values: readonly unknown[], needs?: object]> = {
  state: [["present", "absent"]],
  source: [[sourceAt(1), sourceAt(2)]],
  daemonPaths: [[[], ["ai-service"], ["ai-service", "!ai-service/docs"], undefined]],
  takeover: [[false, true]],
  healthSeconds: [[60, 90]],
  stopSeconds: [[20, 10]],
  rollout: [[{}, { drainSeconds: 60 }]],
  packageIndex: [twoUrls("https://index.example")],
  aptMirror: [twoUrls("https://apt.example")],
  mirror: [twoUrls("https://mirror.example"), MONITORS],
  inventoryCopy: [["without-ssh", "whole", "none"]],
  requireAuth: [[true, false], { clusterToken: TWO_SECRETS[0] }],
  clusterToken: [[...TWO_SECRETS, undefined], PATHS],
  firewall: [["on", { allow: ["192.0.2.0/24"] }, "off"]],
  watchdog: [[600, 900, "off"]],
  env: [[{ A: "1" }, { A: "2" }]],
  secretEnv: [[{ KEY: "one" }, { KEY: "two" }, undefined]],
  requirements: [[[], ["numpy"]]],
  limits: [[{}, { memory: "8G" }]],
  providerAccess: [[false, true]],
  proxy: [["none", "http://proxy.example:3128"], PATHS],
  noProxy: [["a.example", "b.example"], { ...PATHS, proxy: "http://proxy.example:3128" }],
  proxyLogins: [
    ["one", "two"].map((word) => `http://team:${word}@proxy.example:3128`),
    { ...PATHS, proxy: "http://proxy.example:3128" },
  ],
  services: [
    [...["8G", "16G"].map((memory) => ({ sync: { command: "sync", hosts: "h*", memory } })), {}],
  ],
  paths: [[{ enabled: true }, { enabled: true, probeSeconds: 7 }, { enabled: false }]],
  identitySecret: [TWO_SECRETS, PATHS],
  relay: [["on", NATS, "off"], { ...PATHS, relaySecret: TWO_SECRETS[1] }],
  relaySecret: [TWO_SECRETS, { ...PATHS, relay: NATS }],
  relayUrl: [
    ["one", "two"].map((word) => `tls://fleet:${word}@nats.example`),
    { ...PATHS, relay: { kind: "nats" } },
  ],
  transfers: [[true, false], PATHS],
  ringrift: [["on", { loop: false }, "off"], TRANSFERS],
  copies: [[{ models: RULE }, { models: { ...RULE, interval: 120 } }, {}], TRANSFERS],
  standby: [["h2", { host: "h2", keepDays: 9 }, undefined], TRANSFERS],
  repair: [["on", "off"], MONITORS],
  failover: [["off", { fence: true }, "off"], { ...TRANSFERS, standby: "h2", repair: "on" }],
  busyWorkers: [["defer", "drain", "defer"], PATHS],
  observer: [[false, true, undefined], PATHS],
  onboarding: [["manual", "automatic"], PATHS],
  selfProvisioning: [[{ vast }, { vast, generation: 2 }, undefined], { ...PATHS, relay: "on" }],
  monitoring: [[monitoring, { ...monitoring, retention: { days: 9 } }, undefined], PATHS],
  slackWebhook: [twoUrls("https://slack.example"), MONITORS],
  discordWebhook: [twoUrls("https://discord.example"), MONITORS],
  watchdogUrl: [twoUrls("https://switch.example"), MONITORS],
  receiverSecret: [TWO_SECRETS, MONITORS],
  tailnet: [[pin("1.102.2"), pin("1.102.3"), undefined], TAILNET],
  tailnetAuthKey: [["tskey-auth-k1-one", "tskey-auth-k2-two"], TAILNET],
  cloudflare: [[cloudflare, rotated, undefined], TUNNELS],
};

/** These choose the hosts of a run, or say how the controller works. */
const OF_THE_RUN =
  `inventory shard limit controller probe probeParallel probeSeconds maxParallel commandRunner
  showInputs allowQuorumLoss policy voterRestarts voterReturnSeconds`.split(/\s+/);

withoutWaiting();
beforeEach(async () => {
  const apis = await startApis();
  for (const value of [cloudflare, rotated])
    Object.assign(value, apis["p2p:cloudflare"], { access: false });
  for (const name of ["cloudflare:baseUrl", "cloudflare:apiToken"])
    Object.assign(TUNNELS, { [name]: apis[name] });
});

it("has values for every setting", () => {
  const all = [...Object.keys(SETTINGS.shape), ...Object.keys(SECRET_MEANINGS)];
  // Pulumi's mocks keep no state, which a new `cloudflareSecret` needs. `tokenGeneration` does the same to a host.
  // A running fleet refuses another ID, as test/simulation/fleets.slow.test.ts shows.
  const others = [...OF_THE_RUN, "cloudflareSecret", "fleetId"];
  expect([...Object.keys(CHANGES), ...others].sort()).toEqual(all.sort());
});

it.each(Object.entries(CHANGES))(
  "plans what a change of p2p:%s does",
  async (name, [values, needs]) => {
    const stack = new SimulatedStack(HOSTS, ["h1"]);
    stack.hosts.redeem = () => Promise.resolve(undefined);
    const services = { sync: { command: "sync", hosts: "h2" } };
    const set = (value: unknown): void => {
      stack.settings = {
        source: sourceAt(1),
        services,
        allowQuorumLoss: true,
        ...needs,
        [name]: value,
      };
      if (value === undefined) delete stack.settings[name];
    };
    set(values[0]);
    await stack.up();
    expect(stack.states()).toEqual({ h1: "healthy", h2: "healthy" });
    for (const value of values.slice(1)) {
      set(value);
      const before = snapshot(stack, HOSTS);
      const { terminal } = screensOf(await recapOf(stack, "preview"));
      const { recap, said } = await stack.up();
      expect(recap.light === "red" && said).toBe(false);
      const missing = effectsSince(before, stack).filter((effect) => !shows(terminal, effect));
      expect(missing.length > 0 && { value, missing, terminal }).toBe(false);
    }
  },
);

const { filesOf } = require("./test/groups");

/** swc only removes the types, which is fast; `npm run types` checks them. */
const transform = {
  "\\.ts$|/node_modules/(ky|@peculiar|asn1js)/.+\\.js$": [
    "@swc/jest",
    { jsc: { parser: { syntax: "typescript" }, target: "es2022" } },
  ],
};

/** Benchmarks, which run alone. */
const alone = [
  "test/components/host/probe/cost.test.ts",
  // Uses every core.
  "test/e2e/busy.test.ts",
];

/** Tests that boot hosts or run an engine for minutes (test/test.sh limits how many run in parallel). */
const slow = [
  "test/e2e/",
  "test/conformance/",
  "test/lab/hosts/",
  "test/lab/tailnet/",
  "test/lab/daemon/",
  "test/lab/monitoring/",
  "test/lab/cloudflare/hosts.test.ts",
  "test/components/host/agent.test.ts",
  "test/components/host/releases.test.ts",
  "test/components/host/supervisors.test.ts",
  "test/components/host/otherHosts/",
  "test/components/jobs/host.test.ts",
  "test/compat/hosts.e2e.test.ts",
  "test/package/ownSdk.test.ts",
];

/** They start no programs, but compute for too long for `npm run test:quick`. */
const heavy = [
  "test/components/fleet/rollout/resources/rollout.test.ts",
  "test/components/fleet/resources/stateSize.test.ts",
  "test/components/tunnels/resources/tunnels.test.ts",
  "test/lab/engine/crypto.test.ts",
  "test/components/tailnet/mergePolicy.test.ts",
  "test/hosts/properties.test.ts",
  "test/hosts/costly.test.ts",
];

/** Patterns for the unit tests that only `npm run test:all` runs: they take long, or need Go or other Pythons. */
const long = [
  "test/cli/(doctor|monitors|operate|pin|restartService|statusRound|why).test.ts",
  "test/cli/workflow(Lint|Run).test.ts",
  "test/components/copies/(copier|mishaps|standby).test.ts",
  "test/components/jobs/builds.test.ts",
  "test/components/paths/(bounds|cutBodies|failover|forwarderSettings|hostFaults).test.ts",
  "test/components/paths/(identity|migration|mutualTls|properties|revocation).test.ts",
  "test/components/relay/(brokers|failover|install|libraries|limits|otherServers).test.ts",
  "test/components/relay/(redisDrops|servers|streams).test.ts",
  "test/components/rentals/join.test.ts",
  "test/components/services/releases.test.ts",
  "test/components/transfers/rsync.test.ts",
  "test/components/watchdog/watchdog.test.ts",
  "test/hosts/costly.test.ts",
  "test/lab/cloudflare/(connector|edge).test.ts",
  "test/lab/providers/command/hang.test.ts",
  "test/package/",
  "test/payload/oldestPython.test.ts",
];

/** The only end-to-end file of `npm test`, which runs its main job (test/size.ts). */
const mainJob = ["test/e2e/installed.test.ts"];
const isShort = process.env.TEST_SIZE === "short";
const ignoring = (paths) => ["/node_modules/", ...paths.map((path) => `<rootDir>/${path}`)];

/** Limits the unit tests to one group of test/groups.js. */
const group = process.env.TEST_GROUP;
const unitFiles = group ? filesOf(group, `${__dirname}/test`) : ["**/*.test.ts"];
const notUnit = [...slow, ...alone, ...(group === "quick" ? heavy : []), ...(isShort ? long : [])];

const common = {
  testEnvironment: "<rootDir>/test/environment.js",
  transform,
  // These are published only as ES modules.
  transformIgnorePatterns: ["/node_modules/(?!ky/|@peculiar/|asn1js/)"],
  modulePathIgnorePatterns: ["<rootDir>/.cache", "<rootDir>/test/compat/fixtures"],
};

module.exports = {
  // Milliseconds. Only for tests that hang: a busy machine may need more than jest's default of 5 s to derive a key
  // from a passphrase.
  testTimeout: 120_000,
  testSequencer: "<rootDir>/test/longestFirst.js",
  projects: [
    {
      ...common,
      displayName: "unit",
      testMatch: unitFiles.map((name) => `<rootDir>/test/${name}`),
      testPathIgnorePatterns: ignoring(notUnit),
    },
    {
      ...common,
      displayName: "e2e",
      testMatch: (isShort ? mainJob : slow).map(
        (path) => `<rootDir>/${path}${path.endsWith("/") ? "**/*.test.ts" : ""}`,
      ),
      testPathIgnorePatterns: ignoring(alone),
    },
    {
      ...common,
      displayName: "alone",
      testMatch: alone.map((path) => `<rootDir>/${path}`),
    },
  ],
};

/** swc only removes the types, which is fast; `npm run types` checks them. */
const transform = {
  "\\.ts$|/node_modules/ky/.+\\.js$": [
    "@swc/jest",
    { jsc: { parser: { syntax: "typescript" }, target: "es2022" } },
  ],
};

/** Benchmarks, which run alone. */
const alone = [
  "test/hosts/costly.test.ts",
  "test/probe/cost.test.ts",
  // Uses every core.
  "test/e2e/busy.test.ts",
];

/** Tests that boot hosts or run an engine for minutes (scripts/test.sh limits how many run in parallel). */
const slow = [
  "test/e2e/",
  "test/conformance/",
  "test/lab/hosts/",
  "test/lab/tailnet/",
  "test/lab/daemon/",
  "test/lab/monitoring/",
  "test/lab/cloudflare/hosts.test.ts",
  "test/payload/agent.test.ts",
];

const common = {
  testEnvironment: "<rootDir>/test/environment.js",
  transform,
  // ky is published only as an ES module.
  transformIgnorePatterns: ["/node_modules/(?!ky/)"],
  modulePathIgnorePatterns: ["<rootDir>/.cache"],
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
      testMatch: ["<rootDir>/test/**/*.test.ts"],
      testPathIgnorePatterns: [
        "/node_modules/",
        ...[...slow, ...alone].map((path) => `<rootDir>/${path}`),
      ],
    },
    {
      ...common,
      displayName: "e2e",
      testMatch: slow.map((path) => `<rootDir>/${path}${path.endsWith("/") ? "**/*.test.ts" : ""}`),
      testPathIgnorePatterns: ["/node_modules/", ...alone.map((path) => `<rootDir>/${path}`)],
    },
    {
      ...common,
      displayName: "alone",
      testMatch: alone.map((path) => `<rootDir>/${path}`),
    },
  ],
};

const { existsSync } = require("node:fs");
const { join } = require("node:path");

/** A test file belongs to the first tier whose pattern matches its path. CONTRIBUTING.md describes the tiers. */
const TIERS = require("./test/tiers.json");

/** jest cannot require the packages that are published as ES modules, so it compiles them. */
const ES_MODULES = Object.keys(require("./package-lock.json").packages)
  .filter((folder) => existsSync(join(__dirname, folder, "package.json")))
  .filter((folder) => require(`./${folder}/package.json`).type === "module")
  .map((folder) => RegExp.escape(`${__dirname}/${folder}/`));

/** test/package/ownSdk.e2e.test.ts names a project here, whose `@pulumi` packages then replace this checkout's. */
const sdkProject = process.env.FLEET_TEST_SDK_PROJECT;

const projects = Object.entries(TIERS).map(([displayName, testRegex], index) => ({
  displayName,
  testRegex,
  testPathIgnorePatterns: ["/node_modules/", ...Object.values(TIERS).slice(0, index)],
  testEnvironment: "<rootDir>/test/environment.js",
  setupFiles: ["<rootDir>/test/lateModules.js"],
  moduleNameMapper: sdkProject ? { "^@pulumi/.*": `${sdkProject}/node_modules/$0` } : {},
  // swc only removes the types, which is fast; `npm run types` checks them.
  transform: {
    [`\\.ts$|^(${ES_MODULES.join("|")})(?!node_modules/).+\\.js$`]: [
      "@swc/jest",
      { jsc: { parser: { syntax: "typescript" }, target: "esnext" } },
    ],
  },
  transformIgnorePatterns: [],
  modulePathIgnorePatterns: ["<rootDir>/.cache", "<rootDir>/test/compat/fixtures"],
}));

module.exports = {
  // This limit, in milliseconds, is only for tests that hang. A lab's test can take minutes on a busy machine.
  testTimeout: 900_000,
  globalSetup: "<rootDir>/test/vault.js",
  testSequencer: "<rootDir>/test/timings.js",
  // The soak takes hours, so it runs only if the command line names it or one of its files.
  projects: projects.slice(process.argv.slice(2).some((word) => word.includes("soak")) ? 0 : 1),
};

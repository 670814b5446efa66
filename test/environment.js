/**
 * Environment of the tests and the programs that they start, independent of the user's. Outputs are compared literally,
 * so colours are disabled (jest enables them for its workers on a terminal or a CI runner), and no locale is set, since
 * a shell might warn that it is not installed.
 */
require("./compileOnce.js");
const { runInContext } = require("node:vm");
const { recordCpuTime } = require("./cpuTime.js");
const { markProcesses } = require("./schedule/processes.js");
const { TestEnvironment } = require("jest-environment-node");

/**
 * Node parses its extra certificates at every start. If they are the system's whole bundle, that takes longer than the
 * rest of the start, and tests start Node thousands of times. Only npm needs them, for its registry.
 */
function leaveCertificatesToNpm(env) {
  if (!env.SSL_CERT_FILE || env.NODE_EXTRA_CA_CERTS !== env.SSL_CERT_FILE) return;
  env.npm_config_cafile ??= env.SSL_CERT_FILE;
  delete env.NODE_EXTRA_CA_CERTS;
}

/** The language's own globals that no test replaces. Fake timers replace `Date` and `Intl`. */
const BUILT_INS = `Array, ArrayBuffer, BigInt, Boolean, DataView, Error, JSON, Map, Math, Number, Object, Promise,
  Reflect, RegExp, Set, SharedArrayBuffer, String, Symbol, Uint8Array, WeakMap, isNaN, parseInt`;

/** In a test's context, each use of a global calls into Node's C++ code. Constants of the same names avoid that. */
function bindBuiltIns(context) {
  runInContext(`const { ${BUILT_INS} } = globalThis;`, context);
}

/** macOS 14 has no C.UTF-8. */
const LOCALE = process.platform === "darwin" ? "en_US.UTF-8" : "C.UTF-8";

module.exports = class PlainEnvironment extends TestEnvironment {
  constructor(...given) {
    for (const name of ["FORCE_COLOR", "LANG", "LANGUAGE", "FLEET_TEST_STOP"])
      delete process.env[name];
    leaveCertificatesToNpm(process.env);
    // If there is no Pulumi CLI, tests build it, and access only package registries.
    const plain = { NO_COLOR: "1", LC_ALL: LOCALE, FLEET_PULUMI_DOWNLOAD: "off" };
    // Pulumi's CLI collects garbage less often, which saves a tenth of a small run's processor time.
    Object.assign(process.env, plain, { GOGC: "400" });
    process.env.SOAK = given[1].testPath.endsWith(".soak.test.ts") ? "1" : "";
    // The test gets a copy of the variables, but programs that it starts without one inherit the original.
    const { workerId } = given[0].globalConfig;
    if (workerId) process.env.JEST_WORKER_ID = String(workerId);
    markProcesses(given[1].testPath);
    const endRecord = recordCpuTime(given[1].testPath, process.env);
    super(...given);
    // jest gives a proxy, which only Windows needs, and the YAML parser reads a variable for each token.
    this.global.process.env = { ...this.global.process.env };
    bindBuiltIns(this.context);
    this.endRecord = endRecord;
  }

  async teardown() {
    this.endRecord();
    await super.teardown();
  }
};

import { execFileSync } from "node:child_process";
import { join } from "node:path";

const ROOT = join(__dirname, "../../..");
/** Asks gRPC where it would connect for the engine, a listed name and another one. */
const ASK = `const { mapProxyName } = require("@grpc/grpc-js/build/src/http_proxy");
const paths = ["127.0.0.1:1", "listed.test:1", "other.test:1"];
console.log(paths.map((path) => mapProxyName({ scheme: "dns", path }, {}).target.path).join(" "));
process.exit();`;

it.each([
  ["bin/preload.js", "https_proxy", "no_proxy"],
  ["bin/runtime/transpile.js", "http_proxy", "no_grpc_proxy"],
])("%s keeps the engine from %s, and keeps the names of %s", (file, proxy, exceptions) => {
  const env = { [proxy]: "http://proxy.test:3128", [exceptions]: "listed.test" };
  const options = { cwd: ROOT, env, encoding: "utf8" } as const;
  expect(execFileSync(process.execPath, ["-r", `./${file}`, "-e", ASK], options)).toBe(
    "127.0.0.1:1 listed.test:1 proxy.test:3128\n",
  );
});

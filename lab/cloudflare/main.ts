import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startStandIn } from "./standIn";

const [address = "", folder = "", registrar = ""] = process.argv.slice(2);
const apiToken = readFileSync(join(folder, "api-token"), "utf8").trim();

startStandIn({ address, folder, apiToken, registrar }).then(
  () => writeFileSync(join(folder, "ready"), ""),
  (error: unknown) => {
    process.stderr.write(`${String(error)}\n`);
    process.exit(1);
  },
);

/**
 * Measures `fleet status --html` from the command's start to the finished page. An SSH server on the loopback simulates
 * all hosts, and answers like this machine. On a busy machine, only the processor time can be compared.
 *
 * node test/bench/status.js [HOSTS] default: 500
 */

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { makeTargets, startServers } from "./probeCost";

/** Prints the processor time of a command. */
const MEASURED = ["-c", `TIMEFORMAT='processor %U %S'; time "$@" > /dev/null`, "bash"];

async function main(): Promise<void> {
  const [program = "", count = "500"] = process.argv.slice(2);
  const servers = await startServers(program);
  const folder = mkdtempSync(join(tmpdir(), "bench-status-"));
  try {
    const hosts = makeTargets(Number(count), servers).map(({ name, connection }) => [
      name,
      {
        ssh_host: connection.host.replace(/^127/, "10"),
        ssh_port: connection.port,
        ssh_key: connection.keyPath,
        ssh_host_key: connection.hostKey,
        status: "ready",
        p2p_enabled: true,
        ringrift_path: "/srv/ringrift/ai-service",
      },
    ]);
    const inventory = { p2p_voters: ["h1"], hosts: Object.fromEntries(hosts) as object };
    writeFileSync(join(folder, "hosts.yaml"), stringify(inventory));
    const page = join(folder, "page.html");
    const argv = [join(projectRoot(), "bin", "fleet.js"), "status", "--html", page, "hosts.yaml"];
    const started = performance.now();
    const env = { ...process.env, XDG_CACHE_HOME: folder };
    const command = [...MEASURED, process.execPath, ...argv];
    const { stderr } = spawnSync("bash", command, { cwd: folder, encoding: "utf8", env });
    const seconds = (performance.now() - started) / 1000;
    const [title = stderr] = /(?<=<title>)[^<]*/.exec(readFileSync(page, "utf8")) ?? [];
    const [, user, system] = /processor ([\d.]+) ([\d.]+)\n/.exec(stderr) ?? [];
    process.stdout.write(
      `${title}: status and page in ${seconds.toFixed(1)} s, ${availableParallelism()} cores, ` +
        `${(Number(user) + Number(system)).toFixed(1)} s of processor time\n`,
    );
  } finally {
    await servers.stop();
    rmSync(folder, { recursive: true });
  }
}

void main();

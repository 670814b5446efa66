/** Helpers for firewall tests on a lab: agent requests with only the firewall, listeners, and scans from many addresses. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { factsRequest } from "../../components/host/compare";
import { renderActivate, renderPrepare } from "../../components/host/render";
import {
  type FactsRequest,
  type FirewallSpec,
  type PreparePresent,
  type ActivateSpec,
} from "../../components/host/spec";
import { type Lab } from "../../lab/fleet/lab";
import { planOf } from "../components/host/plans";

const INDEX = { kind: "index", url: "http://10.77.0.1:8080/simple/" } as const;
const text = (name: string): string => readFileSync(join(__dirname, name), "utf8");

/** The desired state of a host, reduced to what the firewall needs. */
export function wishFor(
  name: string,
  supervisor: "systemd" | "own",
  firewall: FirewallSpec | null,
): {
  readonly prepare: PreparePresent;
  readonly activate: ActivateSpec;
  readonly request: FactsRequest;
} {
  // A container's daemon listens on the loopback.
  const listen = supervisor === "own" ? "127.0.0.1" : "0.0.0.0";
  const connection = { ...planOf().connection, user: "root" };
  const place = { name, supervisor, connection, aiServicePath: "/root", provider: "vast" } as const;
  const plan = planOf({ ...place, listen, voterHosts: {} });
  const options = { inventory: null, clusterToken: null, index: INDEX };
  const rendered = renderPrepare(plan, { ...options, firewall });
  // A container's supervisord applies the rules at its start.
  const required: Record<string, string> =
    supervisor === "own" ? { "supervisor.supervisord": "supervisor" } : {};
  const prepare = { ...rendered, python: { ...rendered.python, required } };
  const activate = renderActivate(plan, options);
  return { prepare, activate, request: factsRequest(prepare, activate, null) };
}

/** Output of a shell command on a host. @throws Error when it fails */
export async function inside(lab: Lab, host: string, script: string): Promise<string> {
  const done = await lab.inside(host, ["sh", "-ec", script], { timeout: 600_000 });
  if (done.code !== 0)
    throw new Error(`${host}: ${script}: ${done.code} ${done.stdout} ${done.stderr}`);
  return done.stdout;
}

/** Listens on ports of a host (`8770/tcp`), over IPv4 and IPv6, until the host restarts. */
export async function listen(lab: Lab, host: string, ports: readonly string[]): Promise<void> {
  await lab.ssh(host, "cat > /root/listen.py", { input: text("listen.py") });
  const words = ports.join(" ");
  // The listeners open in this order.
  const last = parseInt(ports.filter((port) => port.endsWith("/tcp")).at(-1) ?? "");
  await inside(
    lab,
    host,
    `setsid -f python3 /root/listen.py ${words} >/dev/null 2>&1 </dev/null
for try in $(seq 900); do
  python3 -c "import socket; socket.create_connection(('127.0.0.1', ${last}))" 2>/dev/null && exit 0
  sleep 0.2
done
exit 1`,
  );
}

/**
 * Ports that are open to a source address.
 * @param from the host that connects; null: the lab's own network, which has all other addresses
 */
export async function openPorts(
  lab: Lab,
  from: string | null,
  target: string,
  source: string,
  ports: readonly string[],
): Promise<string[]> {
  const argv = ["python3", "-c", text("scan.py")];
  const input = `${target} ${source} ${ports.join(",")}\n`;
  const done =
    from === null ? await lab.exec(argv, { input }) : await lab.inside(from, argv, { input });
  return done.stdout.split("\n").flatMap((line) => {
    const [, port = "", state] = line.split(" ");
    return state === "open" ? [port] : [];
  });
}

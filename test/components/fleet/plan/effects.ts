/** Finds the restarts, removals and revocations of a simulated run, and looks for them in a plan. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { type NodeList } from "../../../../components/fleet/state/nodes/list";
import { NODES } from "../../../../components/host/forwarderNames";
import { type ActivatePresent } from "../../../../components/host/spec";
import { type SimulatedStack } from "../../../simulation/stack";

/** Holds a section's title, a host, and a part of what the plan has to say about the host there. */
export type Effect = readonly [section: string, host: string, text: string];

/** Returns what the hosts have, from which the effects of a run are found without the product's help. */
export function snapshot({ hosts }: SimulatedStack, names: readonly string[]) {
  return names.map((name) => {
    const host = hosts.host(name);
    const services = [...(host.prepared?.services ?? []), ...(host.active?.release.services ?? [])];
    const { nodes = {} } = JSON.parse(host.text(NODES) ?? "{}") as Partial<NodeList>;
    return { name, active: host.active, isTraining: host.fault === "training", services, nodes };
  });
}

/** Asks the real agent, for each pair of releases, whether a switch from the first to the second restarts the daemon. */
function agentRestarts(pairs: (ActivatePresent | undefined)[][]): boolean[] {
  const program = `import private, json, sys
from agent.release.release import start_of
pairs = json.load(sys.stdin)
print(json.dumps([bool(a and b) and start_of(a["release"]) != start_of(b["release"]) for a, b in pairs]))`;
  const cwd = join(__dirname, "../../../payload/agent");
  const input = JSON.stringify(pairs);
  return JSON.parse(
    execFileSync("python3", ["-Bc", program], { cwd, input, encoding: "utf8" }),
  ) as boolean[];
}

export function effectsSince(before: ReturnType<typeof snapshot>, stack: SimulatedStack): Effect[] {
  const effects: Effect[] = stack.hosts.started.map((name) => {
    const hasRun = before.some((host) => host.name === name && host.active);
    return [hasRun ? "Restarts" : "First installations", name, ""];
  });
  const lose = (host: string, text: string) => effects.push(["Cannot be undone", host, text]);
  const after = snapshot(
    stack,
    before.map(({ name }) => name),
  );
  const replaced = agentRestarts(before.map(({ active }, index) => [active, after[index]?.active]));
  for (const [index, { name, active, isTraining, services }] of before.entries()) {
    const now = after[index]!;
    if (replaced[index]) effects.push(["Restarts", name, ""]);
    if (active && isTraining && !now.isTraining) lose(name, "these jobs end: training");
    if (active && !now.active) lose(name, "leaves the fleet");
    for (const service of now.active ? services : []) {
      const kept = now.services.find((one) => one.name === service.name);
      const shown = service.name.replace("team-", "");
      if (!kept) lose(name, `${shown}: removed`);
      // The agent restarts a service whose stored description or unit it has had to write.
      else if (JSON.stringify(kept) !== JSON.stringify(service))
        effects.push(["Restarts", name, `service ${shown}`]);
    }
  }
  // Without forwarders nobody checks certificates, and the same ones are valid when the forwarders return.
  const areChecked = Object.values(after[0]!.nodes).some(({ fingerprint }) => fingerprint);
  for (const [name, { fingerprint }] of Object.entries(before[0]!.nodes))
    if (areChecked && fingerprint && after[0]!.nodes[name]?.fingerprint !== fingerprint)
      lose(name, "certificate is revoked");
  return effects;
}

/** Returns whether a block of the plan is about the host. */
export function isAbout(block: string, host: string): boolean {
  const hosts = block.slice(0, block.indexOf(":"));
  const isListed = hosts.replace("all hosts except ", "").split(/,\s+/).includes(host);
  return hosts.startsWith("all ") ? !isListed : isListed;
}

export function shows(screen: string, [section, host, text]: Effect): boolean {
  const [, body = ""] = new RegExp(`^${section}:\\n((?: .*\\n)+)`, "m").exec(screen) ?? [];
  return body.split(/^ {2}(?! )/m).some((entry) => {
    // An empty text stands for the daemon's start, which a service's restart must not satisfy.
    const says = text === "" ? /(start( the daemon)?|install)$/m.test(entry) : entry.includes(text);
    return isAbout(entry, host) && says;
  });
}

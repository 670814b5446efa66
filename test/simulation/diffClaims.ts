/** Puts what `fleet diff` says and what a run has done into the same terms, so that tests can compare them. */

import { parse } from "jsonc-parser";
import { type Sources } from "../../components/features/declared/types";
import { type PlanEntry } from "../../components/fleet/common/planTypes";
import { SECRETS } from "../../components/fleet/settings/secrets";
import { type SimulatedRun, type SimulatedStack } from "./stack";

export function sourcesOf(stack: SimulatedStack): Sources {
  const ours = stack
    .settingTexts()
    .flatMap(([key, text]) => (key.startsWith("p2p:") ? [[key.slice(4), text] as const] : []));
  const inventory = stack.inventoryText();
  return { stack: "test", settings: new Map(ours), encrypted: [...SECRETS], read: () => inventory };
}

/**
 * Returns what the hosts have, and what the run has asked of the APIs. Each key names one thing.
 * @param livePolicy is the tailnet's policy after the run, if the test has an API that stores it
 */
export function observe(
  stack: SimulatedStack,
  { registered, outputs }: Pick<SimulatedRun, "registered" | "outputs">,
  livePolicy?: string,
): Map<string, unknown> {
  const found = new Map<string, unknown>([
    ["peers", [...outputs.peers].sort()],
    ["voters", outputs.voters],
  ]);
  for (const name of Object.keys(stack.entries)) {
    const { prepared, active, secrets, device } = stack.hosts.host(name);
    if (!prepared || !active) continue;
    const { files, launch, service, services = [] } = active.release;
    found
      .set(`${name} is a node`, true)
      .set(`${name} unit`, service)
      .set(`${name} firewall`, prepared.firewall);
    found
      .set(`${name} secrets`, secrets.map(({ content }) => content).sort())
      .set(`${name} key`, device?.spec.tags);
    for (const { path, digest } of [...prepared.files, ...files])
      found.set(`${name} file ${/[^/]*\/[^/]*$/.exec(path)?.[0]}`, digest);
    for (const [key, value] of Object.entries(launch.environment))
      found.set(`${name} ${key}`, value);
    for (const one of [...prepared.services, ...services])
      found.set(`${name} service ${one.name.replace("team-", "")}`, [one.digest, one.service]);
    for (const tool of prepared.tools) found.set(`${name} program ${tool.name}`, tool.version);
  }
  for (const { type, inputs } of registered) {
    if (type.endsWith(":DnsRecord")) found.set(`DNS ${String(inputs["name"])}`, true);
    if (!type.endsWith(":Acl")) continue;
    const { grants } = parse(livePolicy ?? String(inputs["acl"])) as {
      grants: { dst: string[] }[];
    };
    found.set(
      "policy",
      grants.filter(({ dst }) => dst[0]?.startsWith("tag:")),
    );
  }
  return found;
}

/** Reads the plan as a person would, into the keys of `observe`. */
function claimsOf(
  { hosts, name = "", text, lines = [] }: PlanEntry,
  joinedByTeam: readonly string[],
): string[] {
  const each = (...what: string[]) => hosts.flatMap((host) => what.map((one) => `${host} ${one}`));
  const items = (kind: string) =>
    each(...text.split(", ").map((item) => `${kind} ${item.replace(/.* /, "")}`));
  const rules: [RegExp, () => string[]][] = [
    [/^: (joins as|leaves the fleet)/, () => each("is a node")],
    [/^: restart the daemon/, () => each("restarts")],
    [/^: restart the service|^(new|removed) services/, () => items("service")],
    [/^files/, () => items("file")],
    [/secret files/, () => each("secrets")],
    [
      /an auth key for .*; if you have joined it yourself, .* instead/,
      () => hosts.filter((host) => !joinedByTeam.includes(host)).map((host) => `${host} key`),
    ],
    [/an auth key for/, () => each("key")],
    [/^firewall/, () => each("firewall")],
    [/^commit:/, () => each("RINGRIFT_BUILD_VERSION")],
    [/^commands that rent or destroy machines:/, () => each("PATH")],
    [/^([A-Z_\d]+|unit|program \w+):/, () => each(name)],
    [/^peer list/, () => ["peers"]],
    [/^voters:/, () => ["voters"]],
    [/^policy rule/, () => ["policy"]],
    [/tunnel.*: (created|deleted)/, () => [`DNS ${/DNS name ([^;]+)/.exec(lines.join())?.[1]}`]],
  ];
  return rules.find(([pattern]) => pattern.test(`${name}: ${text}`))?.[1]() ?? [];
}

/**
 * Returns the plan's claims and the run's changes, which should be equal.
 * @param started names the hosts whose daemons the run has started
 * @param joinedByTeam names the hosts that the team has joined to the tailnet, which the plan's reader knows
 */
export function saidAndDone(
  entries: readonly PlanEntry[],
  before: ReadonlyMap<string, unknown>,
  after: ReadonlyMap<string, unknown>,
  started: readonly string[],
  joinedByTeam: readonly string[] = [],
): { said: string[]; done: string[] } {
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    // The agent leaves a file in place that is no longer wanted.
    (key) =>
      JSON.stringify(before.get(key)) !== JSON.stringify(after.get(key)) &&
      (after.has(key) || !key.includes(" file ")),
  );
  const done = [...changed, ...started.map((name) => `${name} restarts`)];
  // A host that joins or leaves gets or loses everything, which the plan says in one sentence.
  const essence = (keys: string[]) =>
    [...new Set(keys)]
      .filter(
        (key) => key.endsWith("is a node") || !changed.includes(`${key.split(" ")[0]} is a node`),
      )
      .sort();
  const said = entries.flatMap((entry) => claimsOf(entry, joinedByTeam));
  return { said: essence(said), done: essence(done) };
}

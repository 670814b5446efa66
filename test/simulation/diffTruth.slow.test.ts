/** Random edits of inventory and settings: `fleet diff` has to say what `up` then does to the hosts and the APIs, and no more. */

import fc from "fast-check";
import { parse } from "jsonc-parser";
import { startApis } from "../../cli/lab/tour/apis";
import { comparePlans } from "../../components/declared/compare";
import { type Sources } from "../../components/declared/types";
import { type PlanEntry } from "../../components/fleet/plan/types";
import { declare } from "../../components/program/declare";
import { type SimulatedRun, SimulatedStack, sourceAt, withoutWaiting } from "./stack";
import { SECRETS } from "../../components/fleet/settings/secrets";

withoutWaiting();
jest.setTimeout(600_000);

const SEED = Number(process.env["SEED"] ?? 1);
const CASES = Number(process.env["CASES"] ?? 12);

type Edit = (stack: SimulatedStack) => unknown;
const set =
  (name: string, value: unknown): Edit =>
  (stack) =>
    (stack.settings[name] = value);
const within =
  (name: string, keys: object): Edit =>
  ({ settings }) =>
    (settings[name] = { ...(settings[name] as object), ...keys });

const EDITS: Record<string, Edit> = {
  "a server": (stack) => stack.edit("w7", { provider: "vultr" }),
  "a rental": (stack) => stack.edit("w8", { provider: "lambda", nat_blocked: true }),
  "a retired host": (stack) => stack.edit("w1", { status: "retired" }),
  "a dropped host": (stack) => delete stack.entries["w2"],
  "a provider": (stack) => stack.edit("w3", { provider: "aws" }),
  "a public address": (stack) => stack.edit("h3", { p2p_public_host: "203.0.113.3" }),
  "a host's variable": (stack) => stack.edit("w3", { p2p_env: { OWN: "1" } }),
  "a host's key": (stack) => stack.edit("w3", { p2p_key_generation: 2 }),
  "a relay": (stack) => stack.edit("w4", { relay_capable: true }),
  "a voter": (stack) => (stack.voters = ["h1", "h2", "h3", "w4"]),
  "the leader": (stack) => (stack.leader = "h2"),
  "a commit": set("source", sourceAt(2)),
  "a variable": set("env", { LEVEL: "debug" }),
  "a secret": set("secretEnv", { w3: { API_KEY: "secret" } }),
  "a token": set("clusterToken", "t".repeat(32)),
  "a limit": set("limits", { memory: "8G" }),
  "a service": set("services", {
    web: { command: ["python", "web.py"], hosts: "leader", ports: [9000] },
  }),
  "the firewall": set("firewall", { allow: ["203.0.113.0/24"] }),
  "an open relay": set("relay", "open"),
  "no watchdog": set("watchdog", "off"),
  "SSH for people": within("p2p:tailnet", { policy: { ssh: { from: ["autogroup:admin"] } } }),
  "a version": within("p2p:tailnet", { version: "1.104.0" }),
  "a protocol": within("p2p:cloudflare", { protocol: "http2" }),
  "no entry": within("p2p:cloudflare", { entry: false }),
};

function sourcesOf(stack: SimulatedStack): Sources {
  const ours = stack
    .settingTexts()
    .flatMap(([key, text]) => (key.startsWith("p2p:") ? [[key.slice(4), text] as const] : []));
  const inventory = stack.inventoryText();
  return { stack: "test", settings: new Map(ours), encrypted: [...SECRETS], read: () => inventory };
}

/** Returns what the hosts have, and what the run has asked of the APIs. Each key names one thing. */
function observe(
  stack: SimulatedStack,
  { registered, outputs }: SimulatedRun,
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
    const { grants } = parse(String(inputs["acl"])) as { grants: { dst: string[] }[] };
    found.set(
      "policy",
      grants.filter(({ dst }) => dst[0]?.startsWith("tag:")),
    );
  }
  return found;
}

/** Reads the plan as a person would, into the keys of `observe`. */
function claimsOf({ hosts, name = "", text, lines = [] }: PlanEntry): string[] {
  const each = (...what: string[]) => hosts.flatMap((host) => what.map((one) => `${host} ${one}`));
  const items = (kind: string) =>
    each(...text.split(", ").map((item) => `${kind} ${item.replace(/.* /, "")}`));
  const rules: [RegExp, () => string[]][] = [
    [/^: (joins as|leaves the fleet)/, () => each("is a node")],
    [/^: restart the daemon/, () => each("restarts")],
    [/^: restart the service|^(new|removed) services/, () => items("service")],
    [/^files/, () => items("file")],
    [/secret files/, () => each("secrets")],
    [/an auth key for/, () => each("key")],
    [/^firewall/, () => each("firewall")],
    [/^commit:/, () => each("RINGRIFT_BUILD_VERSION")],
    [/^([A-Z_\d]+|unit|program \w+):/, () => each(name)],
    [/^output peers/, () => ["peers"]],
    [/^voters:/, () => ["voters"]],
    [/^policy rule/, () => ["policy"]],
    [/tunnel.*: (created|deleted)/, () => [`DNS ${/DNS name ([^;]+)/.exec(lines.join())?.[1]}`]],
  ];
  return rules.find(([pattern]) => pattern.test(`${name}: ${text}`))?.[1]() ?? [];
}

// Every edit occurs once in each 12 cases, beside another one that the seed chooses.
const names = Object.keys(EDITS);
const order = fc
  .sample(fc.shuffledSubarray(names, { minLength: names.length }), { seed: SEED, numRuns: CASES })
  .flat();
const cases = Array.from({ length: CASES }, (_, index) => order.slice(2 * index, 2 * index + 2));

it.each(cases)("tells the truth about %s and %s", async (...edits) => {
  const stack = new SimulatedStack(["h1", "h2", "h3", "w1", "w2", "w3", "w4"]);
  stack.hosts.redeem = () => Promise.resolve(undefined);
  stack.settings = {
    ...(await startApis()),
    identitySecret: "i".repeat(40),
    cloudflareSecret: "c".repeat(40),
    source: sourceAt(1),
    ringrift: true,
    onboarding: "automatic",
  };
  // A name behind Access is only registered once the API has the application, which Pulumi's mocks do not create.
  within("p2p:cloudflare", { access: false })(stack);
  const before = observe(stack, await stack.up());
  const declared = await declare(sourcesOf(stack));
  for (const edit of edits) EDITS[edit]?.(stack);
  const plan = comparePlans(declared, await declare(sourcesOf(stack), declared));

  const run = await stack.up();
  expect(run.recap.groups.filter(({ kind }) => /held|failed/.test(kind))).toEqual([]);
  const after = observe(stack, run);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    // The agent leaves a file in place that is no longer wanted.
    (key) =>
      JSON.stringify(before.get(key)) !== JSON.stringify(after.get(key)) &&
      (after.has(key) || !key.includes(" file ")),
  );
  const done = [...changed, ...stack.hosts.started.map((name) => `${name} restarts`)];
  // A host that joins or leaves gets or loses everything, which the plan says in one sentence.
  const essence = (keys: string[]) =>
    [...new Set(keys)]
      .filter(
        (key) => key.endsWith("is a node") || !changed.includes(`${key.split(" ")[0]} is a node`),
      )
      .sort();
  expect(essence(plan.entries.flatMap(claimsOf))).toEqual(essence(done));
});

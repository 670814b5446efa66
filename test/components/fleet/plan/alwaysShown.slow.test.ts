/** Random edits with drift beside them: without `--details`, a plan names each of them, and whatever `up` then restarts or takes away. */

import { startApis } from "../../../../cli/lab/tour/apis";
import { type Facts } from "../../../../components/host/facts";
import { seededOrder } from "../../../seededOrder";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";
import { effectsSince, isAbout, shows, snapshot } from "./effects";
import { recapOf, screensOf } from "./screens";

withoutWaiting();
jest.setTimeout(600_000);

const SEED = Number(process.env["SEED"] ?? 1);
const CASES = Number(process.env["CASES"] ?? 14);
const HOSTS = ["h1", "h2", "h3", "w1", "w2", "w3", "w4"];

/** Has a change, and what a screen has to say of it: a host, if it is about one, and a part of the line. */
type Change<Made> = readonly [make: Made, ...said: (readonly [host: string, text: string])[]];
type Edit = (stack: SimulatedStack) => unknown;

const set =
  (name: string, value: unknown): Edit =>
  (stack) =>
    (stack.settings[name] = value);
const entry =
  (name: string, keys: Record<string, unknown>): Edit =>
  (stack) =>
    stack.edit(name, keys);
const SYNC = { command: "sync", hosts: "h2" };

/** These make a plan fold something, so every case has one of them. */
const OF_MEMBERS: Record<string, Change<Edit>> = {
  "a replaced voter": [
    (stack) => (stack.voters = ["h1", "h2", "w4"]),
    ["", "w4 replaces h3 as a voter"],
    ["h3", "tailnet tags: tag:p2p-voters,"],
  ],
  "another leader": [(stack) => (stack.leader = "h2"), ["", "h2 replaces h1 as the leader"]],
  "a new host": [entry("w7", {}), ["w7", "joins as a worker"], ["w7", "firewall closes ports"]],
  "a retired host": [entry("w1", { status: "retired" }), ["w1", "leaves the fleet"]],
  "a dropped host": [(stack) => delete stack.entries["w1"], ["w1", "leaves the fleet"]],
};

const EDITS: Record<string, Change<Edit>> = {
  "a GPU": [entry("w2", { gpu_vram_gb: 48 }), ["w2", "gpu_vram_gb: (not set) → 48"]],
  "an address": [entry("w3", { p2p_public_host: "203.0.113.3" }), ["w3", "→ 203.0.113.3"]],
  "a port": [entry("w2", { p2p_port: 8900 }), ["w2", "p2p_port: (not set) → 8900"]],
  "a relay": [entry("w3", { relay_capable: true }), ["w3", "relay_capable: (not set) → true"]],
  "a paused host": [entry("w5", { status: "offline" }), ["w5", "its entry is added"]],
  "each host's variable": [
    (stack) =>
      HOSTS.slice(1).map(
        (name) => stack.entries[name] && stack.edit(name, { p2p_env: { OWN: name } }),
      ),
    ["w4", "OWN: (not set) → w4"],
    ["h3", "OWN: (not set) → h3"],
  ],
  "a variable that we also set": [set("env", { VAST_API_KEY: "off" }), ["w2", "VAST_API_KEY"]],
  "a commit": [
    set("source", { ...sourceAt(1), commit: "b".repeat(40) }),
    ["w2", "aaaaaaa → bbbbbbb"],
  ],
  "a secret": [set("secretEnv", { w3: { API_KEY: "one" } }), ["w3", "secret-env-*"]],
  "a limit": [set("limits", { memory: "8G" }), ["", "p2p:limits.memory: (not set) → 8G"]],
  "a service's command": [
    set("services", { sync: { ...SYNC, command: "sync2" } }),
    ["", "sync → sync2"],
  ],
  "a wider firewall": [set("firewall", { allow: ["203.0.113.0/24"] }), ["", "203.0.113.0/24"]],
  "an open relay": [set("relay", "open"), ["", "p2p:relay: (not set) → open"]],
  "the forwarders": [
    set("paths", { probeSeconds: 7 }),
    ["", "p2p:paths.probeSeconds: (not set) → 7"],
  ],
};

type Drift = (facts: Facts) => Partial<Facts>;
const file =
  (ending: string, changes: object | undefined): Drift =>
  ({ files }) => ({
    files: Object.fromEntries(
      Object.entries(files).flatMap(([path, found]) =>
        path.endsWith(ending)
          ? changes
            ? [[path, { ...found, ...changes }]]
            : []
          : [[path, found]],
      ),
    ),
  });
const BY_HAND = { digest: "f".repeat(64), edits: "-by hand" };

/** Each is on h2, in something that a change of the members rewrites too. */
const DRIFT: Record<string, Change<Drift>> = {
  "an edited node list": [file("paths/nodes.json", BY_HAND), ["h2", "-by hand"]],
  "an edited inventory": [file("distributed_hosts.yaml", BY_HAND), ["h2", "-by hand"]],
  "an edited node.conf": [file("node.conf", { ...BY_HAND, text: "MINE=1\n" }), ["h2", "-MINE=1"]],
  "a deleted file": [file("paths/nodes.json", undefined), ["h2", "nodes.json: absent → present"]],
  "a file's mode": [file("paths/nodes.json", { mode: "0666" }), ["h2", "mode: 0666"]],
  "an edited firewall": [
    ({ firewall }) => ({
      firewall: firewall && { ...firewall, state: "edited", edits: "-accept" },
    }),
    ["h2", "-accept"],
  ],
  "a missing service": [
    ({ services }) => ({
      services: Object.fromEntries(Object.entries(services).filter(([name]) => name !== "entry")),
    }),
    ["h2", "service entry: absent → running"],
  ],
};

const [members, edits, drift] = [OF_MEMBERS, EDITS, DRIFT].map((table) =>
  seededOrder(Object.keys(table), SEED, CASES),
);
const cases = Array.from({ length: CASES }, (_, at) => [members![at]!, edits![at]!, drift![at]!]);

/** Returns whether one block of the plan has the text, below or behind the host's name. */
function says(screen: string, [host, text]: readonly [string, string]): boolean {
  const [plan = ""] = screen.split("Expected after up:");
  const blocks = plan.split(/^ {2}(?! )/m);
  return blocks.some((block) => block.includes(text) && (host === "" || isAbout(block, host)));
}

it.each(cases)("names %s, %s and %s", async (member, edit, damage) => {
  const stack = new SimulatedStack(HOSTS);
  stack.hosts.redeem = () => Promise.resolve(undefined);
  const apis = await startApis();
  stack.settings = {
    ...apis,
    "p2p:cloudflare": { ...(apis["p2p:cloudflare"] as object), access: false },
    identitySecret: "i".repeat(40),
    cloudflareSecret: "c".repeat(40),
    source: sourceAt(1),
    services: { sync: SYNC },
    rollout: { endJobs: true },
  };
  await stack.up();
  stack.hosts.faults.set("w4", "training");
  const [makeDrift, ...ofDrift] = DRIFT[damage]!;
  const chosen = [OF_MEMBERS[member]!, EDITS[edit]!];
  for (const [make] of chosen) make(stack);
  stack.hosts.moreFacts = (name, facts) => (name === "h2" ? makeDrift(facts) : {});

  const before = snapshot(stack, HOSTS);
  const screens = screensOf(await recapOf(stack, "preview"));
  const { recap } = await stack.up();
  expect(recap.groups.filter(({ kind }) => /held|failed/.test(kind))).toEqual([]);
  // The connector of the voters' shared name comes and goes with a host's vote.
  const effects = effectsSince(before, stack).filter(([, , text]) => text !== "entry: removed");
  const said = [...chosen.flatMap(([, ...lines]) => lines), ...ofDrift];
  for (const screen of Object.values(screens)) {
    const missing = [
      ...said.filter((line) => !says(screen, line)),
      ...effects.filter((effect) => !shows(screen, effect)),
    ];
    expect(missing.length > 0 && { missing, screen }).toBe(false);
  }
});

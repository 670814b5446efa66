/** Random edits of inventory and settings: `fleet diff` has to say what `up` then does to the hosts and the APIs, and no more. */

import { startApis } from "../../cli/lab/tour/apis";
import { comparePlans } from "../../components/features/declared/compare";
import { declare } from "../../components/program/declare";
import { seededOrder } from "../seededOrder";
import { observe, saidAndDone, sourcesOf } from "./diffClaims";
import { type SimulatedRun, SimulatedStack, sourceAt, withoutWaiting } from "./stack";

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

// Every edit occurs once in each 12 cases, beside another one that the seed chooses.
const names = Object.keys(EDITS);
const order = seededOrder(names, SEED, CASES);
const cases = Array.from({ length: CASES }, (_, index) => order.slice(2 * index, 2 * index + 2));

async function withApis(stack: SimulatedStack): Promise<SimulatedStack> {
  stack.hosts.redeem = () => Promise.resolve(undefined);
  stack.settings = {
    ...(await startApis()),
    cloudflareSecret: "c".repeat(40),
    source: sourceAt(1),
    ringrift: true,
    onboarding: "automatic",
  };
  // A name behind Access is only registered once the API has the application, which Pulumi's mocks do not create.
  within("p2p:cloudflare", { access: false })(stack);
  return stack;
}

/** Makes the edit after the run `last`, compares the diff with the next run, and returns that run. */
async function expectTruth(
  stack: SimulatedStack,
  last: SimulatedRun,
  edit: () => unknown,
): Promise<SimulatedRun> {
  const before = observe(stack, last);
  const declared = await declare(sourcesOf(stack));
  edit();
  const plan = comparePlans(declared, await declare(sourcesOf(stack), declared));

  const run = await stack.up();
  expect(run.recap.groups.filter(({ kind }) => /held|failed/.test(kind))).toEqual([]);
  const after = observe(stack, run);
  const { said, done } = saidAndDone(plan.entries, before, after, stack.hosts.started);
  expect(said).toEqual(done);
  return run;
}

it.each(cases)("tells the truth about %s and %s", async (...edits) => {
  const stack = await withApis(new SimulatedStack(["h1", "h2", "h3", "w1", "w2", "w3", "w4"]));
  await expectTruth(stack, await stack.up(), () => edits.map((edit) => EDITS[edit]?.(stack)));
});

it("tells the truth about a provider's only host from one status to the next", async () => {
  const stack = await withApis(new SimulatedStack(["h1", "w1"], ["h1"]));
  // A run keeps a paused host's tunnel only if the API has it, and Pulumi's mocks create none.
  delete stack.settings["p2p:cloudflare"];
  stack.edit("w1", { provider: "vultr" });
  let run = await stack.up();
  for (const status of ["maintenance", "ready", "offline", "stopped", "retired"])
    run = await expectTruth(stack, run, () => stack.edit("w1", { status }));
  const retired = await declare(sourcesOf(stack));
  const planOf = async (changes: Record<string, unknown>) => {
    stack.edit("w1", changes);
    const plan = comparePlans(retired, await declare(sourcesOf(stack), retired));
    return plan.entries.map(({ text }) => text).join();
  };
  expect(await planOf({ status: "ready" })).toContain("held until you raise");
  expect(await planOf({ p2p_key_generation: 2 })).not.toContain("held until you raise");
  stack.edit("w1", { status: "retired" });
  await expectTruth(stack, run, () => stack.edit("w1", { status: "ready" }));
});

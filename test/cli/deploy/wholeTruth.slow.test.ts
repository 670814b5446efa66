/**
 * Mixes edits, drift, rollbacks and stale checkouts on simulated hosts. What each deploy then does to the hosts has to be
 * in the preview, in its own plan and in the pull request's comment.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { deploy } from "../../../cli/deploy/run";
import { launchProgram } from "../../../cli/shared/pulumiRuns/runProgram";
import { commitOf } from "../../../components/host/restart";
import { type ActivatePresent } from "../../../components/host/spec";
import { type Effect, effectsSince, shows, snapshot } from "../../components/fleet/plan/effects";
import { recapOf, screensOf } from "../../components/fleet/plan/screens";
import { isSoak } from "../../e2e/soak";
import { Dice } from "../../prediction";
import { SimulatedStack, withoutWaiting } from "../../simulation/stack";
import { Repository } from "./repository";

jest.mock("../../../cli/shared/pulumiRuns/runProgram", () => ({ launchProgram: jest.fn() }));

const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const SEEDS = Number(process.env["CASES"] ?? (isSoak ? 40 : 2));
/** With this seed, the run that confirms the old pin would remove a service. */
const UNSHOWN_REMOVAL = 38;
/** With this seed, a new token restarts the services of a release that is held. */
const CARRIED_SERVICES = 13;
const STEPS = 5;
const WORKERS = ["h4", "h5", "h6"];
const HOSTS = ["h1", "h2", "h3", ...WORKERS];
const FILE = "Pulumi.prod.yaml";

const [home, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), "whole-truth-"))];
const repository = new Repository(join(folder, "r"));
const COMMITS = [
  repository.commit("One"),
  repository.commit("Two"),
  repository.commit("Try", "trial"),
];

function edit(stack: SimulatedStack, dice: Dice, step: number): void {
  const { settings } = stack;
  if (dice.chance(0.3)) settings["env"] = { STEP: step };
  if (dice.chance(0.5))
    settings["services"] = dice.pick([{}, { sync: { command: `sync ${step}`, hosts: "h*" } }]);
  settings["rollout"] = { endJobs: dice.chance(0.6) };
  if (dice.chance(0.3)) stack.edit(dice.pick(WORKERS), { status: dice.pick(["retired", "ready"]) });
  if (dice.chance(0.2)) stack.edit(dice.pick(WORKERS), { p2p_key_generation: step + 1 });
  if (dice.chance(0.2)) delete stack.entries[dice.pick(WORKERS)];
}

/** Has the values of further settings that reach the hosts. */
const VALUES: Readonly<Record<string, readonly unknown[]>> = {
  clusterToken: ["a".repeat(32), "b".repeat(32)],
  secretEnv: [{ KEY: "one" }, { KEY: "two" }],
  limits: [{}, { memory: "8G" }],
  requirements: [[], ["numpy"]],
  watchdog: ["off", 600],
  providerAccess: [true, false],
  proxy: ["none", "http://proxy.example:3128"],
  firewall: ["off", { allow: ["192.0.2.0/24"] }],
  inventoryCopy: ["none", "without-ssh"],
  services: ["8G", "16G"].map((memory) => ({ sync: { command: "sync", hosts: "h*", memory } })),
  rollout: [{ drainSeconds: 60 }],
};

function vary({ settings }: SimulatedStack, dice: Dice): void {
  for (const [name, values] of Object.entries(VALUES))
    if (dice.chance(0.25)) settings[name] = dice.pick(values);
}

function disturb(
  { hosts }: SimulatedStack,
  dice: Dice,
  earlier: (ActivatePresent | undefined)[],
): void {
  hosts.faults.clear();
  // The leader stays in order, because its list of nodes shows the revocations.
  for (const name of HOSTS.slice(1)) {
    const [host, release] = [hosts.host(name), earlier[HOSTS.indexOf(name)]];
    if (dice.chance(0.3))
      hosts.faults.set(name, dice.pick(["stopped", "training", "off"] as const));
    // This is what `fleet rollback` leaves behind, of which the state knows nothing.
    if (dice.chance(0.2) && release && host.active)
      [host.active, host.commit] = [release, commitOf(release.release)];
  }
}

/** Deploys the commit, and returns the three renderings of its plan with the effects of its run. */
async function deployed(stack: SimulatedStack, commit: string) {
  const screens: Record<string, string> = {};
  const effects: Effect[] = [];
  writeFileSync(FILE, stringify({ config: { "p2p:source": stack.settings["source"] } }));
  jest.mocked(launchProgram).mockImplementation(async (verb, args) => {
    const file = verb === "up" ? FILE : args[args.indexOf("--config-file") + 1]!;
    const { config } = parse(readFileSync(file, "utf8")) as { config: Record<string, unknown> };
    stack.settings["source"] = config["p2p:source"];
    const before = snapshot(stack, HOSTS);
    const result = await recapOf(stack, verb);
    if (!screens["comment"]) Object.assign(screens, screensOf(result));
    effects.push(...effectsSince(before, stack));
    return { code: 0, recap: "", result };
  });
  const spies = [
    jest
      .spyOn(process.stdout, "write")
      .mockImplementation((text) => !!(screens["deploy"] ??= String(text))),
    jest.spyOn(process.stderr, "write").mockReturnValue(true),
  ];
  await deploy(commit, { yes: true }).finally(() => spies.forEach((spy) => spy.mockRestore()));
  return { screens, effects };
}

withoutWaiting();
beforeAll(() => {
  process.chdir(folder);
  writeFileSync("Pulumi.yaml", "name: p2p\nruntime: nodejs\n");
});
afterAll(() => {
  process.chdir(home);
  rmSync(folder, { recursive: true });
});

const seeds = Array.from({ length: SEEDS }, (_, index) => FIRST_SEED + index);

it.each([...new Set([...seeds, UNSHOWN_REMOVAL, CARRIED_SERVICES])])(
  "has every restart, deletion and revocation in all three renderings, seed %d",
  async (seed) => {
    const dice = new Dice(seed);
    const stack = new SimulatedStack(HOSTS);
    stack.settings = {
      source: { repository: repository.folder, commit: COMMITS[0] },
      paths: { enabled: true },
      identitySecret: "ab".repeat(32),
      policy: { maxUnreachable: "100%" },
    };
    await stack.up();
    expect(snapshot(stack, HOSTS)[0]?.nodes["h6"]?.fingerprint).toBeDefined();
    const checkouts: string[] = [];
    const releases = [];
    let seen = 0;
    for (let step = 1; step <= STEPS; step++) {
      checkouts.push(JSON.stringify({ entries: stack.entries, settings: stack.settings }));
      releases.push(snapshot(stack, HOSTS).map(({ active }) => active));
      if (dice.chance(0.3)) Object.assign(stack, JSON.parse(dice.pick(checkouts)));
      edit(stack, dice, step);
      if (seed !== UNSHOWN_REMOVAL) vary(stack, dice);
      disturb(stack, dice, dice.pick(releases));
      const { screens, effects } = await deployed(stack, dice.pick(COMMITS));
      for (const medium of ["terminal", "deploy", "comment"]) {
        const screen = screens[medium] ?? "";
        const missing = effects.filter((effect) => !shows(screen, effect));
        expect(missing.length > 0 && { step, medium, missing, screen }).toBe(false);
      }
      seen += effects.length;
    }
    expect(seen).toBeGreaterThan(0);
  },
  600_000,
);

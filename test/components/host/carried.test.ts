/** The agent carries the leader, the voters and the secrets between releases that real runs have made. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { areSameSettings, settingsOf } from "../../../components/host/carried";
import { type ActivatePresent } from "../../../components/host/spec";
import { carry } from "../../../lab/simulation/carry";
import { NO_FORWARDERS, SimulatedStack, sourceAt, withoutWaiting } from "../../simulation/stack";

withoutWaiting();

const NAMES = ["h1", "h2", "h3", "h4"];
const SERVICES = {
  loop: { command: ["python", "loop.py"], hosts: "leader" },
  monitor: { command: ["python", "monitor.py"], hosts: "*" },
};

const PROGRAM = `import json, sys
from agent.release import leadership, settings
from agent.system import files
print(json.dumps([
    {"carried": files.digest_of(leadership.carry(a, b)), "settings": [settings.of(a), settings.of(b)]}
    for a, b in json.load(sys.stdin)
]))`;

function inAgent(pairs: readonly (readonly ActivatePresent[])[]): unknown {
  const input = JSON.stringify(pairs.map((pair) => pair.map(({ release }) => release)));
  const cwd = join(__dirname, "../../../payload");
  return JSON.parse(execFileSync("python3", ["-Bc", PROGRAM], { cwd, input }).toString());
}

/** Returns the releases of a first installation, in today's fleet or in yesterday's. */
async function releasesOf(settings: object, isToday: boolean): Promise<ActivatePresent[]> {
  const stack = new SimulatedStack(NAMES, isToday ? ["h1", "h2", "h4"] : undefined);
  stack.leader = isToday ? "h2" : "h1";
  const secrets = { clusterToken: "t".repeat(32), requireAuth: true, secretEnv: { KEY: "new" } };
  stack.settings = { services: SERVICES, ...settings, ...(isToday && secrets) };
  await stack.up();
  return NAMES.map((name) => stack.hosts.host(name).active!);
}

it.each([
  ["with forwarders", {}],
  ["without forwarders", NO_FORWARDERS],
])("gives a held release all that today's fleet has, and nothing else, %s", async (_, network) => {
  const old = { ...network, source: sourceAt(1), env: { STEP: "old" } };
  const running = await releasesOf(old, false);
  const expected = await releasesOf(old, true);
  const wanted = await releasesOf({ ...old, source: sourceAt(2), env: { STEP: "new" } }, true);
  const pairs = running.map((one, index) => [one, wanted[index]!] as const);
  expect(inAgent(pairs)).toEqual(
    pairs.map((pair, index) => ({
      carried: expected[index]!.digest,
      settings: pair.map(({ release }) => settingsOf(release)),
    })),
  );
  expect(pairs.map((pair) => carry(...pair).digest)).toEqual(expected.map(({ digest }) => digest));
  const areAlike = (others: ActivatePresent[]) =>
    running.map(({ release }, index) =>
      areSameSettings(settingsOf(release), settingsOf(others[index]!.release)),
    );
  expect(areAlike(expected)).toEqual(NAMES.map(() => true));
  expect(areAlike(wanted)).toEqual(NAMES.map(() => false));
});

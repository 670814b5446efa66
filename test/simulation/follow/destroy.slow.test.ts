/** Follows the screens of `fleet destroy`. */

import { Project } from "../leave/project";
import { withoutWaiting } from "../stack";
import { expectHelp, type Scenario, withConsent, type World } from "./follower";

withoutWaiting();

let project: Project;

beforeEach(async () => {
  project = await new Project().start();
  await project.run("up");
});
afterEach(() => project.world.close());

/** @param faults those of the first command */
function follow(
  scenario: Scenario<World>,
  faults?: Parameters<Project["destroy"]>[1],
): Promise<void> {
  let commands = 0;
  const world: World = {
    pinned: undefined,
    async type(words) {
      const flags = withConsent(words).filter(
        (word) => word.startsWith("--") && word !== "--stack",
      );
      expect(words[0]).toBe("destroy");
      const { code, stdout, stderr } = await project.destroy(flags, commands++ === 0 ? faults : {});
      return { code: code ?? 1, text: stderr + stdout };
    },
    fingerprint: () => Promise.resolve(JSON.stringify([...project.things()])),
    ailments: () => Promise.resolve([]),
    takeHarms: () => [],
  };
  const until = () => project.world.states.get("prod")?.size === 0;
  return expectHelp(world, { ...scenario, until }, ["destroy"], "");
}

it("removes the fleet once a rental is back", () => {
  project.machine("c4").isOn = false;
  const remedy = () => (project.machine("c4").isOn = true);
  return follow({
    title: "destroy misses a rental",
    cause: /c4/,
    byHand: { asked: /reachable/, remedy },
  });
});

it("removes the fleet after a failure of the tailnet's API", () =>
  follow(
    { title: "destroy meets a failing API", cause: /503/ },
    { preview: { failing: /api\/v2/ } },
  ));

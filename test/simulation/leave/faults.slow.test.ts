/**
 * Fails each request and kills each change of a removal in turn, and then repeats the command. CI takes every eighth
 * fault, and the soak all of them.
 */

import { isSoak } from "../../e2e/soak";
import { withoutWaiting } from "../stack";
import { type Fault, Project, type Step } from "./project";

withoutWaiting();

const STRIDE = Number(process.env["STRIDE"] ?? (isSoak ? 1 : 8));
const MINUTES = 60_000;

/** The IDs of tunnels, records and Access objects differ from world to world. */
const kindOf = (line: string): string =>
  line.replace(/\?.*/, "").replace(/[0-9a-f-]{32,}|\/[kn]\d+$/g, "*");

/** Numbers the different requests of each kind, so that another world has the same names for them. */
function requestNamer(): (line: string) => string {
  const seen: string[] = [];
  return (line) => {
    if (!seen.includes(line)) seen.push(line);
    return `${kindOf(line)} #${seen.filter((one) => kindOf(one) === kindOf(line)).indexOf(line)}`;
  };
}

/** Fails one request, with all its retries. */
function failing(request: string, onHit: () => void): Fault {
  const nameOf = requestNamer();
  return { failing: { test: (line) => nameOf(line) === request && (onHit(), true) } };
}

/**
 * Calls `trial` with each fault of a step.
 * @param trial builds a world, meets the fault, repeats the command, and judges the result. It returns whether it was killed.
 */
async function sweep(trial: (fault: Fault) => Promise<boolean>): Promise<void> {
  const [requests, nameOf] = [new Set<string>(), requestNamer()];
  const attempt = (label: string, fault: Fault) =>
    trial(fault).catch((error: Error) =>
      Promise.reject(Object.assign(error, { message: `${label}: ${error.message}` })),
    );
  await attempt("no fault", { failing: { test: (line) => !requests.add(nameOf(line)) } });
  expect(requests.size).toBeGreaterThan(0);
  const chosen = [...requests].sort().filter((_, index) => index % STRIDE === 0);
  for (const request of chosen) {
    let isHit = false;
    await attempt(
      request,
      failing(request, () => (isHit = true)),
    );
    expect([request, isHit]).toEqual([request, true]);
  }
  let kills = 0;
  for (const skipsCheckpoints of [true, false])
    for (
      let killedAfter = 0;
      await attempt(`killed after ${killedAfter}`, { killedAfter, skipsCheckpoints });
      killedAfter += STRIDE
    )
      kills++;
  if (process.env["WALK_LOG"])
    process.stderr.write(`${chosen.length} requests failed, ${kills} kills\n`);
}

async function inProject(work: (project: Project) => Promise<boolean>): Promise<boolean> {
  const project = await new Project().start();
  return work(project).finally(() => project.world.close());
}

/** Has the words by which an ending names each thing that may stay. */
const NAMED: Record<string, RegExp> = {
  "device c4": /devices, which stay.*admin console: c4\b/,
  policy: /part of the tailnet's policy stays.*delete the entries/,
  "software c4": /runs on c4\b/,
};

it.each<Step>(["preview", "up", "destroy", "search"])(
  "finishes a destroy that has met a fault in its %s, and names every difference",
  (step) =>
    sweep((fault) =>
      inProject(async (project) => {
        const before = project.things();
        await project.run("up");
        const names = project.deviceNames();
        project.stop("c4");
        const first = await project.destroy(["--yes"], { [step]: fault });
        const { wasKilled } = project;
        const expectTrueEnding = ({ code, ending, stderr }: typeof first) => {
          expect([code, stderr]).toEqual([0, stderr]);
          expect(project.differencesFrom(before)).toEqual(Object.keys(NAMED));
          for (const words of Object.values(NAMED)) expect(ending).toMatch(words);
          expect(project.world.tailnet.policy).not.toContain('"deny"');
        };
        if (first.code === 0) expectTrueEnding(first);
        else expect(first.code).toBe(1);
        expectTrueEnding(await project.destroy(["--yes"]));

        project.machine("c4").isOn = true;
        project.prod.edit("c4", { status: "ready" });
        project.prod.settings["state"] = "present";
        expect((await project.run("up")).outputs?.recap.light).toBe("green");
        expect(project.deviceNames()).toEqual(names);
        return wasKilled;
      }),
    ),
  20 * MINUTES,
);

it(
  "finishes the retirement of one host after a fault",
  () =>
    sweep((fault) =>
      inProject(async (project) => {
        await project.run("up");
        const before = project.things();
        project.prod.edit("c3", { status: "retired" });
        const { wasKilled = false } = await project.run("up", fault);
        expect((await project.run("up")).outputs?.recap.light).toBe("green");
        const ofHost = (things: Map<string, string>) =>
          [...things.keys()].filter((one) => /\bc3\b/.test(one));
        expect(ofHost(project.things())).toEqual([]);
        expect(project.differencesFrom(before).filter((one) => one !== "policy")).toEqual(
          ofHost(before).sort(),
        );
        return wasKilled;
      }),
    ),
  20 * MINUTES,
);

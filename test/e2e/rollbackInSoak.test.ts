/** Somebody rolls back from a second terminal while the canary soaks. The other worker trains throughout. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { REPOSITORY, serveRepository } from "./gitServer";
import { LabFleet } from "./labFleet";
import { JOB_SETTINGS, NotedJobs } from "./notedJobs";
import { preferLab } from "./preferLab";
import { smallLab } from "./smallLab";

const [VOTER, CANARY, TRAINER] = ["h1", "h5", "h4"];
const HOSTS = [VOTER, CANARY, TRAINER];

onLab("a rollback in the middle of a soak", () => {
  let folder: string;
  let fleet: LabFleet;
  let jobs: NotedJobs;
  let good: string;
  let endServer: (() => void) | undefined;

  async function run(words: string): Promise<string> {
    const { code, stdout, stderr } = await fleet.command(...`${words} --stack lab`.split(" "));
    return `${code}: ${stdout} ${stderr}`.replace(/\s+/g, " ");
  }
  const commitOn = (host: string) => jobs.on(host, "git log -1 --format=%s");
  const pinned = async () =>
    (await fleet.pulumi("config", "get", "--path", "p2p:source.commit")).stdout.trim();

  /** Begins a deploy, and returns its result to come once the canary has checked the commit out. */
  async function beginSoak(subject: string): Promise<{ readonly ended: Promise<string> }> {
    const ended = run(`deploy ${jobs.commit(subject)} --yes`);
    expect(await until(async () => (await commitOn(CANARY)) === subject, 240_000, 1000)).toBe(true);
    return { ended };
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "soak-"));
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: [VOTER] }));
    preferLab(fleet.lab.id);
    jobs = new NotedJobs(fleet, folder);
    endServer = serveRepository(fleet.lab, folder);
    for (const host of HOSTS) await fleet.on(host, "rm -r ringrift");
    fleet.configure("p2p:source", { repository: REPOSITORY, commit: jobs.commit("First") });
    fleet.configure("p2p:allowQuorumLoss", true);
    fleet.configure("p2p:rollout", { soakSeconds: 2 });
    fleet.configure("p2p:env", JOB_SETTINGS);
    await fleet.mustUp();
    good = jobs.commit("Good");
    expect(await run(`deploy ${good} --yes`)).toMatch(/^0: .*to all 3 hosts/);
    await jobs.queue(VOTER, { training: TRAINER });
    expect(await jobs.next(TRAINER)).toBe("Good");
    fleet.configure("p2p:rollout", { soakSeconds: 50 });
  });
  afterAll(async () => {
    endServer?.();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("stops the run, and ends on the good deploy", async () => {
    const { ended } = await beginSoak("Doubted");
    expect(await run("rollback --yes --write")).toMatch(
      /^0: .*on h5\. The voters never got it.*A run is under way.*h5 done rolled back/,
    );
    expect(await ended).toMatch(/^1: .*Not deployed: somebody has rolled back/);
    expect(await Promise.all(HOSTS.map(commitOn))).toEqual(["Good", "Good", "Good"]);
    expect([await pinned(), await jobs.after(TRAINER)]).toEqual([good, "Good"]);
  });

  it("takes a canary that has begun a training back after it", async () => {
    const { ended } = await beginSoak("Training");
    const back = run("rollback --yes --write");
    await jobs.queue(VOTER, { training: CANARY });
    expect(await jobs.next(CANARY)).toBe("Training");
    expect(await back).toMatch(/^3: .*h5 deferred .*goes back by itself after its job/);
    expect(await ended).toMatch(/^1: .*Not deployed: somebody has rolled back/);
    expect([await pinned(), await commitOn(VOTER)]).toEqual([good, "Good"]);
    expect(await jobs.after(CANARY)).toBe("Good");
  });
});

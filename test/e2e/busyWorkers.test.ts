/** Deploys to a busy fleet: a Mac leads, a container trains, and a worker with sudo evaluates behind NAT. */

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

const [MAC, CANARY, EVALUATOR, TRAINER] = ["h1", "h5", "h4", "c2"];
const HOSTS = [MAC, CANARY, EVALUATOR, TRAINER];
const BUSY = [EVALUATOR, TRAINER];

onLab("p2p:busyWorkers: drain", () => {
  let folder: string;
  let fleet: LabFleet;
  let jobs: NotedJobs;
  let endServer: (() => void) | undefined;

  async function run(words: string): Promise<string> {
    const { code, stdout, stderr } = await fleet.command(...`${words} --stack lab`.split(" "));
    return `${code}: ${stdout} ${stderr}`.replace(/\s+/g, " ");
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "busy-"));
    fleet = await LabFleet.up(
      smallLab(folder, { hosts: HOSTS, voters: [MAC], mac: MAC, nat: [EVALUATOR] }),
    );
    preferLab(fleet.lab.id);
    jobs = new NotedJobs(fleet, folder);
    endServer = serveRepository(fleet.lab, folder);
    for (const host of HOSTS) await fleet.on(host, "rm -r ringrift");
    for (const key of ["training_enabled", "gauntlet_enabled"])
      fleet.edit(["hosts", CANARY, key], false);
    fleet.configure("p2p:source", { repository: REPOSITORY, commit: jobs.commit("First") });
    fleet.configure("p2p:relay", "on");
    fleet.configure("p2p:allowQuorumLoss", true);
    fleet.configure("p2p:rollout", { soakSeconds: 2 });
    fleet.configure("p2p:env", JOB_SETTINGS);
    await fleet.mustUp();
    await jobs.queue(MAC, { gauntlet: EVALUATOR, training: TRAINER });
    expect(await Promise.all(BUSY.map(jobs.next))).toEqual(["First", "First"]);
  });
  afterAll(async () => {
    endServer?.();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("lets both jobs finish, and begins the next ones on the new commit", async () => {
    expect(await run(`deploy ${jobs.commit("Second")} --yes`)).toMatch(
      /^0: .*to 2 of 4 hosts.*c2, h4: .*switches by itself/,
    );
    expect(await run("status --json")).toMatch(
      /running: evaluation [^"]*switches to \w+ when its job/,
    );
    expect(await run("status --full")).toContain("idle: h5;");
    expect(await Promise.all(BUSY.map(jobs.after))).toEqual(["Second", "Second"]);
    expect(JSON.parse(await fleet.on(MAC, "curl -s 127.0.0.1:8770/work/status"))).toMatchObject({
      stats: { total_completed: 2, total_failed: 0 },
    });
    expect(await run("up --yes --skip-preview")).toMatch(/^0: .*Fleet: green.*healthy 4/);
  });

  it("hands out an evaluation again that a restart has ended", async () => {
    expect(await run(`restart ${EVALUATOR} --yes`)).toMatch(/^3: .*deferred/);
    expect(await run(`restart ${EVALUATOR} --yes --end-jobs`)).toMatch(/^0: /);
    expect(await jobs.next(EVALUATOR)).toBe("Second");
  });

  it("keeps the switch over a rejection, does not wait for a Mac with a password, and goes back", async () => {
    const asRoot = (script: string) => fleet.lab.inside(MAC, ["sh", "-c", script]);
    const sudoers = (rule: string) => `echo 'team ALL=(ALL) ${rule}' > /etc/sudoers.d/90-team`;
    const follow = async (said: string, lead: string): Promise<void> => {
      const [, words = "none"] =
        new RegExp(`${lead} the leader ${MAC}, [^:]*: npx fleet (.*? lab)`).exec(said) ?? [];
      expect(await fleet.commandWith("sesame\n", ...words.split(" "))).toMatchObject({ code: 0 });
    };
    await asRoot(`echo team:sesame | chpasswd; ${sudoers("ALL")}`);
    const deployed = await run(`deploy ${jobs.commit("Third")} --yes`);
    expect(deployed).toMatch(/^0: .*c2, h4: claims nothing new, and switches by itself/);

    const crashing = jobs.commit("Crashing", "raise SystemExit(1)");
    expect(await run(`deploy ${crashing} --yes`)).toMatch(/^1: .*Not deployed.*pins \w+ again\. /);
    jobs.repository.git("revert", "--no-edit", "HEAD");
    expect(await jobs.after(TRAINER)).toBe("Third");
    await follow(deployed, "To install");

    const back = await run("rollback --yes --write");
    expect(back).toMatch(/^3: .*c2(, h4)? deferred .*goes back by itself after its job/);
    await follow(back, "To roll back");
    expect(await Promise.all(BUSY.map(jobs.after))).toEqual(["Second", "Second"]);
    expect(await run("status --history")).toMatch(/^0: .* rollback .* wanted .* up .* withdrawn/);
    await asRoot(sudoers("NOPASSWD: ALL"));
    expect(await run("up --yes --skip-preview")).toMatch(/^0: .*Fleet: green/);
  });

  it("takes no release that was rolled back, even on a host that the rollback leaves out", async () => {
    await run(`deploy ${jobs.commit("Withdrawn")} --yes`);
    expect(await run(`rollback ${MAC} ${CANARY} --yes --write`)).toMatch(/^0: /);
    expect(await jobs.after(EVALUATOR)).toBe("Second");
    expect(await run("rollback --yes")).toMatch(/^0: .*c2.*cancelled/);
    expect(await jobs.after(TRAINER)).toBe("Second");
    expect(await run("status --json")).not.toContain("switches to");
  });

  it("switches after a reboot, and rolls back by itself where the release fails", async () => {
    const fails = `assert "${TRAINER}" not in __import__("sys").argv, "not on this host"`;
    await run(`deploy ${jobs.commit("Picky", fails)} --yes`);
    await fleet.lab.restart(EVALUATOR);
    expect(await jobs.after(TRAINER)).toBe("Second");
    // The lost evaluation's claim keeps the next one away, so only the checkout shows the switch.
    const hasSwitched = async () =>
      (await jobs.on(EVALUATOR, "git log -1 --format=%s")) === "Picky";
    expect(await until(hasSwitched, 240_000, 2000)).toBe(true);
    const status = await run("status --json");
    expect(status).toMatch(/pending switch to \w+ has failed/);
    expect(status).toContain("claims that nobody will report");
  });
});

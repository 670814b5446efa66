/**
 * Upgrades a fleet of the last release while its trainer waits for a switch, takes that deploy back, and returns to that
 * release. The leader is a Mac whose sudo needs a password.
 */

import { VERSION } from "../../components/shared/version";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { hasCommit } from "../history";
import { describeUnless } from "../skip";
import { REPOSITORY, serveRepository } from "./gitServer";
import { JOB_SETTINGS, NotedJobs } from "./notedJobs";
import { flat } from "./printedSteps";
import { SETTINGS } from "./releasedFleet";
import { afterWayBack, HOSTS, ReleasedTailnet, WELL_WITH_MAC } from "./releasedTailnet";
import { COMMIT_ALL, wayBack } from "./wayBack";

const RELEASE = { version: "0.15.0", commit: "7ff4c2518" };
const [LEADER, TRAINER] = ["h1", "c2"];
const PASSWORD = "open sesame";
const PENDING = /switches to \w+ when its job/;

const why = whyNoLab(machineFacts()) ?? (!hasCommit(RELEASE.commit) && "needs the released commit");
jest.setTimeout(1_200_000);

describeUnless(why)(
  `a fleet of ${RELEASE.version} with the team's devices, tunnels and a relay`,
  () => {
    let lab: ReleasedTailnet;
    let jobs: NotedJobs;
    let endServer: (() => void) | undefined;
    let first: string;
    let upgraded: string;

    async function run(words: string): Promise<string> {
      const line = `echo ${PASSWORD} | npx fleet ${words}`;
      const { code, stdout, stderr } = await lab.project.run("sh", "-c", line);
      return `${code}: ${stdout} ${stderr}`.replace(/ +/g, " ");
    }

    /** Runs the `fleet install` that a command has printed. */
    async function installAsPrinted(said: string, more = ""): Promise<void> {
      const command = /npx fleet (install h1[^\n`&]*)/;
      expect(said).toMatch(command);
      expect(await run(`${command.exec(said)?.[1]} ${more}`)).toMatch(/^0: /);
    }

    /** Returns the commits of h1, c2 and x1. */
    const checkedOut = () =>
      Promise.all(HOSTS.map((host) => jobs.on(host, "git log -1 --format=%s")));

    beforeAll(async () => {
      lab = new ReleasedTailnet();
      const container = { gpu: "RTX 4090", gpu_vram_gb: 24, memory_gb: 64 };
      await lab.start(RELEASE.commit, ["tailnet", "cloudflare"], {
        container,
        runsOwnInit: true,
        hasMac: true,
      });
      jobs = new NotedJobs(lab.fleet, lab.files);
      endServer = serveRepository(lab.fleet.lab, lab.files);
      for (const host of HOSTS) await lab.fleet.on(host, "rm -r ringrift");
      first = jobs.commit("First");
      lab.configure({
        "p2p:source": { repository: REPOSITORY, commit: first },
        "p2p:allowQuorumLoss": true,
        "p2p:rollout": { soakSeconds: 2 },
        "p2p:env": JOB_SETTINGS,
      });
      await lab.deployWithTunnelsAndRelay();
      await lab.expectSettledOn(RELEASE.version);
      await jobs.queue(LEADER, { training: TRAINER });
      expect(await jobs.next(TRAINER)).toBe("First");
      expect(await run(`deploy ${jobs.commit("Second")} --yes`)).toMatch(
        /^0: .*to 2 of 3 hosts.*c2: .*switches\sby\sitself/s,
      );
      const lock = `echo 'team:${PASSWORD}' | chpasswd; sed -i s/NOPASSWD:// /etc/sudoers.d/90-team`;
      await lab.fleet.lab.inside(LEADER, ["sh", "-ec", `PATH=/private/linux:$PATH; ${lock}`]);
      expect(await lab.fleet.on(LEADER, "sudo -n true 2> /dev/null; echo $?")).toBe("1");
      await lab.sh(`echo state/ >> .gitignore; ${COMMIT_ALL}`);
    });
    afterAll(async () => {
      endServer?.();
      await lab.down();
    });

    it("upgrades with no daemon restarted, and keeps the pending switch", async () => {
      const before = await lab.kept();
      expect(Object.values(before.daemons)).not.toContain(null);
      expect(before.tunnels.length).toBeGreaterThan(HOSTS.length);
      expect(await run("--version")).toContain(RELEASE.version);
      upgraded = await lab.sh(`npx fleet upgrade ${lab.packageIn("new")}`);
      await lab.expectOn(RELEASE.version);
      const said = await lab.up();
      expect(said).toContain(`Version: p2p-fleet ${VERSION}`);
      await installAsPrinted(said);
      await lab.expectOn(VERSION);
      expect(await lab.kept()).toEqual(before);
      expect(await checkedOut()).toEqual(["Second", "First", "Second"]);
      expect(await run("status --json")).toMatch(PENDING);
    });

    it("begins the trainer's next job on the commit that the release has deployed", async () => {
      expect(await jobs.after(TRAINER)).toBe("Second");
      expect(await lab.up()).toMatch(WELL_WITH_MAC);
    });

    it("takes that deploy back, on the trainer after its job", async () => {
      const said = await run("rollback --yes --write");
      expect(flat(said)).toMatch(/^3: .*c2 deferred .*goes back by itself after its job/);
      await installAsPrinted(said);
      expect(lab.project.read(SETTINGS)).toContain(`commit: ${first}`);
      expect(await jobs.after(TRAINER)).toBe("First");
      expect(await checkedOut()).toEqual(["First", "First", "First"]);
      // The Mac has gone back to a folder of the older version.
      await installAsPrinted(await lab.up());
      await lab.expectSettledOn(VERSION);
    });

    it("goes back as the manual says, with no daemon restarted and no job ended", async () => {
      const before = await lab.kept();
      expect(await run("status --json")).not.toMatch(PENDING);
      const [restore = "", ...rest] = wayBack(upgraded);
      await lab.sh(restore);
      // The manual asks for this step, because the restored file pins the commit that was rolled back.
      lab.configure({ "p2p:source": { repository: REPOSITORY, commit: first } });
      await installAsPrinted(await lab.sh(rest.join("\n")), "--allow-downgrade");
      await lab.expectSettledOn(RELEASE.version);
      expect(await lab.kept()).toEqual(afterWayBack(before));
      expect(await jobs.after(TRAINER)).toBe("First");
      expect(
        JSON.parse(await lab.fleet.on(LEADER, "curl -s 127.0.0.1:8770/work/status")),
      ).toMatchObject({
        stats: { total_completed: 3, total_failed: 0 },
      });
    });
  },
);

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { onLab } from "../onLab";
import { type Killed, Observer, withoutQuorum } from "./observer";
import { planKills, shipAndKill } from "./releasesKills";
import { type Commit, type HostRelease, HOSTS, ReleasesLab, VOTERS, WORKERS } from "./releasesLab";

// Not covered: a power cut that loses unwritten disk blocks, since a killed lab host keeps its page cache.

const seed = Number(process.env["RELEASE_SEED"] ?? Date.now() % 1_000_000);
const kills = planKills(seed, Number(process.env["CASES"] ?? 8));

const BAD: { commit: Commit; reason: RegExp; starts: number }[] = [
  { commit: "broken", reason: /RuntimeError: cannot start/, starts: 1 },
  { commit: "late", reason: /soak/, starts: 1 },
  { commit: "uninstallable", reason: /no-such-package/, starts: 0 },
];

// The tests share one lab, and each leaves all hosts on a good release.
onLab(`bad releases, seed ${seed}`, () => {
  const folder = mkdtempSync(join(tmpdir(), "releases-"));
  let lab: ReleasesLab;
  let good: Commit = "first";
  let former: Record<string, HostRelease>;

  async function expectAllOn(commit: Commit): Promise<void> {
    former = await lab.inspectAll();
    good = commit;
    for (const host of HOSTS) expect(former[host]).toMatchObject(lab.whole(host, commit));
  }

  /** @param victim a host that the action kills, which then does not count against the quorum */
  async function keepingQuorum(action: () => Promise<void>, victim?: string): Promise<void> {
    const observer = Observer.start(lab.fleet.lab, VOTERS, "loopback");
    const killed: Killed[] =
      victim === undefined ? [] : [{ node: victim, from: 0, until: Infinity }];
    try {
      expect(await observer.seen(VOTERS.length, 60_000)).toBe(true);
      await action();
    } finally {
      await observer.stop();
    }
    expect(withoutQuorum(observer.between(0, Infinity), VOTERS, 2, killed).slice(0, 3)).toEqual([]);
  }

  beforeAll(async () => {
    lab = await ReleasesLab.up(folder);
    await lab.install();
    await expectAllOn("first");
  });

  afterAll(async () => {
    await (lab as ReleasesLab | undefined)?.fleet.lab.down();
    rmSync(folder, { recursive: true });
  });

  it.each(BAD)(
    "the $commit commit ends red with all hosts on the former release, also after a reboot",
    async ({ commit, reason, starts }) => {
      const { fleet } = lab;
      const voterStarts = await fleet.startTimes(VOTERS);
      lab.select(commit);
      await keepingQuorum(async () => {
        const { code, stdout } = await fleet.up();
        expect(stdout).toMatch(reason);
        expect(stdout).toMatch(/Fleet: red/);
        expect(code).toBe(1);
        expect(await lab.inspectAll()).toEqual(former);
      });
      expect(lab.startedOn(commit)).toEqual(WORKERS.slice(0, starts));
      expect(await fleet.startTimes(VOTERS)).toEqual(voterStarts);

      await Promise.all(HOSTS.map((host) => fleet.lab.restart(host)));
      expect(await lab.inspectAll()).toEqual(former);
    },
  );

  it.each(kills)("$name: every host starts a whole release", async (kill) => {
    const { fleet } = lab;
    const { host, release, victim } = kill;
    const next = release !== "good" ? release : good === "first" ? "second" : "first";
    // A bad commit reaches only the canary, so the limit makes this worker the canary.
    fleet.configure("p2p:limit", release === "good" ? undefined : [host, ...VOTERS].join());
    const trial = async (): Promise<void> => {
      await shipAndKill(lab, kill, next);
      if (victim === "run") await fleet.lab.restart(host);
      const found = await lab.inspectAll();
      if (release !== "good") return expect(found).toEqual(former);
      for (const name of HOSTS) {
        const commit = found[name]?.["commit"] === lab.commits[next] ? next : good;
        expect(found[name]).toMatchObject(lab.whole(name, commit));
      }
      expect(await fleet.nextUp()).toMatchObject({ code: 0 });
      await expectAllOn(next);
    };
    await keepingQuorum(trial, host);
    if (release !== "good")
      expect(VOTERS.filter((name) => lab.startedOn(next).includes(name))).toEqual([]);
  });

  it("fleet rollback returns all hosts to the previous commit", async () => {
    const { fleet } = lab;
    const previous = good;
    const next = good === "first" ? "second" : "first";
    fleet.configure("p2p:limit", undefined);
    lab.select(next);
    expect(await fleet.nextUp()).toMatchObject({ code: 0 });
    await expectAllOn(next);
    await keepingQuorum(async () => {
      const { code, stdout } = await fleet.command("rollback", "--stack", "lab", "--yes");
      expect([code, stdout]).toEqual([0, expect.stringContaining(lab.commits[previous])]);
    });
    await expectAllOn(previous);
    const { stdout, stderr } = await fleet.pulumi("preview");
    expect((stdout + stderr).replace(/[\s│]+/g, " ")).toContain("a rollback has withdrawn commit");
  });

  it("is green on the former commit, without a restart", async () => {
    const { fleet } = lab;
    const started = await fleet.startTimes(HOSTS);
    lab.select(good);
    fleet.configure("p2p:limit", undefined);
    // For the next test. A new limit restarts no daemon.
    fleet.configure("p2p:watchdog", 5);
    const { stdout } = await fleet.nextUp();
    expect(stdout).toContain("Fleet: green");
    expect(stdout).toMatch(/watchdog updated/);
    expect(await fleet.startTimes(HOSTS)).toEqual(started);
    expect(await lab.inspectAll()).toEqual(former);
  });

  it("restarts a frozen daemon on each supervisor, and status says why", async () => {
    const { fleet } = lab;
    const started = await fleet.startTimes(HOSTS);
    // A daemon counts as starting until its watchdog, which asks every 10 s, has had an answer.
    const youngest = Math.max(...WORKERS.map((host) => started[host] ?? 0));
    await sleep(Math.max(0, (youngest + 25) * 1000 - Date.now()));
    await Promise.all(WORKERS.map((host) => lab.freezeDaemon(host)));
    for (const host of WORKERS)
      expect(await fleet.restarted(host, started[host] ?? null)).toBe(true);
    expect(started).toMatchObject(await fleet.startTimes(VOTERS));
    const { stdout } = await fleet.command("status", fleet.lab.inventory, "--json");
    const { hosts } = JSON.parse(stdout) as { hosts: { host: string; detail: string }[] };
    const reason = /the watchdog restarted the hung daemon.*the process was stopped/;
    const explained = hosts.filter(({ detail }) => detail.includes("the watchdog"));
    expect(explained).toMatchObject(
      WORKERS.map((host) => ({ host, detail: expect.stringMatching(reason) as unknown })),
    );
  });
});

/** Commits after which the daemon is healthy but does not work, with a Mac that leads and a worker behind NAT. */

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { until } from "../../lab/fleet/until";
import { Repository } from "../cli/deploy/repository";
import { onLab } from "../onLab";
import { REPOSITORY, serveRepository } from "./gitServer";
import { LabFleet } from "./labFleet";
import { preferLab } from "./preferLab";
import { smallLab } from "./smallLab";

const [MAC, WORKER] = ["h1", "h4"];
const DAEMON = join(projectRoot(), "lab", "daemon");
const SECRET = "planted-in-the-environment";

type Edit = readonly [file: string, from: string | RegExp, to: string];
const ASKS_FOR_NOTHING: Edit = ["worker.py", "if leader is None or not kinds:", "if True:"];
const ELECTS_ITSELF: Edit = ["members.py", "if self.own.leader_eligible or", "if True or"];
/** The worker takes the role as soon as a claim has got a job. */
const ELECTS_ITSELF_WITH_A_JOB: Edit = [
  "worker.py",
  "        running.add(job)",
  "        members.is_forced = True\n$&",
];
const REFUSES: Edit = [
  "work_queue.py",
  /(def _claim[^]*?)not self._members.is_leader\(\)/,
  "$1True",
];
const logs = (name: string): Edit => [
  "worker.py",
  "        leader = _leader_address(members)",
  `        LOG.info("sync with %s skipped: name '${name}' is not defined", knobs.os.environ["PLANTED"])\n$&`,
];

onLab("a commit with a fault that ends no process", () => {
  let folder: string;
  let fleet: LabFleet;
  let repository: Repository;
  let endServer: (() => void) | undefined;

  /** Commits the stand-in with these edits, and with an error that every commit logs. */
  function commit(subject: string, ...edits: Edit[]): string {
    const service = join(repository.folder, "ai-service");
    cpSync(DAEMON, service, { recursive: true });
    for (const [name, from, to] of [logs("old_noise"), ...edits]) {
      const file = join(service, "scripts", "p2p", name);
      const text = readFileSync(file, "utf8");
      expect(text).toMatch(from);
      writeFileSync(file, text.replace(from, to));
    }
    repository.git("add", "--all");
    return repository.commit(subject);
  }

  /** Runs `fleet`, and returns its exit code and its output as one line. */
  async function run(words: string): Promise<string> {
    const { code, stdout, stderr } = await fleet.command(...`${words} --stack lab`.split(" "));
    return `${code}: ${stdout} ${stderr}`.replace(/\s+/g, " ");
  }
  const deploy = (subject: string, ...edits: Edit[]) =>
    run(`deploy ${commit(subject, ...edits)} --yes`);
  const running = () =>
    Promise.all([MAC, WORKER].map((host) => fleet.on(host, "git -C ringrift log -1 --format=%s")));

  /** Fills the queue with jobs that end at once, and waits for claims. */
  async function claimsAreServed(): Promise<void> {
    const add = `curl -sf -o /dev/null 127.0.0.1:8770/work/add -d '{"work_type": "tournament"}'`;
    await fleet.on(MAC, `for i in $(seq 100); do ${add}; done; true`);
    await moreClaims();
  }

  /** Empties the queue, and waits for claims. A run expects no further claim from a worker whose last one got a job. */
  async function workerAsksInVain(): Promise<void> {
    for (;;) {
      const status = await fleet.on(MAC, "curl -sf 127.0.0.1:8770/work/status");
      const { pending } = JSON.parse(status) as { pending: { work_id: string }[] };
      if (pending.length === 0) return moreClaims();
      const cancel = ({ work_id }: { work_id: string }) =>
        `curl -sf 127.0.0.1:8770/work/cancel -d '${JSON.stringify({ work_id })}'`;
      await fleet.on(MAC, pending.map(cancel).join("; "));
    }
  }

  /** Waits until the leader's own log shows more served claims. */
  async function moreClaims(): Promise<void> {
    const served = async () =>
      Number(
        await fleet.on(MAC, "cat ringrift/ai-service/logs/*.log | grep 'work/claim.* 200' | wc -l"),
      );
    const before = await served();
    expect(await until(async () => (await served()) > before + 3, 180_000, 1000)).toBe(true);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "stalls-"));
    repository = new Repository(join(folder, "ringrift"));
    const files = smallLab(folder, {
      hosts: [MAC, WORKER],
      voters: [MAC],
      mac: MAC,
      nat: [WORKER],
    });
    fleet = await LabFleet.up(files);
    preferLab(fleet.lab.id);
    endServer = serveRepository(fleet.lab, folder);
    for (const host of [MAC, WORKER]) await fleet.on(host, "rm -r ringrift");
    await fleet.setSecret("p2p:secretEnv", JSON.stringify({ PLANTED: SECRET }));
    fleet.configure("p2p:source", { repository: REPOSITORY, commit: commit("Good") });
    fleet.configure("p2p:relay", "on");
    fleet.configure("p2p:allowQuorumLoss", true);
    fleet.configure("p2p:env", {
      RINGRIFT_STANDIN_STOP_SECONDS: "1",
      RINGRIFT_STANDIN_CLAIM_SECONDS: "2",
      RINGRIFT_STANDIN_JOBS_SECONDS: "9999",
    });
    await fleet.mustUp();
  });
  afterAll(async () => {
    endServer?.();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("stops at the canary if the worker asks for no work", async () => {
    fleet.configure("p2p:rollout", undefined);
    await claimsAreServed();
    expect(await deploy("Idle", ASKS_FOR_NOTHING)).toMatch(
      /^1: .*Not deployed.*did not ask for work.*--skip-checks/,
    );
    expect(await running()).toEqual(["Good", "Good"]);
  });

  it("stops at the canary if the worker elects itself, although it has got a job", async () => {
    await claimsAreServed();
    expect(await deploy("Electing", ELECTS_ITSELF_WITH_A_JOB)).toMatch(
      /^1: .*Not deployed.*took itself for the leader/,
    );
    expect(await running()).toEqual(["Good", "Good"]);
    await claimsAreServed();
  });

  it("makes a worker follow again when a release that has elected it is rolled back", async () => {
    fleet.configure("p2p:rollout", { soakSeconds: 1 });
    await run(`deploy ${commit("Unchecked", ELECTS_ITSELF)} --yes --skip-checks --limit ${WORKER}`);
    expect(await running()).toEqual(["Good", "Unchecked"]);
    await run(`rollback ${WORKER} --yes`);
    expect(await running()).toEqual(["Good", "Good"]);
    await claimsAreServed();
  });

  it("stops at the team's command, which runs as the daemon's user in the new release", async () => {
    const canaryCommand = [
      "sh",
      "-c",
      'echo "$(id -un) $(git log -1 --format=%s) $PLANTED"; false',
    ];
    fleet.configure("p2p:rollout", { soakSeconds: 0, canaryCommand });
    // A commit that leaves the daemon's files as they are restarts nothing, and so has no canary.
    const comment: Edit = ["worker.py", /$/, "# Checked\n"];
    expect(await deploy("Checked", comment)).toMatch(
      /^1: .*exit code 1: ubuntu Checked \[secret\]/,
    );
    expect(await running()).toEqual(["Good", "Good"]);
  });

  it("goes out if it only logs an error, which the run, status and why quote", async () => {
    fleet.configure("p2p:rollout", { soakSeconds: 8 });
    await claimsAreServed();
    const said = await deploy("Noisy", logs("plan_copies"));
    expect(said).toMatch(/^0: .*inconclusive: the canary h4 has not shown/);
    expect(said).toMatch(
      /log of (h1 and )?h4, \d+ times: INFO sync with \[secret\] skipped: name 'plan_copies'/,
    );
    const since = `since commit ${repository.git("rev-parse", "HEAD").slice(0, 7)}, .*plan_copies`;
    const screens = [await run("status"), await run(`why ${MAC}`)];
    for (const screen of screens) expect(screen).toMatch(new RegExp(`^0: .*${since}`));
    expect([said, ...screens].join()).not.toMatch(new RegExp(`old_noise|${SECRET}`));
  });

  it("ends red if the leader refuses every claim, and the printed command leads back", async () => {
    await workerAsksInVain();
    const said = await deploy("Refusing", REFUSES);
    expect(said).toMatch(/^1: .*Fleet: red .*has refused every claim/);
    expect(await run("status --strict")).toMatch(/^1: .*h1 refuses every claim.*fallback queue/);
    // A rollback runs no check.
    fleet.configure("p2p:rollout", { canaryCommand: "false" });
    const [, wayBack] = /To go back: npx fleet (.*?) --stack lab/.exec(said) ?? [];
    expect(await run(`${wayBack} --yes --write`)).toMatch(/^0: /);
    expect(await running()).toEqual(["Noisy", "Noisy"]);
    await claimsAreServed();
  });

  it("names an edit that waits for a restart, until the printed command has run", async () => {
    fleet.edit(["hosts", WORKER, "selfplay_enabled"], false);
    expect(await run("up --yes --skip-preview")).toContain("npx fleet restart --stack lab h1,h4");
    expect(await run("status")).toMatch(/old value of hosts.h4.selfplay_enabled.*restart .*h1,h4/);
    expect(await run("restart h1,h4 --yes")).toMatch(/^0: /);
    expect(await run("status")).not.toContain("old value");
  });
});

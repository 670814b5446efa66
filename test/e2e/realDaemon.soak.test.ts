/** Compares the stand-in with RingRift's own daemon, in each field that p2p-fleet reads. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { projectRoot } from "../../components/shared/projectRoot";
import { findAiService } from "../../lab/fleet/checkout";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { type LabOptions } from "../../lab/fleet/options";
import { readPython } from "../../lab/fleet/python";
import { describeUnless } from "../skip";
import { LEADER, pick, READ, WORKER } from "./realDaemon/fields";
import { Pair } from "./realDaemon/pair";

const { RINGRIFT_CHECKOUT: checkout = "", RINGRIFT_PYTHON: python = "" } = process.env;
const NEEDS_CHECKOUT = !(checkout && python) && "needs RINGRIFT_CHECKOUT and RINGRIFT_PYTHON";
/** The real daemon caches its counts of jobs for up to this long. */
const SETTLE_MS = 45_000;

/** Has the picked fields by state, host and route, and the worker's `work` in `fleet status` by state. */
type Recording = Record<"answers" | "work", Record<string, unknown>>;

async function record(name: string, options: LabOptions): Promise<Recording> {
  const folder = mkdtempSync(join(tmpdir(), "real-daemon-"));
  const pair = await Pair.boot(folder, options);
  const recording: Recording = { answers: {}, work: {} };

  async function look(state: string, workId: string): Promise<void> {
    await sleep(SETTLE_MS);
    for (const host of [LEADER, WORKER])
      for (const route of Object.keys(READ)) {
        const body = await pair.waitFor(`${route} of ${host}`, () => pair.ask(host, route));
        recording.answers[`${state} ${host} ${route}`] = pick(route, body, host, workId);
      }
    const { stdout } = await pair.fleet.command("status", "--stack", "lab", "--json");
    const { hosts } = JSON.parse(stdout) as FleetStatus;
    recording.work[state] = hosts.find(({ host }) => host === WORKER)?.work;
  }

  try {
    await pair.deploy();
    await look("idle", await pair.queue("data_merge"));
    const training = await pair.begin("training");
    await look("training", training);
    await pair.end(training);
    const evaluation = await pair.begin("gauntlet");
    await look("evaluating", evaluation);
    await pair.end(evaluation);
    const drain = await pair.fleet.command("drain", WORKER, "--yes", "--stack", "lab");
    if (drain.code !== 0) throw new Error(drain.stdout + drain.stderr);
    await look("drained", training);
    return recording;
  } finally {
    await pair.fleet.lab.down();
    rmSync(folder, { recursive: true });
    const results = join(projectRoot(), ".cache", "results");
    mkdirSync(results, { recursive: true });
    writeFileSync(join(results, `${name}-answers.json`), JSON.stringify(recording, null, 2));
  }
}

describeUnless(whyNoLab(machineFacts()) || NEEDS_CHECKOUT)("the real daemon", () => {
  let real: Recording;
  let standIn: Recording;

  beforeAll(async () => {
    real = await record("real", {
      checkout: findAiService(checkout),
      python: readPython(python),
    });
    standIn = await record("stand-in", {});
  }, 3_000_000);

  it("answers as the stand-in does", () => {
    expect(standIn.answers).toEqual(real.answers);
  });

  it("has a worker that status calls idle only without a job", () => {
    for (const { work } of [real, standIn])
      expect(work).toMatchObject({
        idle: { idle: true, excused: null },
        training: { idle: false, trainingJobs: 1 },
        evaluating: { idle: false, evaluationJobs: 1 },
        drained: { idle: true, excused: "drained" },
      });
  });
});

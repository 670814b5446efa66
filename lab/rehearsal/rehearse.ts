/** Boots the rehearsal's lab with a checkout, deploys to it, and goes round. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { adviceFor, idsOf } from "../../components/ringrift/advice";
import { FAULTS } from "../../components/ringrift/faults";
import { projectRoot } from "../../components/shared/projectRoot";
import { Lab } from "../fleet/lab";
import { LabError } from "../fleet/labError";
import { type Progress } from "../fleet/progress";
import { type SharedPython } from "../fleet/sharedPython";
import { applyEdits, findFaults, planEdits } from "./edits";
import {
  addToCheckout,
  announce,
  hideDrivers,
  ownFile,
  stackSettings,
  startProviders,
} from "./hosts";
import { describeFault, hasPassed, type Rehearsal, SMALLER } from "./report";
import { configOf, Rounds } from "./rounds";

export interface RehearsalOptions {
  readonly id?: string;
  /** An `ai-service` folder. @default the stand-in */
  readonly checkout?: string;
  readonly python?: SharedPython;
  /** Whether the lab's copy gets the edits of the faults that it has. */
  readonly edits: boolean;
  readonly rounds: number;
  readonly longTraining: boolean;
  /** How full the disks are made for the daemon's clean-up. @default they are not filled */
  readonly diskPercent?: number;
  readonly losesLeader: boolean;
  /** Whether the lab stays up afterwards. */
  readonly keepsLab: boolean;
  readonly progress: Progress;
  /** Runs `pulumi up` on the lab. @throws LabError if the run is red */
  readonly deploy: (lab: Lab) => Promise<void>;
}

/** The unedited daemon stops waiting for a job after 300 s. */
const LONG_TRAINING_SECONDS = 320;
/** Queued selfplay wants 10 GB free, on a disk that is under 70 % full. Only the used part takes memory. */
const DISK_MIB = 81_920;

/** @throws LabError if there is no lab to rehearse on; a broken link is part of the result */
export async function rehearse(options: RehearsalOptions): Promise<Rehearsal> {
  const began = performance.now();
  const { python, progress } = options;
  const checkout = options.checkout ?? join(projectRoot(), "lab", "daemon");
  const isReal = existsSync(join(checkout, "app", "training", "train.py"));
  if (isReal && python?.hasTorch !== true)
    throw new LabError(
      "input",
      "--python: the checkout trains with torch, so name an environment that has it (docs/start/lab.md)",
    );
  const ids = findFaults(checkout);
  const advice = adviceFor(ids);
  const tried = options.edits ? [...advice.edits, ...advice.withheld] : [];
  const edits = planEdits(checkout, tried);
  const applied = idsOf(tried.filter((fault) => !edits.unfit.includes(fault)));
  const found = FAULTS.filter(({ id }) => ids.includes(id));
  const open = found.filter(({ id }) => !applied.includes(id));
  const trainingSeconds = options.longTraining ? LONG_TRAINING_SECONDS : 0;

  const lab = await Lab.up({
    id: options.id,
    checkout,
    python,
    progress,
    relay: true,
    diskSize: DISK_MIB,
    inventory: ownFile("hosts.yaml"),
    machines: ownFile("machines.yaml"),
    settings: stackSettings(isReal),
    adjustCheckout: (copy) => {
      applyEdits(edits, copy);
      addToCheckout(copy);
    },
  });
  if (options.keepsLab) lab.keep();
  try {
    await startProviders(lab);
    await hideDrivers(lab);
    const config = configOf(isReal);
    await announce(lab, { round: 1, link: "games", config, dataBytes: 0, trainingSeconds });
    await options.deploy(lab);
    const { rounds, diskPercent, losesLeader } = options;
    const plan = { isReal, rounds, diskPercent, losesLeader, trainingSeconds, faults: open };
    const links = await new Rounds(lab, plan, progress).run();
    return {
      ok: hasPassed(links, options.edits),
      checkout: options.checkout ?? null,
      seconds: Math.round((performance.now() - began) / 1000),
      links,
      faults: found.map((fault) => describeFault(fault, advice, applied.includes(fault.id))),
      smaller: isReal ? SMALLER.real : SMALLER.standIn,
    };
  } finally {
    if (!options.keepsLab) await lab.down();
  }
}

/** Random faults and changes on a lab: each preview is compared with the `up` that follows it. */

import { readFileSync, rmSync } from "node:fs";
import { recapVariable } from "../../components/fleet/common/recapFile";
import { type Recap } from "../../components/fleet/report/report";
import { courseOf, Dice, plannedStarts } from "../prediction";
import { type LabFleet } from "./labFleet";
import { withSharedLab } from "./sharedLab";

const SEED = Number(process.env["SEED"] ?? 1);
/** Ten steps have every fault and change. test/components/fleet/rollout/prediction.soak.test.ts has hundreds, on simulated hosts. */
const STEPS = Number(process.env["STEPS"] ?? 10);
const VOTERS = ["h1", "h2", "h3"];
const HOSTS = [...VOTERS, "h4", "h5"];
const UNIT = "ringrift-p2p-node";
const TRAINING = "python3 -m app.training.train";

type Action = (fleet: LabFleet, host: string, step: number) => unknown;

const sh = (fleet: LabFleet, host: string, script: string) =>
  fleet.lab.inside(host, ["sh", "-c", script]);

/** None of them ends by itself. */
const FAULTS: Readonly<Record<string, Action>> = {
  off: (fleet, host) => fleet.lab.break(host, "off"),
  stopped: (fleet, host) => sh(fleet, host, `systemctl stop ${UNIT}`),
  "port taken": (fleet, host) => fleet.lab.break(host, "port-taken"),
  "unit edited": (fleet, host) => fleet.lab.break(host, "unit-edited"),
  "started from an edited unit": async (fleet, host) => {
    const before = await fleet.startedAt(host);
    await fleet.lab.break(host, "unit-edited");
    await sh(fleet, host, `sleep 2; systemctl restart ${UNIT}`);
    await fleet.restarted(host, before);
  },
  "launcher edited": (fleet, host) => sh(fleet, host, "echo >> /opt/ringrift-p2p/current/run"),
  "node.conf edited": (fleet, host) => sh(fleet, host, "echo '#' >> /etc/ringrift/node.conf"),
  training: (fleet, host) =>
    sh(
      fleet,
      host,
      `mkdir -p /srv/app/training; cd /srv; echo 'import time; time.sleep(9999)' > app/training/train.py
systemd-run --unit=training --collect --working-directory=/srv ${TRAINING}`,
    ),
};

const CHANGES: Readonly<Record<string, Action>> = {
  nothing: () => undefined,
  environment: (fleet, _, step) => fleet.configure("p2p:env", { STEP: step }),
  "one environment": (fleet, host, step) => fleet.edit(["hosts", host, "p2p_env"], { OWN: step }),
  leader: (fleet, _, step) => {
    for (const [index, host] of ["h1", "h2"].entries())
      fleet.edit(["hosts", host, "role"], index === step % 2 ? "coordinator" : "backbone");
  },
  voters: (fleet, host) =>
    fleet.edit(["p2p_voters"], ["h1", "h2", VOTERS.includes(host) ? "h3" : host]),
};

async function recapOf(fleet: LabFleet, kind: "preview" | "up") {
  const file = fleet.lab.directory.file("recap.json");
  rmSync(file, { force: true });
  fleet.environment[recapVariable(kind)] = file;
  const { code } = await (kind === "up" ? fleet.up() : fleet.pulumi("preview"));
  return { code, recap: JSON.parse(readFileSync(file, "utf8")) as Recap };
}

const dice = new Dice(SEED);
const nextFault = dice.deck(Object.keys(FAULTS));
const nextChange = dice.deck(Object.keys(CHANGES));

async function compareStep(fleet: LabFleet, step: number): Promise<void> {
  const broken = [...new Set([dice.pick(HOSTS), dice.pick(HOSTS)])];
  const faults = broken.map((host) => [nextFault(), host] as const);
  const [change, changed] = [nextChange(), dice.pick(HOSTS)];
  for (const [fault, host] of faults) await FAULTS[fault]?.(fleet, host, step);
  CHANGES[change]?.(fleet, changed, step);
  const settings = {
    "p2p:allowQuorumLoss": dice.chance(0.15),
    "p2p:limit": dice.chance(0.15) ? `${changed},${dice.pick(HOSTS)}` : undefined,
    "p2p:rollout": { soakSeconds: 2, drainSeconds: dice.pick([0, 2]) },
  };
  for (const [key, value] of Object.entries(settings)) fleet.configure(key, value);

  const on = HOSTS.filter((host) => !fleet.lab.faults(host).some((one) => /off|port/.test(one)));
  const before = await fleet.startTimes(on);
  const preview = await recapOf(fleet, "preview");
  const up = await recapOf(fleet, "up");
  const after = await fleet.startTimes(on);
  const situation = JSON.stringify({ SEED, step, faults, change, changed, settings });
  const starts = on.filter((host) => after[host] !== before[host]);
  process.stdout.write(`${situation}\n  ${JSON.stringify({ ...courseOf(up.recap), starts })}\n`);
  expect({ ...courseOf(preview.recap), starts: plannedStarts(preview.recap) }).toEqual({
    ...courseOf(up.recap),
    starts,
  });
  const code = up.recap.light === "red" ? 1 : 0;
  expect([preview.code, up.code]).toEqual([code, code]);
}

describe("on a lab", () => {
  withSharedLab("a preview", { hosts: HOSTS, voters: VOTERS }, (lab) => {
    beforeAll(async () => {
      await CHANGES["leader"]?.(lab(), "h1", 0);
      await lab().mustUp();
      lab().configure("p2p:voterReturnSeconds", 20);
    });

    afterEach(async () => {
      for (const host of HOSTS) {
        // A daemon that is still starting would change between preview and up.
        if ((await lab().lab.heal(host)).length > 0) await lab().restarted(host, null, 30_000);
        await sh(lab(), host, "systemctl stop training");
      }
    });

    for (let step = 1; step <= STEPS; step++)
      it(`predicts its up after step ${step}`, () => compareStep(lab(), step));
  });
});

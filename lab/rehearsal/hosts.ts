/** The rehearsal's lab: what it adds to the checkout and the stack, and how it talks to the hosts. */

import { appendFileSync, copyFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { LOOP_NAME } from "../../components/ringrift/loop";
import { projectRoot } from "../../components/shared/projectRoot";
import { type Lab } from "../fleet/lab";
import { LabError } from "../fleet/labError";
import { inCheckout } from "../fleet/onHosts";
import { GPU_DRIVER_FILE } from "../hosts/gpu";
import { type HostView, type Round, type Views } from "./links";
import {
  API_CERTIFICATE,
  HOST_FOLDER,
  KEYS_IN_ENV_FILE,
  PLAIN_API,
  plantProviders,
} from "./providers";
import { IPV6_RANGE } from "./strangers";

/** The hosts of hosts.yaml that have a part in the round. */
export const LEADER = "hub-1";
/** The stack names no standby. Its first run chooses this voter, because no other is better and its name comes first. */
export const STANDBY = "hub-2";
export const TRAINER = "gpu-1";

export const ownFile = (name: string): string => join(projectRoot(), "lab", "rehearsal", name);

/** The instructions that the programs on a host read, with `plays` for the trainer. */
export interface Turn {
  readonly round: number;
  readonly link: string;
  readonly config: string;
  /** The least unpacked size of a training file that may be trained on; 0 while there is none. */
  readonly dataBytes: number;
  /** How long a training waits before it begins. */
  readonly trainingSeconds: number;
}

/** Python runs this at its start, because the checkout is on the daemon's `PYTHONPATH`. */
const STARTUP = `
import rehearsal_jobs
import rehearsal_modules

rehearsal_jobs.adjust_program()
`;

/** Adds the rehearsal's Python and invented keys to the lab's copy of a checkout. */
export function addToCheckout(copy: string): void {
  for (const name of readdirSync(ownFile(".")).filter((one) => one.endsWith(".py")))
    copyFileSync(ownFile(name), join(copy, name));
  appendFileSync(join(copy, "sitecustomize.py"), STARTUP);
  appendFileSync(join(copy, ".env.local"), KEYS_IN_ENV_FILE);
}

const REAL_PROGRAMS = {
  OMP_NUM_THREADS: "1",
  OPENBLAS_NUM_THREADS: "1",
  RINGRIFT_DATALOADER_WORKERS: "0",
  // The programs have to trust the mock of the providers' APIs.
  SSL_CERT_FILE: API_CERTIFICATE,
  REQUESTS_CA_BUNDLE: API_CERTIFICATE,
};
/** All four daemons import torch at once, which takes minutes on a busy machine. */
const REAL_START_SECONDS = 400;
const STAND_IN = {
  RINGRIFT_STANDIN_CLAIM_SECONDS: "2",
  RINGRIFT_STANDIN_CLEAN_UP_SECONDS: "2",
  RINGRIFT_STANDIN_JOBS_SECONDS: "3",
  RINGRIFT_STANDIN_KILL_AGE_SECONDS: "8",
  RINGRIFT_STANDIN_KILL_SECONDS: "2",
  RINGRIFT_STANDIN_LOOP_SECONDS: "1",
  RINGRIFT_STANDIN_RENT_SECONDS: "10",
  RINGRIFT_STANDIN_STOP_SECONDS: "1",
  RINGRIFT_STANDIN_PROVIDER_URL: PLAIN_API,
  // The stand-in is rehearsed as the team's code is with the edit for long jobs.
  RINGRIFT_STANDIN_JOB_WAIT_SECONDS: "30000",
};

/** The settings of `fleet init` with failover, at a faster pace. */
export function stackSettings(isReal: boolean): Record<string, unknown> {
  const interval = isReal ? 15 : 3;
  const copies = Object.keys(RINGRIFT_COPIES).map((name) => [name, { interval }]);
  return {
    "p2p:ringrift": true,
    "p2p:copies": Object.fromEntries(copies),
    "p2p:env": isReal ? REAL_PROGRAMS : STAND_IN,
    ...(isReal
      ? { "p2p:healthSeconds": REAL_START_SECONDS }
      : { "p2p:services": { [LOOP_NAME]: { startSeconds: 2 } } }),
    "p2p:standby": { interval: 2 * interval },
    "p2p:firewall": { allow: [IPV6_RANGE] },
    "p2p:repair": true,
    // A fence needs a minute at least, which the stand-in's quick round does not wait for.
    "p2p:failover": isReal ? { afterSeconds: 60 } : { afterSeconds: 15, fence: false },
  };
}

const runningHosts = (lab: Lab) => lab.machines.filter(({ name }) => lab.isUp(name));

/** @throws LabError "failed" if the script fails on a host */
async function onAll(lab: Lab, what: string, script: (host: string) => string): Promise<void> {
  const runOn = async ({ name, checkout }: Lab["machines"][number]): Promise<void> => {
    const argv = ["sh", "-ec", `cd "$1"\n${script(name)}`, "sh", checkout ?? "."];
    const { code, stderr } = await lab.inside(name, argv);
    if (code !== 0) throw new LabError("failed", `${what} on ${name}: ${stderr.trim()}`);
  };
  await Promise.all(runningHosts(lab).map(runOn));
}

export const startProviders = (lab: Lab): Promise<void> =>
  onAll(lab, "starting the providers' mocks", plantProviders);

/** No torch can use an imitated GPU. A run checks torch only against a driver whose version it knows. */
export const hideDrivers = (lab: Lab): Promise<void> =>
  onAll(lab, "hiding the GPU's driver", () => `: > ${GPU_DRIVER_FILE}`);

export function announce(lab: Lab, turn: Turn): Promise<void> {
  const file = `${HOST_FOLDER}/turn.json`;
  return onAll(lab, "announcing the next link", (host) => {
    const text = JSON.stringify({ ...turn, plays: host === TRAINER });
    return `echo '${text}' > ${file}.new; mv ${file}.new ${file}`;
  });
}

/** Makes the leader's candidate its champion, in place of the team's promotion. Returns whether that worked. */
export async function promoteCandidate(lab: Lab, { leader, config }: Round): Promise<boolean> {
  const champion = `canonical_${config}.pth`;
  const script = `cd models && cp candidate_${config}.pth .bridged && mv .bridged ${champion} && sha256sum ${champion} > ${champion}.sha256`;
  return (await inCheckout(lab, lab.machine(leader), script)) !== null;
}

/** Looks at every running host. One that cannot be read keeps its view of `earlier`. */
export async function observe(lab: Lab, config: string, earlier?: Views): Promise<Views> {
  const views = runningHosts(lab).map(async (machine) => {
    const printed = await inCheckout(lab, machine, `/usr/bin/python3 -ES observe.py ${config}`);
    const view = printed === null ? earlier?.get(machine.name) : (JSON.parse(printed) as HostView);
    if (view === undefined) throw new LabError("failed", `cannot look at ${machine.name}`);
    return [machine.name, view] as const;
  });
  return new Map(await Promise.all(views));
}

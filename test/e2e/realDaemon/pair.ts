/** A leader and a worker with a GPU on a lab, whose jobs begin and end when a test says so. */

import { appendFileSync, copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import { inCheckout, request } from "../../../lab/fleet/onHosts";
import { type LabOptions } from "../../../lab/fleet/options";
import { until } from "../../../lab/fleet/until";
import { ownFile } from "../../../lab/rehearsal/hosts";
import { LabFleet } from "../labFleet";
import { LEADER, WORKER } from "./fields";

/** RingRift gives both trainings and evaluations only to hosts with names such as the worker's. */
const INVENTORY = `p2p_voters: [${LEADER}]
preferred_leader: ${LEADER}
hosts:
  ${LEADER}:
    <<: &host { ringrift_path: ~/ringrift/ai-service, ssh_user: root, status: ready, p2p_enabled: true, selfplay_enabled: false }
    ssh_host: 10.77.0.11
    p2p_public_host: 10.77.0.11
    role: coordinator
    training_enabled: false
  ${WORKER}:
    <<: *host
    ssh_host: 10.77.0.12
    p2p_public_host: 10.77.0.12
    role: gpu_training
    training_enabled: true
    gauntlet_enabled: true
    gpu: H100
`;
const MODEL = "models/candidate_hex8_2p.pth";
const WRITE_DATA = `import os, zipfile
with zipfile.ZipFile("data/training/hex8_2p.npz", "w") as file:
    for name in ("features", "values"): file.writestr(name + ".npy", os.urandom(3 << 20))`;
const WAIT_MS = 600_000;

export class Pair {
  private constructor(readonly fleet: LabFleet) {}

  /** Boots the lab, with the stand-in unless the options have another checkout. */
  static async boot(folder: string, options: LabOptions): Promise<Pair> {
    const [inventory, machines] = [join(folder, "hosts.yaml"), join(folder, "machines.yaml")];
    writeFileSync(inventory, INVENTORY);
    writeFileSync(
      machines,
      [LEADER, WORKER].map((host) => `${host}: { kind: systemd, modules: true }\n`).join(""),
    );
    const fleet = await LabFleet.up({
      inventory,
      machines,
      checkout: join(projectRoot(), "lab", "daemon"),
      relay: true,
      diskSize: 81_920,
      ...options,
      settings: {
        "p2p:healthSeconds": 400,
        "p2p:allowQuorumLoss": true,
        ...options.settings,
      },
      adjustCheckout: (copy) => {
        copyFileSync(ownFile("rehearsal_imports.py"), join(copy, "rehearsal_imports.py"));
        copyFileSync(join(__dirname, "held_jobs.py"), join(copy, "held_jobs.py"));
        appendFileSync(join(copy, "sitecustomize.py"), "\nimport held_jobs\n");
        options.adjustCheckout?.(copy);
      },
    });
    return new Pair(fleet);
  }

  /** Deploys, and waits until the worker follows the leader. */
  async deploy(): Promise<void> {
    await this.onWorker(
      `mkdir -p models data/training && echo > ${MODEL} && python3 -c '${WRITE_DATA}'`,
    );
    await this.fleet.mustUp();
    await this.waitFor("the worker to follow the leader", async () => {
      const [leader, worker] = await Promise.all(
        [LEADER, WORKER].map((host) =>
          this.ask<{ role: string; leader_id: string }>(host, "/health"),
        ),
      );
      return leader?.role === "leader" && worker?.leader_id === LEADER;
    });
  }

  ask<T>(host: string, route: string, body?: object): Promise<T | null> {
    return request<T>(this.fleet.lab, this.fleet.lab.machine(host), route, body);
  }

  /** Returns the ID of a new job. */
  async queue(work_type: string): Promise<string> {
    const config = {
      board_type: "hex8",
      num_players: 2,
      model_version: "v2",
      candidate_model: MODEL,
      target_node: WORKER,
    };
    const job = { work_type, config, priority: 1000, force: true };
    const added = await this.waitFor(`the leader to take a ${work_type}`, () =>
      this.ask<{ work_id: string }>(LEADER, "/work/add", job),
    );
    return added.work_id;
  }

  /** Returns the ID of a new job, once it runs on the worker. */
  async begin(type: "training" | "gauntlet"): Promise<string> {
    const workId = await this.queue(type);
    await this.onWorker(`touch data/wanted.${type}`);
    await this.waitFor(`the ${type} to begin`, () => this.onWorker("ls data/running"));
    return workId;
  }

  async end(workId: string): Promise<void> {
    await this.onWorker("rm data/running");
    await this.waitFor("the job's report", async () => {
      const queue = await this.ask<{ running: { work_id: string }[] }>(LEADER, "/work/status");
      return queue?.running.every(({ work_id }) => work_id !== workId) ?? false;
    });
  }

  private onWorker(script: string): Promise<string | null> {
    return inCheckout(this.fleet.lab, this.fleet.lab.machine(WORKER), script);
  }

  async waitFor<T>(what: string, look: () => Promise<T | null | false>): Promise<T> {
    const found = await until(look, WAIT_MS, 2000);
    if (found === null) throw new Error(`waited in vain for ${what}`);
    return found;
  }
}

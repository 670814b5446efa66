/** A repository with the stand-in daemon, whose jobs note the commit on which they begin, and last until a test ends them. */

import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { until } from "../../lab/fleet/until";
import { Repository } from "../cli/deploy/repository";
import { type LabFleet } from "./labFleet";

const JOB = `__import__("os").system("git log -1 --format=%s >> data/begun; until rm data/end 2> /dev/null; do sleep 1; done")`;
const MODEL = "models/candidate_hex8_2p.pth";

/** With this `p2p:env`, a daemon asks for work often, and starts no jobs of its own. */
export const JOB_SETTINGS = {
  RINGRIFT_STANDIN_STOP_SECONDS: "1",
  RINGRIFT_STANDIN_CLAIM_SECONDS: "2",
  RINGRIFT_STANDIN_TRAINING_SECONDS: "1",
  RINGRIFT_STANDIN_JOBS_SECONDS: "9999",
  RINGRIFT_STANDIN_JOB_WAIT_SECONDS: "30000",
};

export class NotedJobs {
  readonly repository: Repository;

  /** @param folder gets the repository `ringrift` */
  constructor(
    private readonly fleet: LabFleet,
    folder: string,
  ) {
    this.repository = new Repository(join(folder, "ringrift"));
    const service = join(this.repository.folder, "ai-service");
    cpSync(join(projectRoot(), "lab", "daemon"), service, { recursive: true });
    this.insert("p2p/evaluation.py", "    kind = board_and_players", `    ${JOB}`);
    this.insert("train_model.py", "    done.wait", `    ${JOB}`);
  }

  private insert(name: string, before: string, line: string): void {
    const file = join(this.repository.folder, "ai-service", "scripts", name);
    const text = readFileSync(file, "utf8");
    expect(text).toContain(before);
    writeFileSync(file, text.replace(before, `${line}\n${before}`));
  }

  /** Commits one more line of the daemon, and returns the commit's ID. */
  commit(subject: string, line = `# ${subject}`): string {
    this.insert("p2p/worker.py", "LOG = ", line);
    this.repository.git("add", "--all");
    return this.repository.commit(subject);
  }

  /** Runs a script in a host's checkout. */
  on = (host: string, script: string) => this.fleet.on(host, `cd ringrift/ai-service; ${script}`);

  /** Queues six jobs of each type for its worker. */
  async queue(leader: string, workers: Readonly<Record<string, string>>): Promise<void> {
    const files = `${MODEL} > data/training/hex8_2p.npz`;
    for (const host of [leader, ...Object.values(workers)])
      await this.on(host, `mkdir -p models data/training; head -c 99999 /dev/zero | tee ${files}`);
    for (const [work_type, target_node] of Object.entries(workers)) {
      const config = { board_type: "hex8", num_players: 2, target_node, candidate_model: MODEL };
      const add = `curl -sf 127.0.0.1:8770/work/add -d '${JSON.stringify({ work_type, config })}'`;
      await this.fleet.on(leader, `for i in 1 2 3 4 5 6; do ${add}; done`);
    }
  }

  /** Waits for a host's next job, and returns the commits of all that have begun since the last call. */
  next = async (host: string): Promise<string> => {
    await until(async () => (await this.on(host, "cat data/begun || :")) !== "", 240_000, 2000);
    return this.on(host, "cat data/begun && rm data/begun");
  };

  /** Ends a host's job, and returns the commit of its next one. */
  after = async (host: string): Promise<string> => {
    await this.on(host, "touch data/end");
    return this.next(host);
  };
}

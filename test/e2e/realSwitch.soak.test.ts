/** With RingRift's own daemon and a full queue, a trainer takes new code after its job, although the leader has not. */

import { appendFileSync, cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findAiService } from "../../lab/fleet/checkout";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { readPython } from "../../lab/fleet/python";
import { Repository } from "../cli/deploy/repository";
import { describeUnless } from "../skip";
import { REPOSITORY, serveRepository } from "./gitServer";
import { LEADER, WORKER } from "./realDaemon/fields";
import { Pair } from "./realDaemon/pair";

const { RINGRIFT_CHECKOUT: checkout = "", RINGRIFT_PYTHON: python = "" } = process.env;
const NEEDS_CHECKOUT = !(checkout && python) && "needs RINGRIFT_CHECKOUT and RINGRIFT_PYTHON";

describeUnless(whyNoLab(machineFacts()) || NEEDS_CHECKOUT)("a trainer with the real daemon", () => {
  let folder: string;
  let pair: Pair;
  let repository: Repository;
  let endServer: (() => void) | undefined;

  const inCheckout = (host: string, script: string) =>
    pair.fleet.on(host, `cd ringrift/ai-service; ${script}`);
  const subjects = () =>
    Promise.all([LEADER, WORKER].map((host) => inCheckout(host, "git log -1 --format=%s")));

  function commit(subject: string): string {
    const file = join(repository.folder, "ai-service", "scripts", "p2p_orchestrator.py");
    appendFileSync(file, `\n# ${subject}\n`);
    repository.git("add", "--all", "--force");
    return repository.commit(subject);
  }

  async function run(words: string): Promise<string> {
    const { code, stdout, stderr } = await pair.fleet.command(...`${words} --stack lab`.split(" "));
    return `${code}: ${stdout} ${stderr}`.replace(/\s+/g, " ");
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "real-switch-"));
    repository = new Repository(join(folder, "ringrift"));
    pair = await Pair.boot(folder, {
      checkout: findAiService(checkout),
      python: readPython(python),
      settings: { "p2p:rollout": { soakSeconds: 2 } },
      adjustCheckout: (copy) =>
        cpSync(copy, join(repository.folder, "ai-service"), {
          recursive: true,
          verbatimSymlinks: true,
        }),
    });
    endServer = serveRepository(pair.fleet.lab, folder);
    // The first command creates the stack.
    await pair.fleet.pulumi("stack", "ls");
    for (const host of [LEADER, WORKER]) await pair.fleet.on(host, "rm -r ringrift");
    pair.fleet.configure("p2p:source", { repository: REPOSITORY, commit: commit("First") });
    await pair.fleet.mustUp();
    await pair.deploy();
  }, 1_800_000);
  afterAll(async () => {
    endServer?.();
    await (pair as Pair | undefined)?.fleet.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("switches after its job, and gets work again", async () => {
    // The only worker has to prove the commit while it is idle.
    const second = commit("Second");
    expect(await run(`deploy ${second} --yes --limit ${WORKER}`)).toMatch(/^0: /);
    expect(await run(`rollback ${WORKER} --yes`)).toMatch(/^0: /);
    const first = await pair.begin("training");
    expect(await run(`deploy ${second} --yes --limit ${WORKER}`)).toMatch(/switches by itself/);
    expect(await subjects()).toEqual(["First", "First"]);

    await pair.queue("training");
    await inCheckout(WORKER, "touch data/wanted.training");
    await pair.end(first);
    const isRunning = async () => (await inCheckout(WORKER, "ls data/running || :")) !== "";
    await pair.waitFor("the next training", isRunning);
    expect(await subjects()).toEqual(["First", "Second"]);
  }, 1_800_000);
});

/** The stand-in for the training loop, beside a stand-in leader. */

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { RINGRIFT_SERVICES } from "../../../components/ringrift/loop";
import { eventually } from "../../eventually";
import { LEADS, type Node, node } from "./nodes";
import { checkout, cleanUp, freePort, getJson, prepareStandIns, start } from "./standIn";

prepareStandIns();
afterEach(cleanUp);

const A = "127.23.12.1";
const OFTEN = { RINGRIFT_P2P_RECOVERY_INTERVAL: "0.1" };

const leader = (entry = "") =>
  node(
    "a",
    A,
    { ...LEADS, RINGRIFT_STANDIN_STOP_SECONDS: "0", RINGRIFT_STANDIN_CLAIM_SECONDS: "0.1" },
    "",
    checkout(`hosts:\n  a: { tailscale_ip: ${A}, ${entry} }\n  b: {}\n`),
  );

async function loopBeside({ dir, at }: Node, env: object) {
  // What the loop starts in place of the daemon.
  fs.writeFileSync(join(dir, "scripts/p2p_orchestrator.py"), "open('replaced', 'w')\n");
  const port = await freePort();
  const loop = start({
    dir,
    script: "scripts/master_loop.py",
    env: {
      RINGRIFT_NODE_ID: "a",
      RINGRIFT_P2P_PORT: at.split(":")[1] ?? "",
      RINGRIFT_STANDIN_LOOP_SECONDS: "0.1",
      // It gets no data server, which would outlive it.
      RINGRIFT_STANDIN_LOOP_PORTS: `,${port}`,
      ...env,
    },
  });
  const logged = (text: string) => eventually(() => loop.stdout().includes(text) || undefined);
  return { ...loop, port, logged };
}

it("exports a worker's games and, while its queue is full, evaluates and promotes by itself", async () => {
  const a = await leader();
  const loop = await loopBeside(a, RINGRIFT_SERVICES["training-loop"].env);
  const [training, models] = [join(a.dir, "data/training"), join(a.dir, "models")];
  for (const folder of [training, models]) fs.mkdirSync(folder, { recursive: true });
  const written: string[] = [];
  const watcher = fs.watch(training, (_, name) => written.push(String(name)));
  const game = "data/games/synced/b/p2p/square8_2p/first";
  execFileSync("python3", ["scripts/play_game.py", game, "0"], { cwd: a.dir });
  await loop.logged("exported square8_2p.npz").finally(() => watcher.close());
  expect(written[0]).toMatch(/^tmp.*\.npz$/);
  await eventually(() => a.stdout().includes("queued training") || undefined);
  expect(fs.readdirSync(training).sort()).toEqual([
    expect.stringMatching(/^jsonl_auto_square8_2p_\d+\.npz$/),
    "square8_2p.npz",
  ]);

  for (const model of ["first", "second"]) {
    fs.writeFileSync(join(a.dir, "fetched"), model);
    fs.renameSync(join(a.dir, "fetched"), join(models, "candidate_square8_2p.pth"));
    const canonical = join(models, "canonical_square8_2p.pth");
    await eventually(() => fs.readFileSync(canonical, "utf8") === model || undefined);
  }
  expect(fs.readFileSync(join(models, "canonical_square8_2p.backup.pth"), "utf8")).toBe("first");
  expect((await getJson(`http://${A}:${loop.port}/`)).models).toHaveLength(3);
  expect((await getJson(`http://${a.at}/work/status`)).pending).toMatchObject([
    { work_type: "training", config: { board_type: "square8", num_players: 2 } },
  ]);
  expect(loop.stdout()).toContain("Queue at hard limit (1000/1000)");
  expect(loop.stderr()).not.toContain("Traceback");
});

const PATIENT = { RINGRIFT_P2P_MAX_FAILURES: "1000000" };
const NOT_ISOLATED = { RINGRIFT_P2P_ISOLATION_ENABLED: "0" };

it.each([
  ["with too few peers", NOT_ISOLATED, ""],
  ["that seems isolated", PATIENT, ""],
  ["behind NAT, whatever the limits", { ...PATIENT, ...NOT_ISOLATED }, "nat_blocked: true"],
])("kills a daemon %s, and starts its own", async (_, env, entry) => {
  const a = await leader(entry);
  await loopBeside(a, { ...OFTEN, ...env });
  await a.ended;
  await eventually(() => fs.existsSync(join(a.dir, "replaced")) || undefined);
  expect(a.stdout()).toContain("stop requested");
});

it("leaves the daemon alone with both limits lifted", async () => {
  const a = await leader();
  const loop = await loopBeside(a, { ...OFTEN, ...PATIENT, ...NOT_ISOLATED });
  await loop.logged("failed check 5");
  expect(a.stdout()).not.toContain("stop requested");
});

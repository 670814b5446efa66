import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { projectRoot } from "../../../cli/projectRoot";
import { planEdits } from "../../../lab/rehearsal/edits";

// These invented files have only the lines by which three faults are recognised.
const LOOPS = "scripts/p2p/loops/job_loops.py";
const PROMOTER = "app/coordination/auto_promotion_daemon.py";
const FILES = {
  "scripts/p2p_orchestrator.py": "",
  [LOOPS]:
    'class Puller:\n    def __init__(self):\n        super().__init__(\n            name="worker_pull",\n        )\n',
  [PROMOTER]: `async def scan(self, models_dir):
    await self._fetch_candidates_from_s3(models_dir)
    for candidate_path in []:
        decide(model_id=f"{config_key}_{model_stem}")
`,
};

let root: string;
const service = () => join(root, "ai-service");
const rehearse = (...args: string[]) =>
  spawnSync(process.execPath, [join(projectRoot(), "bin/fleet.js"), "lab", "rehearse", ...args], {
    encoding: "utf8",
  });

function write(file: string, text: string): void {
  mkdirSync(dirname(join(service(), file)), { recursive: true });
  writeFileSync(join(service(), file), text);
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "edits-"));
  for (const [file, text] of Object.entries(FILES)) write(file, text);
});
afterEach(() => rmSync(root, { recursive: true }));

it("prints a patch that git applies, after which no fault is left", () => {
  expect(planEdits(service()).found.map(({ id }) => id)).toEqual([
    "long-jobs",
    "wrong-name",
    "rating-scan",
  ]);
  const { stdout, status } = rehearse("--checkout", root, "--patch");
  expect(status).toBe(0);
  expect(readFileSync(join(service(), LOOPS), "utf8")).toBe(FILES[LOOPS]);

  const applied = spawnSync("git", ["apply"], { cwd: root, input: stdout, encoding: "utf8" });
  expect(applied).toMatchObject({ status: 0, stderr: "" });
  expect(readFileSync(join(service(), LOOPS), "utf8")).toContain(
    "            run_timeout=30000,\n",
  );
  expect(planEdits(service()).found).toEqual([]);
});

it("names a fault whose edit no longer fits, and keeps the other edits", () => {
  write(LOOPS, 'super().__init__(name="worker_pull")\n');
  const { stdout, stderr, status } = rehearse("--checkout", root, "--patch");
  expect(status).toBe(1);
  expect(stderr).toContain(`The patch lacks long-jobs, because ${LOOPS} has changed around it.`);
  expect(stdout.match(/^\+\+\+ .*/gm)).toEqual([`+++ b/ai-service/${PROMOTER}`]);
});

it("finds an announcement only where it holds the promotion's lock", () => {
  const file = "app/training/promotion_controller.py";
  const locked = "class C:\n    def _execute_promotion_locked(self, decision):\n        copy()\n";
  const announce = "        self._notify_promotion(decision)\n";
  write(file, `${locked}\n    def later(self, decision):\n${announce}`);
  expect(planEdits(service()).found.map(({ id }) => id)).not.toContain("held-lock");
  write(file, locked + announce);
  expect(planEdits(service()).files.get(file)?.after).toContain("\n        notifier.join(30)\n");
});

it("refuses bad input before it boots a lab", () => {
  write("app/training/train.py", "");
  const said = (...args: string[]) => {
    const { status, stderr } = rehearse(...args);
    return `${status} ${stderr}`;
  };
  expect(said("--checkout", root)).toMatch(/^2 --python: the checkout trains with torch/);
  expect(said("--rounds", "0")).toBe("2 --rounds: expected a positive integer, got 0\n");
  expect(said("--patch")).toBe("2 --patch needs --checkout\n");
});

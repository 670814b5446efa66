import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import { findFaults } from "../../../lab/rehearsal/edits";

// These invented files have only the lines by which five faults are recognised.
const LOOPS = "scripts/p2p/loops/job_loops.py";
const PROMOTER = "app/coordination/auto_promotion_daemon.py";
const FILES = {
  "scripts/p2p_orchestrator.py": "",
  "scripts/disk_monitor.py":
    'deprecated_dirs = [\n    "old",\n    os.path.join(ringrift_path, "data"),  # x\n]\n',
  "scripts/p2p/work_executors/training_executor.py":
    "def run():\n    model_file = folder / model_filename\n    if model_file.exists():\n        pass\n",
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

/** Applies the printed patch, and returns what was said beside it. */
function applyPatch(): string {
  const before = findFaults(service());
  const { stdout, stderr, status } = rehearse("--checkout", root, "--patch");
  expect([status, findFaults(service())]).toEqual([0, before]);
  const applied = spawnSync("git", ["apply"], { cwd: root, input: stdout, encoding: "utf8" });
  expect(applied).toMatchObject({ status: 0, stderr: "" });
  return stderr;
}

it("patches only the clean-up while the code has the scan of ratings, and says why", () => {
  expect(applyPatch()).toContain("do not fix long-jobs or old-candidate before");
  expect(findFaults(service())).toEqual([
    "long-jobs",
    "old-candidate",
    "wrong-name",
    "rating-scan",
  ]);
  expect(readFileSync(join(service(), PROMOTER), "utf8")).toBe(FILES[PROMOTER]);
});

it("patches all three without that scan", () => {
  write(PROMOTER, "");
  expect([applyPatch(), findFaults(service())]).toEqual(["", []]);
  expect(readFileSync(join(service(), LOOPS), "utf8")).toContain(
    "            run_timeout=30000,\n",
  );
});

it("prints no patch if one edit does not fit", () => {
  write(PROMOTER, "");
  write(LOOPS, 'super().__init__(name="worker_pull")\n');
  expect(rehearse("--checkout", root, "--patch")).toMatchObject({
    status: 1,
    stdout: "",
    stderr: expect.stringContaining(`No patch is printed, because ${LOOPS} has changed around`),
  });
  const { stdout } = rehearse("--checkout", root, "--patch", "--json");
  expect(JSON.parse(stdout)).toMatchObject({ unfit: ["long-jobs"], patch: "" });
});

it("takes a line that is commented out for mended", () => {
  write("scripts/disk_monitor.py", FILES["scripts/disk_monitor.py"].replace("os.", "# os."));
  expect(findFaults(service())).not.toContain("clean-up");
});

it("finds an announcement only where it holds the promotion's lock", () => {
  const file = "app/training/promotion_controller.py";
  const locked = "class C:\n    def _execute_promotion_locked(self, decision):\n        copy()\n";
  const announce = "        self._notify_promotion(decision)\n";
  write(file, `${locked}\n    def later(self, decision):\n${announce}`);
  expect(findFaults(service())).not.toContain("held-lock");
  write(file, locked + announce);
  expect(findFaults(service())).toContain("held-lock");
});

it("refuses bad input before it boots a lab", () => {
  write("app/training/train.py", "");
  const said = (...args: string[]) => {
    const { status, stderr } = rehearse(...args);
    return `${status} ${stderr}`;
  };
  expect(said("--checkout", root)).toMatch(/^2 --python: the checkout trains with torch/);
  expect(said("--rounds", "0")).toBe("2 --rounds: expected a positive integer, got 0\n");
  expect(said("--fill-disk", "80")).toBe("2 --fill-disk: expected 89 to 99, got 80\n");
  expect(said("--patch")).toBe("2 --patch needs --checkout\n");
});

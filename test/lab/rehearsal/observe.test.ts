import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sha256 } from "../../../components/host/digest";
import { projectRoot } from "../../../components/shared/projectRoot";

const checkout = mkdtempSync(join(tmpdir(), "observe-"));
afterAll(() => rmSync(checkout, { recursive: true }));

function rejectionWith(champion: string): string {
  const script = `import observe; print(observe.last_rejection("${sha256(champion)}"))`;
  const env = { ...process.env, PYTHONPATH: join(projectRoot(), "lab/rehearsal") };
  return execFileSync("python3", ["-Bc", script], { cwd: checkout, env, encoding: "utf8" }).trim();
}

it("reports the rejection of a candidate, but not that of the champion's own file", () => {
  mkdirSync(join(checkout, "data"));
  writeFileSync(join(checkout, "played.pth"), "a model");
  const rejection = { reason: "it has lost", model_path: "played.pth" };
  writeFileSync(join(checkout, "data/promotion_rejections.jsonl"), JSON.stringify(rejection));
  expect(rejectionWith("another model")).toBe("it has lost");
  expect(rejectionWith("a model")).toBe("None");
});

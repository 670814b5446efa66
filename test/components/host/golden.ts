import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Compares with a file under golden/; `UPDATE_GOLDEN=1 npx jest test/payload` rewrites them. */
export function expectGolden(name: string, content: string, folder = __dirname): void {
  const path = join(folder, "golden", name);
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(path, content);
  expect(content).toBe(readFileSync(path, "utf8"));
}

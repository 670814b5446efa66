/** Runs actionlint and zizmor on the workflow of `fleet init`, at its place in a team's repository, and on our own. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { run } from "../../lab/fleet/run";
import { describeUnless } from "../skip";
import { fleet } from "./inProcess";
import { findLinter, type LinterName } from "./workflowLinters";

const FILE = join(".github", "workflows", "fleet.yml");

const LINTERS: readonly {
  readonly name: LinterName;
  readonly args: (file: string) => readonly string[];
  /** The finding for a pull request's title used in a script. */
  readonly complaint: string;
}[] = [
  {
    name: "actionlint",
    // The result does not depend on other tools installed on the machine.
    args: (file) => ["-no-color", "-shellcheck=", "-pyflakes=", file],
    complaint: "is potentially untrusted",
  },
  {
    name: "zizmor",
    args: () => ["--offline", "--no-progress", "--color=never", ".github"],
    complaint: "template-injection",
  },
];

for (const { name, args, complaint } of LINTERS) {
  const linter = findLinter(name);
  const withLinter = describeUnless(linter === null && "it cannot be installed");
  withLinter(`${name} on the workflow for GitHub`, () => {
    let folder: string;
    const lint = async (cwd = folder, file = FILE) => {
      const { code, stdout, stderr } = await run([linter ?? "", ...args(file)], { cwd });
      return { code, said: code === 0 ? "" : stdout + stderr };
    };
    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), "workflow-"));
      expect(await fleet(["init", folder, "--yes"])).toMatchObject({ code: 0 });
    });
    afterAll(() => rmSync(folder, { recursive: true }));

    it("finds nothing in the generated workflow", async () => {
      expect(await lint()).toEqual({ code: 0, said: "" });
    });

    it("finds nothing in this repository's workflow", async () => {
      expect(await lint(projectRoot(), ".github/workflows/test.yml")).toEqual({
        code: 0,
        said: "",
      });
    });

    it("finds mistakes", async () => {
      const file = join(folder, FILE);
      const title = "echo ${{ github.event.pull_request.title }}";
      writeFileSync(file, readFileSync(file, "utf8").replace("run: npm ci", `run: ${title}`));
      expect((await lint()).said).toContain(complaint);
    });
  });
}

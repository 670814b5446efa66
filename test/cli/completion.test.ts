import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fromDebian } from "../payload/otherPrograms";
import { fleet, root } from "./run";

const project = mkdtempSync(join(tmpdir(), "completion-"));
const hosts = (...names: string[]): string =>
  `hosts:\n${names.map((name) => `  "${name}": { ssh_host: ${name.replace(/\W/g, "")}.example.com }\n`).join("")}`;
const FILES = {
  "Pulumi.yaml": "name: p2p\nruntime: nodejs\n",
  "Pulumi.prod.yaml": "config:\n  p2p:inventory: prod.yaml\n",
  "Pulumi.test.yaml": "environment: [shared]\nconfig:\n  p2p:inventory: test.yaml\n",
  "prod.yaml": hosts("hub-1", "hub-2", "gpu-1", "$(touch ran)"),
  "test.yaml": hosts("test-1"),
  "broken.yaml": "hosts: [",
};
const env = { PULUMI_STACK: "prod" };
const [NO_FILES, FILES_TOO] = [":4", ":0"];

beforeAll(() => {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(project, name), text);
  mkdirSync(join(project, "bin"));
  symlinkSync(join(root, "bin/fleet.js"), join(project, "bin/fleet"));
});
afterAll(() => rmSync(project, { recursive: true }));

it.each([
  ["roll", ["rollback", NO_FILES]],
  ["comp", ["completion", NO_FILES]],
  ["lab reh", ["rehearse", NO_FILES]],
  ["why --js", ["--json", NO_FILES]],
  ["completion ", ["bash", "zsh", "fish", NO_FILES]],
  ["why ", ["hub-1", "hub-2", "gpu-1", NO_FILES]],
  ["leader g", ["gpu-1", NO_FILES]],
  ["restart hub-1 --yes g", ["gpu-1", NO_FILES]],
  ["up --limit hub-1,g", ["hub-1,gpu-1", NO_FILES]],
  ["up --stack test --limit ", ["test-1", NO_FILES]],
  ["ssh --file test.yaml ", ["test-1", NO_FILES]],
  ["ssh hub-1 ", [NO_FILES]],
  ["lab break ", [NO_FILES]],
  ["ssh --file broken.yaml ", [NO_FILES]],
  ["ssh --file - ", [NO_FILES]],
  ["ssh -s missing ", [NO_FILES]],
  ["check ", [FILES_TOO]],
  ["why --file ", [FILES_TOO]],
])("completes `fleet %s`", (line, expected) => {
  const { code, stdout, stderr } = fleet(["complete", "--", ...line.split(" ")], "", project, env);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  expect(stdout.match(/^[^\t\n]+/gm)).toEqual(expected);
});

it("refuses an unknown shell", () => {
  const { code, stderr } = fleet(["completion", "csh"]);
  expect([code, stderr]).toEqual([2, expect.stringContaining("bash, zsh, fish")]);
});

const helpers = fromDebian(["bash-completion"]);

(helpers ? it : it.skip)("completes host names in bash, and runs none of them", () => {
  const script = `source ${helpers}/usr/share/bash-completion/bash_completion
source <(fleet completion bash)
COMP_LINE="fleet why " COMP_POINT=10 COMP_WORDS=(fleet why "") COMP_CWORD=2
$(complete -p fleet | sed 's/.*-F //')
echo "\${COMPREPLY[@]}"`;
  const { stdout } = spawnSync("bash", ["-c", script], {
    cwd: project,
    encoding: "utf8",
    env: { ...env, PATH: `${join(project, "bin")}:${process.env["PATH"]}` },
  });
  expect(stdout).toBe("hub-1 hub-2 gpu-1\n");
  expect(existsSync(join(project, "ran"))).toBe(false);
});

import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fromDebian } from "../payload/otherPrograms";
import { itUnless } from "../skip";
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
  ["up --y", ["--yes", NO_FILES]],
  ["preview --st", ["--stack", NO_FILES]],
  ["up --yes -s ", ["prod", "test", NO_FILES]],
  ["deploy --stack p", ["prod", NO_FILES]],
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

itUnless(!helpers && "needs bash-completion")(
  "completes host names in bash, and runs none of them",
  () => {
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
  },
);

const zsh = fromDebian(["zsh", "zsh-common"]);
const fish = fromDebian(["fish", "fish-common", "libpcre2-32-0"]);
const SHELLS = {
  bash: helpers && [
    "bash --norc -i",
    `source ${helpers}/usr/share/bash-completion/bash_completion; source <(fleet completion bash); bind -x '"\\C-t": echo "$READLINE_LINE" > typed; READLINE_LINE='`,
  ],
  zsh: zsh && [
    `$(find ${zsh} -path '*/bin/zsh') -di`,
    // With its default binding of Tab, zsh itself expands the current word, after any command.
    "autoload compinit; compinit -uD; source <(fleet completion zsh); show() { print -r -- $BUFFER > typed; BUFFER= }; zle -N show; bindkey -e '^T' show '^I' complete-word",
  ],
  fish: fish && [
    `env LD_LIBRARY_PATH=$(echo ${fish}/usr/lib/*-gnu) ${fish}/usr/bin/fish -i`,
    "fleet completion fish | source; bind \\ct 'commandline > typed; commandline \"\"'",
  ],
};
const COMPLETED = {
  "fleet roll": "fleet rollback",
  "fleet up --limit hub-1,g": "fleet up --limit hub-1,gpu-1",
  "fleet up --limit=g": "fleet up --limit=gpu-1",
  "fleet check bro": "fleet check broken.yaml",
  "fleet status > bro": "fleet status > broken.yaml",
};
const DANGEROUS = [
  "fleet import ssh_config > prod.yaml",
  "fleet status 2>ran --js",
  'fleet silence hub-1 2h "after $(touch ran) `touch ran`" --st',
  "fleet why (touch ran) g",
  'fleet up --limit "$(:>ran)",g',
  "fleet up --x$(:>ran)=",
];

for (const [name, words] of Object.entries(SHELLS))
  itUnless(!words && `needs ${name}`)(
    `completes with Tab in ${name}, which writes and runs nothing`,
    () => {
      rmSync(join(project, "ran"), { force: true });
      const home = mkdtempSync(join(project, "home-"));
      // The shells are unpacked and not installed, so zsh has to be told where its parts are.
      writeFileSync(
        join(home, ".zshenv"),
        `module_path=(${zsh}/usr/lib/*/zsh/*) fpath=(${zsh}/usr/share/zsh/functions/**/*(/))`,
      );
      // Without this folder, fish reads all manual pages in the background.
      mkdirSync(join(home, ".local/share/fish/generated_completions"), { recursive: true });
      const lines = [...DANGEROUS, ...Object.keys(COMPLETED)];
      const { stdout, stderr } = spawnSync(
        "python3",
        [join(__dirname, "pressTab.py"), ...(words || []), ...lines],
        {
          cwd: project,
          encoding: "utf8",
          env: {
            ...env,
            HOME: home,
            TERM: "xterm",
            PATH: `${join(project, "bin")}:${process.env["PATH"]}`,
          },
        },
      );
      expect(stderr).toBe("");
      expect(existsSync(join(project, "ran"))).toBe(false);
      expect(readFileSync(join(project, "prod.yaml"), "utf8")).toBe(FILES["prod.yaml"]);
      expect((JSON.parse(stdout) as string[]).slice(DANGEROUS.length)).toEqual(
        Object.values(COMPLETED),
      );
    },
  );

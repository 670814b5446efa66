/** Checks the shell texts that can reach a Mac. nodeFolder.test.ts has those of a node's folder. */

import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as operator from "../../../components/host/operatorText";
import { withProxy } from "../../../components/host/proxy/proxyShell";
import * as remote from "../../../components/host/remoteText";
import { elevated } from "../../../components/host/shell";
import { readSource } from "../../../components/host/sources";
import { type FactsRequest } from "../../../components/host/spec";
import { projectRoot } from "../../../components/shared/projectRoot";
import { findExecutable } from "../../../components/shared/pulumiFiles/executables";
import { applesShell } from "../../../lab/mac/files";
import { knownMistakes, mistakesIn } from "../../applesShell";
import { eventually } from "../../eventually";
import { itUnless } from "../../skip";

const request = { node: "h1" } as FactsRequest;
const sources = ["components", "payload", "cli"].flatMap((top) =>
  readdirSync(join(projectRoot(), top), { recursive: true, encoding: "utf8" }).map((path) =>
    join(top, path),
  ),
);

describe("the rules for bash 3.2", () => {
  const SAMPLES: [string, boolean][] = [
    ["x=$(case a in a) echo;; esac)", false],
    ['x="$(case a in (b) ;; *) echo;; esac)"', false],
    ["x=$(cat <<END\nit's\nEND\n)", false],
    ["case a in a) echo;& b) echo;; esac", false],
    ["echo |& cat", false],
    ["cat <(echo)", false],
    ["x=a; echo ${x^^}", false],
    ['x=$(case a in (a) echo ")" $((1 + 1));; esac)', true],
    [`case $(echo "it's") in a) echo;; esac`, true],
  ];

  it.each(SAMPLES)("accept %j: %s", (text, isRight) => {
    expect(knownMistakes(text).length === 0).toBe(isRight);
  });

  itUnless(!applesShell() && "SH32 names no bash 3.2")("agree with that shell", () => {
    const runs = (text: string) => spawnSync(applesShell() ?? "", ["-c", text]).stderr.length === 0;
    expect(SAMPLES.map(([text]) => [text, runs(text)])).toEqual(SAMPLES);
  });
});

describe("bash 3.2 can parse", () => {
  const proxied = withProxy(remote.stageScript(), undefined);

  it.each([
    ...Object.entries(remote.installCommands()),
    ["stage with a mirror", remote.stageScript({}, "http://mirror").command],
    ["the proxy's command", proxied.command],
    ["the proxy's first line", proxied.stdin.split("\n")[0] ?? ""],
    ["the probe", remote.probeScript(request).command],
    ["the brief probe", remote.briefProbeScript(request).command],
    ["the resident agent", remote.residentRequest("facts", "{}").command],
    ["exec", operator.boundToLogin("true")],
    ["logs", operator.logsText(1, true, "loop")],
    ["the renewal of keys", operator.renewHostKeysText()],
    ...sources
      .filter((path) => path.endsWith(".sh"))
      .map((path) => [path, readSource(path).replace(/\{\{\w+\}\}/g, " word")]),
  ])("%s", (_, text) => expect(mistakesIn(text)).toEqual([]));

  it("each command substitution with a case in any other source", () => {
    const texts = sources.filter((path) => /\.(ts|py)$/.test(path)).map((path) => readSource(path));
    const found = texts.filter((text) => /\besac\b/.test(text)).flatMap(knownMistakes);
    expect(found.filter((part) => /\bcase \S+ in\s[^(]*\)$/.test(part))).toEqual([]);
  });
});

describe("with bash as sh, and without setsid", () => {
  let folder: string;
  const run = (script: string, more = {}) => {
    const env = { PATH: folder, SHELL: join(folder, "sh"), ...more };
    // bash would take a socket on its stdin for a remote login.
    const done = spawnSync(env.SHELL, ["-c", script], { env, stdio: ["ignore", "pipe", "pipe"] });
    return [done.status, String(done.stdout), String(done.stderr)];
  };
  const program = (name: string, text: string) =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "on-mac-"));
    symlinkSync(applesShell() ?? "/bin/bash", join(folder, "sh"));
    for (const name of "cat cp env ls mkdir mktemp mv rm rmdir sed sleep ssh-keygen tr uname".split(
      " ",
    ))
      symlinkSync(findExecutable(name, process.env["PATH"]) ?? name, join(folder, name));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it.each([
    ["echo out; echo own >&2", [0, "out\n", "own\n"]],
    ["kill -9 $$", [137, "", ""]],
  ])("exec prints no notice about the job %s", (command, expected) => {
    expect(run(operator.boundToLogin(command))).toEqual(expected);
  });

  it("sudo is not asked for a timeout that only the login has", () => {
    program("id", "echo 501");
    program("timeout", "exit 1");
    // Like a Mac's, this sudo finds no timeout on its PATH.
    program("sudo", 'shift; [ "$1" != timeout ] && exec "$@"');
    expect(run([...elevated("prepare", 60), '"$@" echo ran'].join("\n"))).toEqual([0, "ran\n", ""]);
  });

  it("the old host keys come back after a renewal that nobody confirms", async () => {
    const key = join(folder, "ssh_host_ed25519_key");
    execFileSync("ssh-keygen", ["-q", "-N", "", "-t", "ed25519", "-f", key]);
    const state = () => run(`ls "${folder}"; cat "${key}"`)[1];
    rmSync(join(folder, "sleep"));
    program("sleep", 'while [ -e "$KEYS/wait" ]; do /bin/sleep 0.1; done');
    const before = state();
    writeFileSync(join(folder, "wait"), "");
    const script = readSource("components/host/templates/renew-host-keys.sh");
    const result = run(script, { KEYS: folder, SSHD_PID: join(folder, "none") });
    expect(result).toEqual([0, expect.stringMatching(/^ssh-ed25519 /), ""]);
    expect(before).not.toContain(run(`cat "${key}"`)[1]);
    rmSync(join(folder, "wait"));
    expect(await eventually(() => state() === before || undefined)).toBe(true);
  });
});

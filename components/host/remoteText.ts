import { deflateSync } from "node:zlib";
import { agentDir, packAgent } from "./agent";
import { type Facts, NOTHING_FOUND } from "./facts";
import { HAS_PYTHON, installPython } from "./installPython";
import { echo, elevated, limited, orLastWords, PYTHON, START_FILE, SUDO } from "./shell";
import { type FactsRequest } from "./spec";

/**
 * The texts that a host's login shell gets. Whatever that shell is, sh does the work. The scripts hold no single quote,
 * which is all the quoting that is needed, and are one line: csh ends a quoted text where the line ends.
 */

/** A phase that the staged agent runs. `disarm` is how the controller stops a dead-man timer. */
export type Phase =
  "prepare" | "secrets" | "join" | "activate" | "disarm" | "rollback" | "restart" | "drain";

/** A command and what to write to its stdin. */
export interface RemoteScript {
  readonly command: string;
  readonly stdin: string;
}

/** An empty line on stderr as a sign of life: a busy host takes seconds to start Python, which then sends one every second (boot.py). */
const ALIVE = "print(file=sys.stderr,flush=True)";

/** Unpacks the agent, `p`, and runs boot.py, its first part. Neither base64 nor json: they take longer to load than to do this. */
const START =
  "import binascii,zlib;s=zlib.decompress(binascii.a2b_base64(p)).decode();exec(s.split(chr(0))[0])";

/** Runs the agent from memory: the first line of stdin is the packed agent, the rest is the phase's input. */
const FROM_MEMORY = `import sys;${ALIVE};p=sys.stdin.readline().strip();${START}`;

/**
 * The same from a file, the second argument; exits with 75 unless it ends like the third. That end is the checksum of the
 * whole, which unpacking compares.
 */
const FROM_FILE = `import sys;${ALIVE};p=open(sys.argv[2]).read();p.endswith(sys.argv[3]) or sys.exit(75);${START}`;

/** For a look, which needs nothing but Python's own library: no start-up files of packages on the host are run. */
const PYTHON_ALONE = `${PYTHON} -S`;

export function throughSh(lines: readonly string[]): string {
  const script = lines.reduce((text, line) => `${text}${/ then$/.test(text) ? " " : "; "}${line}`);
  if (script.includes("'")) throw new Error("the script must not contain a single quote");
  return `exec sh -c '${script}'`;
}

/** zlib and base64 of a staged content. */
export function packContent(text: string): string {
  return deflateSync(text, { level: 9 }).toString("base64");
}

/**
 * Brings the agent, and Python where there is none, outside of any state: it is the same for every host
 * and far larger than what is said to one. Content-addressed and idempotent; `prepare`, `secrets` and
 * `activate` run what it installed. Only for hosts that are about to be changed: it writes.
 * @param contents digest → packed content of the files that are `staged`
 * @param aptMirror `p2p:aptMirror`, for Python
 * @param allowDowngrade a host of a newer format gets this version's, instead of refusing
 */
export function stageScript(
  contents: Readonly<Record<string, string>> = {},
  aptMirror: string | null = null,
  allowDowngrade = false,
): RemoteScript {
  const command = throughSh([
    ...elevated("stage", 300),
    ...installPython(aptMirror !== null),
    `"$@" ${PYTHON} -IBc "${FROM_MEMORY}" stage`,
    orLastWords(),
  ]);
  const { packed, digest } = packAgent();
  const mirror = aptMirror === null ? "" : `${aptMirror.replace(/\s/g, " ")}\n`;
  const request = { digest, contents, ...(allowDowngrade && { allowDowngrade }) };
  return { command, stdin: `${mirror}${packed}\n${JSON.stringify(request)}\n` };
}

/** The same on a host that has this very agent, which then is neither sent nor compiled again. */
export function briefStageScript(contents: Readonly<Record<string, string>>): RemoteScript {
  const request = { digest: packAgent().digest, contents };
  return { command: phaseText("stage"), stdin: `${JSON.stringify(request)}\n` };
}

/** Text of a command that runs the staged agent; its spec comes as JSON on stdin. Short, because the state has it twice. */
export function phaseText(phase: Phase | "stage"): string {
  const orElse = echo({ phase, ok: false, error: "the agent was not staged" });
  // The file ends with code 0 whenever it could be read.
  return throughSh([`sh ${agentDir()}/${START_FILE} ${phase}||${orElse}`]);
}

/** The same in sh. */
const SIGN_OF_LIFE = "echo >&2";

/** Uses sudo where it needs no password. */
function asRoot(seconds: number): readonly string[] {
  return [
    `set --`,
    // sudo prints on stderr why it refuses.
    `if [ "$(id -u)" != 0 ] && ${SUDO} true; then set -- ${SUDO}; fi`,
    limited(seconds, 2),
  ];
}

/**
 * What a probe runs: the agent's `facts` phase from memory. Nothing is written on the host.
 * @param seconds after which the host itself ends it
 */
export function probeScript(request: FactsRequest, seconds = 20): RemoteScript {
  const command = throughSh([
    SIGN_OF_LIFE,
    ...asRoot(seconds),
    `"$@" ${PYTHON_ALONE} -IBc "${FROM_MEMORY}" facts && exit`,
    `r=$?; [ $r != 124 ] && [ $r != 137 ] && ! ${HAS_PYTHON} || exit $r`,
    `init=none; ! grep -qs "^supervisord" /proc/[0-9]*/comm || init=supervisord`,
    `[ ! -d /run/systemd/system ] || init=systemd; [ "$(uname -s)" != Darwin ] || init=launchd`,
    echo(factsWithoutPython(request.node)),
  ]);
  return { command, stdin: `${packAgent().packed}\n${JSON.stringify(request)}\n` };
}

/**
 * The same on a host that has this very agent, which then need not be sent: 60 KB for each of many hosts. Gives no facts
 * where it has not.
 */
export function briefProbeScript(request: FactsRequest, seconds = 20): RemoteScript {
  const file = `${agentDir()}/packed`;
  const command = throughSh([
    `[ -r ${file} ] || exit 75`,
    SIGN_OF_LIFE,
    ...asRoot(seconds),
    `exec "$@" ${PYTHON_ALONE} -IBc "${FROM_FILE}" facts ${file} ${packAgent().packed.slice(-8)}`,
  ]);
  return { command, stdin: `${JSON.stringify(request)}\n` };
}

/** Facts of a host without Python; sh expands the variables. */
function factsWithoutPython(node: string): Facts {
  return {
    at: "$(date -u +%Y-%m-%dT%H:%M:%SZ)",
    // A shell expands this text, so unusual names are left out.
    node: /^[\w.-]*$/.test(node) ? node : "",
    agent: null,
    elevated: false,
    user: "$(id -un)",
    hostname: "$(uname -n)",
    os: "$(uname -s)",
    arch: "$(uname -m)",
    init: "$init" as Facts["init"],
    container: false,
    bootId: "",
    uptimeSeconds: 0,
    cores: 0,
    tun: false,
    python: null,
    ...NOTHING_FOUND,
    error: "python3 is missing",
  };
}

/** The commands of a run, for a machine that installs itself from a bundle or a folder. */
export function installCommands(): Record<string, string> {
  return {
    stage: stageScript().command,
    prepare: phaseText("prepare"),
    secrets: phaseText("secrets"),
    activate: phaseText("activate"),
    disarm: phaseText("disarm"),
  };
}

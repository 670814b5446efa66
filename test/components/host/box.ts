import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RemoteScript } from "../../../components/host/remoteText";
import { canRun } from "./tools";

const ROOT = join(__dirname, "..", "..", "..");
const WHEELS = join(ROOT, ".cache", "test-wheels-2");

/**
 * A temporary host: this machine's files under an overlay, with its own processes and loopback, without systemd and
 * network. Like a rented container, it has no supervisor, and /root/onstart.sh is run at start.
 */
export class Box {
  private constructor(
    private readonly outer: ChildProcess,
    private readonly pid: number,
    private readonly dir: string,
  ) {}

  /** The reason why no box can be created here; null if it can. */
  static obstacle(): string | null {
    if (process.getuid?.() !== 0) return "needs root";
    if (!canRun("unshare", ["-m", "-p", "-f", "-n", "true"])) return "needs namespaces";
    return fetchWheels() ? null : "needs pip and a package index, once";
  }

  /** @param mounts place in the box → folder of this machine, read-only */
  static async create(mounts: Readonly<Record<string, string>> = {}): Promise<Box> {
    const dir = mkdtempSync(join(tmpdir(), "p2p-box-"));
    // The size is only a limit. By default it is half of the memory, in which the agent may find no room for torch.
    const script = `
set -e
mount -t tmpfs -o size=64g none "$0"; mkdir "$0/up" "$0/work" "$0/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$0/up,workdir=$0/work" "$0/root"
cd "$0/root"
mount -t proc proc proc; mount -t tmpfs none tmp; mount -t tmpfs none run; mount --rbind /dev dev
ip link set lo up
mkdir tmp/wheels; cp "$1"/*.whl tmp/wheels
mkdir -p srv/ringrift; cp -r "$2" srv/ringrift/ai-service
# Like a bare Debian: no pip anywhere, and nothing of ours.
rm -rf usr/lib/python3/dist-packages/pip* usr/lib/python3.*/ensurepip usr/share/python-wheels
rm -rf etc/ringrift opt/ringrift-p2p; rm -f root/onstart.sh
printf '#!/bin/bash\\nsleep 1\\n' > root/onstart.sh; chmod 755 root/onstart.sh
shift 2; while [ $# != 0 ]; do mkdir -p ".$1"; mount --bind -o ro "$2" ".$1"; shift 2; done
# Before this, a command would run on the machine's own files.
exec chroot . env -i PATH=/usr/bin:/bin sh -c 'echo ready; exec sleep infinity'`;
    const args = ["-m", "-p", "-f", "-n", "--propagation", "private", "--kill-child", "bash", "-c"];
    const daemon = join(__dirname, "fixtures", "daemon");
    const outer = spawn(
      "unshare",
      [...args, script, dir, WHEELS, daemon, ...Object.entries(mounts).flat()],
      {
        stdio: ["ignore", "pipe", "pipe"],
      },
    );
    let complaints = "";
    outer.stderr?.on("data", (chunk) => (complaints += String(chunk)));
    await new Promise<void>((resolve, reject) => {
      outer.stdout?.once("data", () => resolve());
      outer.once("exit", (code) => reject(new Error(`the box ended with ${code}: ${complaints}`)));
    });
    const children = readFileSync(`/proc/${outer.pid}/task/${outer.pid}/children`, "utf8");
    return new Box(outer, Number(children.trim()), dir);
  }

  /** Output of sh in the box, from stdout and stderr; throws if it fails. */
  sh(script: string, input = ""): string {
    return this.exec({ command: script, stdin: input });
  }

  /** Runs a remote command with this stdin, as a login shell would. */
  exec({ command, stdin }: RemoteScript): string {
    const environment = { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" };
    const namespaces = ["-t", String(this.pid), "-m", "-p", "-n", "-r", "-w"];
    const done = spawnSync("nsenter", [...namespaces, "sh", "-c", command], {
      input: stdin,
      env: environment,
      encoding: "utf8",
    });
    if (done.status !== 0) throw new Error(`exit ${done.status}: ${done.stdout}${done.stderr}`);
    return done.stdout + done.stderr;
  }

  /** Returns the path by which this machine reaches a file of the box. */
  pathOf(file: string): string {
    return `/proc/${this.pid}/root${file}`;
  }

  /** Paths outside of /tmp, /run and /dev that have changed since the box was created, sorted. */
  changed(): string[] {
    // The overlay's upper layer is visible only in the box's mount namespace.
    const list = spawnSync(
      "nsenter",
      ["-t", String(this.outer.pid), "-m", "find", join(this.dir, "up"), "-type", "f"],
      { encoding: "utf8" },
    );
    return list.stdout
      .split("\n")
      .filter((path) => path !== "")
      .map((path) => path.slice(join(this.dir, "up").length))
      .sort();
  }

  async destroy(): Promise<void> {
    const ended = new Promise((resolve) => this.outer.once("exit", resolve));
    process.kill(this.pid, "SIGKILL");
    await ended;
    rmSync(this.dir, { recursive: true, force: true });
  }
}

/** supervisor and pip are real; the daemon's packages are empty modules. */
function fetchWheels(): boolean {
  const names = existsSync(WHEELS) ? readdirSync(WHEELS) : [];
  if (names.some((name) => name.startsWith("supervisor-")) && names.length >= 7) return true;
  mkdirSync(WHEELS, { recursive: true });
  const download = ["-m", "pip", "download", "-q", "--no-deps", "-d", WHEELS, "supervisor", "pip"];
  if (!canRun("python3", download)) return false;
  const stand = ["psutil=psutil", "PyYAML=yaml", "aiohttp=aiohttp", "pydantic=pydantic=2.0"];
  const script = join(__dirname, "fixtures", "makeWheels.py");
  execFileSync("python3", [script, WHEELS, ...stand, "aiohttp_socks=aiohttp_socks"]);
  return true;
}

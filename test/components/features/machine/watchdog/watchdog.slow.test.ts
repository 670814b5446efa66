// The real starter and watchdog beside a small HTTP server on loopback.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  starterScript,
  watchdogProgram,
} from "../../../../../components/features/machine/watchdog/part";
import { hangFact } from "../../../../../components/host/facts/hang";
import { eventually } from "../../../../eventually";
import { cleanUp, freePort } from "../../paths/forwarders";

const PYTHON = execFileSync("python3", ["-c", "import sys; print(sys.executable, end='')"], {
  encoding: "utf8",
});

// Answers twice, runs the given statement, and answers again. Prints a dot for each answer.
const DAEMON = `
import os, socket, subprocess, sys, time
port, status, before, after = sys.argv[1:]
exec(before)
server = socket.create_server(("127.0.0.1", int(port)))
def answer():
    link = server.accept()[0]
    try:
        link.recv(1000)
        link.sendall(b"HTTP/1.0 %s X\\r\\n\\r\\n" % status.encode())
    except OSError:
        pass
    link.close()
    print(end=".", flush=True)
answer(); answer()
exec(after)
while True:
    answer()
`;

const started: ChildProcess[] = [];
const folders: string[] = [];

afterAll(cleanUp);
afterEach(() => {
  for (const child of started.splice(0)) child.kill("SIGKILL");
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
});

function install(limits: object = {}): string {
  const folder = mkdtempSync(join(tmpdir(), "watchdog-"));
  folders.push(folder);
  writeFileSync(join(folder, "watchdog.py"), watchdogProgram());
  const settings = { seconds: 1, startSeconds: 60, ...limits };
  writeFileSync(join(folder, "settings.json"), JSON.stringify(settings));
  return folder;
}

async function start({ folder = install(), before = "", after = "", status = "200" }) {
  const port = String(await freePort());
  const starter = [starterScript(PYTHON), join(folder, "watchdog.py"), folder, "127.0.0.1", port];
  const daemon = [PYTHON, "-c", DAEMON, port, status, before, after];
  const child = spawn("/bin/sh", ["-c", ...starter, ...daemon], { detached: true, cwd: folder });
  started.push(child);
  let output = "";
  let log = "";
  child.stdout.on("data", (data) => (output += String(data)));
  child.stderr.on("data", (data) => (log += String(data)));
  // The watchdog and the jobs hold the pipes too, so this waits for all of them to end.
  const closed = once(child, "close").then(([, signal]) => signal as string | null);
  const record = join(folder, "restarts.json");
  return {
    child,
    closed,
    log: () => log,
    restarts: () =>
      existsSync(record) ? hangFact.parse(JSON.parse(readFileSync(record, "utf8")))?.restarts : [],
    async answers(count: number) {
      while (output.length < count) {
        expect(child.signalCode ?? child.exitCode).toBeNull();
        await sleep(50);
      }
    },
  };
}

const watchdogOf = (folder: string): number =>
  Number(
    execFileSync("pgrep", ["-f", `ISB ${folder}/watchdog.py ${folder}`], { encoding: "utf8" }),
  );

jest.setTimeout(120_000);

test.each([
  ["stopped", "os.killpg(0, 19)"],
  ["blocked", "subprocess.Popen(['sleep', '600']); time.sleep(600)"],
  ["spinning", "while time.process_time() < 20: pass"],
])(
  "a %s daemon is killed with its process group, and the cause is recorded",
  async (cause, after) => {
    const daemon = await start({ after });
    expect(await daemon.closed).toBe("SIGKILL");
    expect(daemon.restarts()).toMatchObject([{ cause, starting: false }]);
    expect(daemon.log()).toContain(`(${cause}); killing the daemon`);
  },
);

test("a start that never listens is killed, and the next start gets twice as long", async () => {
  const folder = install({ startSeconds: 2 });
  const first = await start({ folder, before: "time.sleep(600)" });
  expect(await first.closed).toBe("SIGKILL");
  const second = await start({ folder, before: "time.sleep(600)" });
  await second.closed;
  expect(second.log()).toContain("no answer for 4 s");
  expect(second.restarts()).toMatchObject([{ starting: true }, { starting: true }]);
  await start({ folder });
  await eventually(() => {
    expect(readFileSync(join(folder, "restarts.json"), "utf8")).toContain('"failedStarts": 0');
    return true;
  });
});

test("a daemon that is starved of CPU is left alone", async () => {
  // It shares one CPU with busy loops for three times the limit, at the lowest priority.
  const after = `
os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
end = time.monotonic() + 3
loop = "import time\\nwhile time.monotonic() < %f: pass" % end
loops = [subprocess.Popen([sys.executable, "-ISc", loop]) for _ in range(3)]
os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
while time.monotonic() < end: pass`;
  const daemon = await start({ after });
  await daemon.answers(5);
  expect(daemon.restarts()).toEqual([]);
});

test("slow answers and errors are signs of life", async () => {
  // Each answer takes many check intervals, and those to abandoned requests are lost.
  const after = `
for _ in range(4):
    time.sleep(0.8)
    server.settimeout(0)
    try:
        while True: answer()
    except BlockingIOError:
        server.settimeout(None)
print(end="." * 10000, flush=True)`;
  const daemon = await start({ folder: install({ seconds: 2 }), after, status: "503" });
  await daemon.answers(10_000);
  expect(daemon.restarts()).toEqual([]);
});

test("time in which the whole machine was frozen does not count", async () => {
  const folder = install({ seconds: 2 });
  const daemon = await start({ folder });
  await daemon.answers(3);
  const watchdog = watchdogOf(folder);
  daemon.child.kill("SIGSTOP");
  await sleep(400);
  // Repeated, because the watchdog resumes itself.
  for (const end = Date.now() + 2500; Date.now() < end; await sleep(20))
    process.kill(watchdog, "SIGSTOP");
  process.kill(watchdog, "SIGCONT");
  await sleep(200);
  daemon.child.kill("SIGCONT");
  await daemon.answers(30);
  expect(daemon.restarts()).toEqual([]);
});

test("a signal that stops the whole service does not stop the watchdog for long", async () => {
  const folder = install();
  const daemon = await start({ folder });
  await daemon.answers(3);
  process.kill(watchdogOf(folder), "SIGSTOP");
  daemon.child.kill("SIGSTOP");
  expect(await daemon.closed).toBe("SIGKILL");
});

test("the watchdog is not the daemon's child, has no secrets, and ends with it", async () => {
  const folder = install();
  const daemon = await start({ folder });
  await daemon.answers(3);
  const proc = `/proc/${watchdogOf(folder)}`;
  expect(readFileSync(`${proc}/status`, "utf8")).not.toContain(`PPid:\t${daemon.child.pid}\n`);
  expect(readFileSync(`${proc}/environ`, "utf8")).toBe("");
  daemon.child.kill("SIGTERM");
  expect(await daemon.closed).toBe("SIGTERM");
  expect(daemon.log()).toBe("");
});

test("without its settings the watchdog does nothing, and without its program the daemon starts", async () => {
  for (const file of ["settings.json", "watchdog.py"]) {
    const folder = install({ startSeconds: 1 });
    rmSync(join(folder, file));
    const daemon = await start({ folder, before: "time.sleep(2); sys.exit(7)" });
    await daemon.closed;
    expect([daemon.child.exitCode, daemon.log()]).toEqual([7, ""]);
  }
});

it("writes to the daemon's volume, and so clears the mark of a quota", async () => {
  const folder = install({ seconds: 60 });
  const mark = join(folder, "over-quota@data");
  mkdirSync(join(folder, "data"));
  writeFileSync(mark, "");
  await start({ folder });
  await eventually(() => expect(existsSync(mark)).toBe(false) ?? true);
});

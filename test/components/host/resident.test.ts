/** The resident agent behind OpenSSH's own server, which allows one session at a time. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";
import { withConnectionPool } from "../../../components/ssh/connectionPool";
import { NOT_TAKEN } from "../../../components/ssh/resident";
import { runOnHost } from "../../../components/ssh/runOnHost";
import { type Connection } from "../../../hosts/plan/types";
import { eventually } from "../../eventually";
import { describeWithSshd, type RealSshd, startRealSshd } from "../ssh/realSshd";
import { answer, connectionTo, makeKeys, pinOf, startServer } from "../ssh/sshServer";

const folder = mkdtempSync(join(tmpdir(), "resident-"));
const [key, packed, program] = ["key", "packed", "main.py"].map((name) => join(folder, name)) as [
  string,
  string,
  string,
];
const operator = makeKeys();
const command = `PYTHONPATH=${join(projectRoot(), "payload")} exec /usr/bin/python3 -B ${program}`;

beforeAll(() => {
  writeFileSync(key, operator.private, { mode: 0o600 });
  writeFileSync(join(folder, "authorized"), operator.public);
  writeFileSync(packed, "");
  // Each request is a line of Python, which the forked child runs.
  const lines = ["import os, signal, sys, time", "from agent import resident"];
  const serve = [`resident.next_command("${packed}")`, "exec(sys.stdin.read())"];
  writeFileSync(program, [...lines, ...serve].join("\n"));
});
afterAll(() => rmSync(folder, { recursive: true }));

async function ask(
  connection: Connection,
  python: string,
  { phase = "activate", seconds = 60, deadline = 60_000 } = {},
) {
  const stdin = `${phase} ${seconds} ${python}\n`;
  const result = await runOnHost(connection, { command, stdin, isResident: true, deadline });
  return result.ok ? { code: result.code, stdout: result.stdout.trim() } : { failure: result.kind };
}

function isRunning(pid: string | undefined): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
  } catch {
    return false;
  }
}

describeWithSshd("the resident agent", () => {
  let sshd: RealSshd;
  let host: Connection;
  const agent = async () => (await ask(host, "print(os.getppid())")).stdout;

  beforeAll(async () => {
    sshd = await startRealSshd(`AuthorizedKeysFile ${folder}/authorized`, "MaxSessions 1");
    host = sshd.connection(key);
  });
  afterAll(() => sshd.stop());

  it("starts once for a connection, shares no state between commands, and ends with its session", async () => {
    const pid = await withConnectionPool(async () => {
      const first = await agent();
      await ask(host, "sys.left = 1");
      expect(await ask(host, "print(hasattr(sys, 'left'))")).toEqual({ code: 0, stdout: "False" });
      expect([await agent(), isRunning(first)]).toEqual([first, true]);
      return first;
    });
    await eventually(() => !isRunning(pid) || undefined);
  });

  it("gives up the only session for another command, and starts again afterwards", () =>
    withConnectionPool(async () => {
      const first = await agent();
      const other = await runOnHost(host, { command: "echo other", stdin: "", deadline: 60_000 });
      expect(other).toMatchObject({ stdout: "other\n" });
      expect(await agent()).toMatch(new RegExp(`^(?!${first}$)\\d+$`));
    }));

  it("ends a command at its time limit, with a verdict, and takes the next one", () =>
    withConnectionPool(async () => {
      const first = await agent();
      const { stdout = "" } = await ask(host, "time.sleep(600)", { seconds: 1 });
      expect(JSON.parse(stdout)).toEqual({
        phase: "activate",
        ok: false,
        error: "the agent ended with code 124 (124: out of time)",
      });
      const stubborn = "signal.signal(15, signal.SIG_IGN); time.sleep(600)";
      expect(await ask(host, stubborn, { phase: "facts", seconds: 1 })).toMatchObject({
        code: 124,
      });
      expect(await agent()).toBe(first);
    }));

  it("finishes a command whose session is lost, and shows it in the list of processes", () =>
    withConnectionPool(async () => {
      const [first, go] = [await agent(), join(folder, "go")];
      const waits = `os.system("until [ -e ${go} ]; do sleep 0.1; done; echo done > ${go}")`;
      expect(await ask(host, waits, { deadline: 1000 })).toEqual({ failure: "no-answer" });
      expect(execFileSync("ps", ["-o", "args=", "--ppid", first ?? ""]).toString()).toContain(
        `${folder} activate`,
      );
      writeFileSync(go, "");
      await eventually(() => !isRunning(first) || undefined);
      expect(readFileSync(go, "utf8")).toBe("done\n");
    }));

  it("runs nothing once its code has been replaced", () =>
    withConnectionPool(async () => {
      await agent();
      writeFileSync(packed, "another version");
      expect(await ask(host, "print('ran')")).toEqual({ code: NOT_TAKEN, stdout: "" });
      expect(await ask(host, "print('ran')")).toEqual({ code: 0, stdout: "ran" });
    }));

  it("does not call a command that has begun untaken if the agent is killed", async () => {
    const result = await ask(host, "os.kill(os.getppid(), 9); print('ran')");
    expect(result).toEqual({ code: null, stdout: "ran" });
  });
});

it("answers through a gateway that holds the input back until it ends", async () => {
  const hostKeys = makeKeys();
  const run = answer("\0begin\nanswer\n\0end 0\n");
  const server = await startServer({ address: "127.0.0.1", hostKeys: [hostKeys], operator, run });
  const connection = connectionTo("127.0.0.1", server.port, pinOf(hostKeys), key);
  expect(await ask(connection, "")).toEqual({ code: 0, stdout: "answer" });
  await server.close();
});

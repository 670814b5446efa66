import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { boundToLogin, logsText } from "../../../components/host/operatorText";
import { readSource } from "../../../components/host/sources";
import { eventually } from "../../eventually";

const sh = (command: string, input = "") =>
  spawnSync("sh", ["-c", command], { input, encoding: "utf8" });

/** A zombie process has an empty command line. */
const isRunning = (pid: string): boolean =>
  existsSync(`/proc/${pid}`) && readFileSync(`/proc/${pid}/cmdline`, "utf8") !== "";

describe("boundToLogin", () => {
  const folder = mkdtempSync(join(tmpdir(), "bound-"));
  const pidFile = join(folder, "pid");
  let login: ChildProcess | undefined;
  afterAll(() => {
    login?.kill("SIGKILL");
    rmSync(folder, { recursive: true });
  });

  it("passes input, output and exit code of the command", () => {
    const { status, stdout, stderr } = sh(
      boundToLogin(`tr a-z A-Z; echo "it's" >&2; exit 7`),
      "hello",
    );
    expect([status, stdout, stderr]).toEqual([7, "HELLO", "it's\n"]);
  });

  it("ends the command and its child processes when the login ends", async () => {
    // The outer shell stands in for the login's sshd.
    const command = boundToLogin(`(trap "" TERM; sleep 600) & echo $! > ${pidFile}; sleep 600`);
    login = spawn("sh", ["-c", `sh -c "$1"; true`, "sh", command], { stdio: "ignore" });
    const pid = await eventually(() =>
      existsSync(pidFile) ? readFileSync(pidFile, "utf8").trim() || undefined : undefined,
    );
    expect(isRunning(pid)).toBe(true);
    login.kill("SIGKILL");
    expect(await eventually(() => !isRunning(pid) || undefined)).toBe(true);
  });
});

describe("logsText", () => {
  it("runs in any login shell, and reports missing logs", () => {
    expect(spawnSync("sh", ["-n", "-c", logsText(50, true)]).status).toBe(0);
    expect(logsText(7, true)).toContain("--lines=7 --follow");
    expect(logsText(7, true)).toContain("tail -n 7 -F");
    expect(logsText(7, false)).not.toMatch(/--follow| -F/);
  });
});

describe("new SSH host keys", () => {
  it("are reverted unless a login with them succeeds", async () => {
    const folder = mkdtempSync(join(tmpdir(), "keys-"));
    const key = join(folder, "ssh_host_ed25519_key");
    sh(`ssh-keygen -q -t ed25519 -N "" -f ${key}`);
    const old = readFileSync(`${key}.pub`, "utf8");
    const env = { ...process.env, KEYS: folder, PATIENCE: "0.5", SSHD_PID: join(folder, "none") };
    const script = readSource("components/host/templates/renew-host-keys.sh");
    const { status, stdout } = spawnSync("sh", ["-c", script], { env, encoding: "utf8" });
    expect(status).toBe(0);
    expect(stdout).toMatch(/^ssh-ed25519 /);
    expect(stdout).not.toBe(old);
    await eventually(() => readFileSync(`${key}.pub`, "utf8") === old || undefined);
    rmSync(folder, { recursive: true });
  });
});

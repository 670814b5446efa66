import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { boundToLogin, logsText } from "../../../components/host/operatorText";
import { eventually } from "../../eventually";
import { describeUnless, NEEDS_LINUX } from "../../skip";
import { make, renew } from "./renewKeys";

const sh = (command: string, input = "") =>
  spawnSync("sh", ["-c", command], { input, encoding: "utf8" });

/** A zombie process has an empty command line. */
const isRunning = (pid: string): boolean =>
  existsSync(`/proc/${pid}`) && readFileSync(`/proc/${pid}/cmdline`, "utf8") !== "";

describeUnless(NEEDS_LINUX)("boundToLogin", () => {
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

  it("asks the journal for lines with a progress bar or half a character too", () => {
    expect(logsText(7, false)).toMatch(/journalctl [^;]*--all /);
  });
});

describeUnless(NEEDS_LINUX)("new SSH host keys", () => {
  const UNKNOWN = "echo private > ssh_host_future_key\n";

  it("are reverted unless a login with them succeeds", async () => {
    expect(await renew(make("ed25519"))).toEqual([0, "ssh-ed25519"]);
  });

  it("have the types of the old ones, whatever their names, and those that stay are named", async () => {
    const sshd = `echo 'echo hostkey $KEYS/ssh_host_a_b_key; echo hostkey /srv/key' > sshd; chmod +x sshd`;
    expect(await renew(make("ecdsa", "a_b") + UNKNOWN + sshd)).toEqual([
      0,
      "not renewed: /ssh_host_future_key (unknown key type future)",
      expect.stringContaining("not renewed: /srv/key"),
      "ecdsa-sha2-nistp256",
    ]);
  });

  it("restart an sshd that has its socket from systemd, which SIGHUP would end", async () => {
    const systemd = `echo 'echo "$@"' > systemctl; chmod +x systemctl; echo none > sshd.pid`;
    expect(await renew(make("ed25519") + systemd)).toEqual([
      0,
      "is-active --quiet ssh.socket",
      "try-restart ssh.service",
      "ssh-ed25519",
    ]);
  });

  it("are an error if none can be made", async () => {
    expect(await renew(UNKNOWN)).toEqual([
      1,
      expect.any(String),
      expect.stringContaining("no host key"),
    ]);
  });
});

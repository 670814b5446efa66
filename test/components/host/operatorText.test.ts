import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { boundToLogin, logsText } from "../../../components/host/operatorText";
import { readSource } from "../../../components/host/sources";
import { isSoak } from "../../e2e/soak";
import { eventually } from "../../eventually";
import { fromCondaForge } from "../../payload/otherPrograms";
import { describeUnless, NEEDS_LINUX } from "../../skip";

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
});

describeUnless(NEEDS_LINUX)("new SSH host keys", () => {
  const script = readSource("components/host/templates/renew-host-keys.sh");
  const make = (type: string, name = type) =>
    `ssh-keygen -q -N "" -t ${type} -f ssh_host_${name}_key\n`;
  const UNKNOWN = "echo private > ssh_host_future_key\n";

  /** Renews the keys that `setup` makes, and waits until the old ones are back. */
  async function renew(setup: string, programs = ".") {
    const cwd = mkdtempSync(join(tmpdir(), "keys-"));
    const PATH = `${programs}:${process.env["PATH"]}`;
    const env = { PATH, KEYS: cwd, PATIENCE: "0.5", SSHD_PID: join(cwd, "none") };
    const run = (text: string) => spawnSync("sh", ["-ec", text], { cwd, env, encoding: "utf8" });
    expect(run(setup).status).toBe(0);
    const contents = () => run("ls; cat ssh_host_*").stdout;
    const before = contents();
    const { status, stdout, stderr } = run(script);
    const lines = (stdout + stderr).replaceAll(cwd, "").trim().split("\n");
    expect(lines.filter((line) => before.includes(line))).toEqual([]);
    await eventually(() => contents() === before || undefined);
    rmSync(cwd, { recursive: true });
    return [status, ...lines.map((line) => line.replace(/ AAAA.*/, ""))];
  }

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

  it("are an error if none can be made", async () => {
    expect(await renew(UNKNOWN)).toEqual([
      1,
      expect.any(String),
      expect.stringContaining("no host key"),
    ]);
  });

  if (isSoak)
    it("include the new kind of OpenSSH 10.5", async () => {
      const setup = make("ed25519") + make("mldsa44-ed25519", "mldsa44_ed25519");
      const result = await renew(setup, `${fromCondaForge("openssh", "10.5p1")}/bin`);
      expect(result).toEqual([0, "ssh-ed25519", expect.stringMatching(/^ssh-mldsa44/)]);
    });
});

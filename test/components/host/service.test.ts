import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LAUNCHD_LABEL, SERVICE } from "../../../components/host/names";
import { renderService } from "../../../components/host/renderService";
import { itUnless } from "../../skip";
import { canRun } from "./tools";

const KNOWN_DIFFERENCE = "Command /opt/ringrift-p2p/current/run is not executable";

const LAUNCHER = "/opt/ringrift-p2p/current/run";

describe("renderService", () => {
  it("has the start limits in the section where systemd reads them", () => {
    const unit = renderService("systemd", "ubuntu");
    const sections = unit.split(/^\[/m).slice(1);
    expect(sections.map((section) => section.split("]")[0])).toEqual([
      "Unit",
      "Service",
      "Install",
    ]);
    expect(sections[0]).toContain("StartLimitIntervalSec=0");
    expect(sections[1]).toContain("User=ubuntu\n");
    expect(sections[1]).toContain(`ExecStart=${LAUNCHER}\n`);
  });

  it.each(["systemd", "supervisord", "own", "launchd"] as const)(
    "leaves no placeholder for %s",
    (kind) => {
      expect(renderService(kind, "root")).not.toContain("@");
    },
  );

  it.each([
    ["systemd", "\nTimeoutStopSec=#\n"],
    ["supervisord", "\nstopwaitsecs=#\n"],
    ["launchd", "<key>ExitTimeOut</key>\n\t<integer>#<"],
  ] as const)(
    "gives the daemon 20 s to stop under %s, or the time of the setting",
    (kind, line) => {
      expect(renderService(kind, "root")).toContain(line.replace("#", "20"));
      expect(renderService(kind, "root", undefined, 45)).toContain(line.replace("#", "45"));
    },
  );

  it(`names the program ${SERVICE}`, () => {
    expect(renderService("own", "root")).toBe(renderService("supervisord", "root"));
    expect(renderService("own", "root")).toContain(
      `[program:${SERVICE}]\ncommand=${LAUNCHER}\nuser=root\n`,
    );
  });

  const withSystemd = itUnless(!canRun("systemd-analyze", ["--version"]) && "needs systemd");
  withSystemd("passes systemd-analyze verify", () => {
    const dir = mkdtempSync(join(tmpdir(), "p2p-unit-"));
    try {
      const path = join(dir, `${SERVICE}.service`);
      writeFileSync(path, renderService("systemd", "root"));
      expect(complaints(path)).toEqual([]);
    } finally {
      rmSync(dir, { recursive: true });
    }
  });

  const withPython = itUnless(!canRun("python3", ["--version"]) && "needs python3");
  withPython("gives a property list that plistlib reads", () => {
    const script =
      "import plistlib,sys,json;print(json.dumps(plistlib.loads(sys.stdin.buffer.read())))";
    const input = renderService("launchd", "ubuntu");
    expect(
      JSON.parse(execFileSync("python3", ["-c", script], { input, encoding: "utf8" })),
    ).toEqual({
      Label: LAUNCHD_LABEL,
      ProgramArguments: [LAUNCHER],
      UserName: "ubuntu",
      RunAtLoad: true,
      KeepAlive: true,
      ProcessType: "Interactive",
      ThrottleInterval: 10,
      ExitTimeOut: 20,
      SoftResourceLimits: { NumberOfFiles: 10240 },
      HardResourceLimits: { NumberOfFiles: 10240 },
      StandardOutPath: "/var/log/ringrift-p2p/daemon.log",
      StandardErrorPath: "/var/log/ringrift-p2p/daemon.log",
    });
  });
});

/** Errors of `systemd-analyze verify` for this unit, except that the launcher is missing on this machine. */
function complaints(path: string): string[] {
  let output: string;
  try {
    output = execFileSync("systemd-analyze", ["verify", path], { encoding: "utf8", stdio: "pipe" });
  } catch (error) {
    output = String((error as { stderr?: unknown }).stderr);
  }
  return output
    .split("\n")
    .filter((line) => line.includes(SERVICE) && !line.includes(KNOWN_DIFFERENCE));
}

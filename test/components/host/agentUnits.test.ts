import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packAgent } from "../../../components/host/agent";
import { factsRequest } from "../../../components/host/compare";
import { shortDigest } from "../../../components/host/digest";
import * as names from "../../../components/host/names";
import { IMPORT_HOOK, packPython } from "../../../components/host/packPython";
import { phaseText, stageScript, probeScript } from "../../../components/host/remoteText";
import { renderAbsent } from "../../../components/host/render";
import { elevated, startFile } from "../../../components/host/shell";
import { listPythonFiles, readSource } from "../../../components/host/sources";
import { THIS_VERSION } from "../../../components/shared/version";
import { PROVIDERS } from "../../../hosts/providers";
import { declarePythonTests } from "../../payload/unittest";
import { NEEDS_LINUX } from "../../skip";

describe("the agent's modules", () => {
  declarePythonTests("agent", "unit", NEEDS_LINUX);

  it("are all packed", () => {
    const packed = packPython("agent.boot").map(([path]) => path);
    const all = listPythonFiles("payload/agent").map((path) => `agent/${path}`);
    // The agent waits for a new leader to restore its data.
    const leader = ["leader/__init__", "leader/leader_record", "leader/tenure"];
    // It also tells whether a leader has lost its data.
    const marks = ["transfers/__init__", "transfers/data_marks"];
    const shared = ["__init__", "atomic", "known_secrets", ...leader, ...marks];
    expect(packed).toEqual([...all, ...shared.map((name) => `forwarder/${name}.py`), IMPORT_HOOK]);
  });

  it("use the same paths as the renderer", () => {
    const paths = readSource("payload/agent/paths.py");
    expect(paths).toContain(`BASE = "${names.BASE}"\n`);
    expect(paths).toContain(`LOG_DIR = "${names.LOG_DIR}"\n`);
    expect(paths).toContain(`SERVICE = "${names.SERVICE}"\n`);
  });

  it("know every provider's start script and volumes", () => {
    const rented = Object.values(PROVIDERS).flatMap(({ container }) => container ?? []);
    const scripts = rented.map(({ startScript }) => startScript);
    const volumes = [...new Set(rented.flatMap((container) => container.volumes))];
    const list = (words: readonly string[]) => `[${words.map((word) => `"${word}"`).join(", ")}]`;
    expect(readSource("payload/agent/paths.py")).toContain(`START_SCRIPTS = ${list(scripts)}\n`);
    expect(readSource("payload/agent/machine/volume.py")).toContain(`PLACES = ${list(volumes)}\n`);
  });
});

describe("remote commands", () => {
  it("identify the agent by the digest of its modules", () => {
    const modules = packPython("agent.boot").map(([path]) => [
      path,
      readSource(`payload/${path}`).replace(
        '{"version": "0", "format": 0}',
        JSON.stringify(THIS_VERSION),
      ),
    ]);
    expect(packAgent().digest).toBe(shortDigest([...modules, ["start.sh", startFile()]]));
    expect(phaseText("activate")).toContain(
      `sh /opt/ringrift-p2p/agent/${packAgent().digest}/start.sh activate||`,
    );
  });

  it("stay small, because the state has them twice", () => {
    for (const phase of ["prepare", "secrets", "activate", "disarm"] as const) {
      expect(phaseText(phase).length).toBeLessThan(200);
    }
  });

  it("return a verdict when there is no agent, no sudo or no Python", () => {
    const absent = renderAbsent("h4");
    const probe = probeScript(factsRequest(absent, absent, null));
    for (const text of [phaseText("prepare"), stageScript().command, probe.command]) {
      const syntax = spawnSync("sh", ["-n"], { input: text, encoding: "utf8" });
      expect([syntax.status, syntax.stderr]).toEqual([0, ""]);
    }
  });

  it("install Python without a restart by needrestart", () => {
    const apt = `#!/bin/sh\necho "$NEEDRESTART_SUSPEND $NEEDRESTART_MODE $DEBIAN_FRONTEND" >> "$SEEN"\n`;
    const folder = mkdtempSync(join(tmpdir(), "stage-"));
    const seen = join(folder, "seen");
    // Only the commands that a host without Python runs, for a login as root.
    for (const name of ["sh", "env"]) {
      const path = spawnSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).stdout;
      symlinkSync(path.trim(), join(folder, name));
    }
    writeFileSync(join(folder, "apt-get"), apt, { mode: 0o755 });
    writeFileSync(join(folder, "id"), "#!/bin/sh\necho 0\n", { mode: 0o755 });
    const env = { PATH: folder, SEEN: seen };
    const done = spawnSync("/bin/sh", ["-c", stageScript().command], { env, encoding: "utf8" });
    expect(done.stdout).toContain("python3 is missing and could not be installed");
    expect(readFileSync(seen, "utf8")).toBe("1 l noninteractive\n".repeat(2));
    rmSync(folder, { recursive: true });
  });

  it("let sudo find no program in the login's PATH", () => {
    const folder = mkdtempSync(join(tmpdir(), "sudo-"));
    const scripts = {
      id: "echo 1000",
      sudo: 'shift; exec "$@"',
      true: "echo planted",
      timeout: "echo planted",
      uname: "echo planted",
    };
    for (const [name, text] of Object.entries(scripts))
      writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    const script = [...elevated("prepare", 60), '"$@" uname'].join("\n");
    const env = { PATH: `${folder}:/usr/bin:/bin` };
    const done = spawnSync("/bin/sh", ["-c", script], { env, encoding: "utf8" });
    rmSync(folder, { recursive: true });
    expect(done.stdout).toMatch(/^(Linux|Darwin)\n$/);
  });

  it("keep a node's name out of the shell", () => {
    const absent = renderAbsent("$(id)");
    expect(probeScript(factsRequest(absent, absent, null)).command).not.toContain("$(id)");
  });
});

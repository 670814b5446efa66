import { spawn } from "node:child_process";
import { closeSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { type LabDirectory } from "./labDirectory";
import { LabError } from "./labError";
import { LAB_ADDRESS, LAB_NET } from "./network";
import { isRunning, type ProcessIdentity } from "./processes";
import { run } from "./run";
import { until } from "./until";

/** The process that ends the lab with its owner; see lab/scripts/lab-guard.sh. */
export interface Guard {
  readonly init: ProcessIdentity;
  /** Keeps the lab running after this process ends. */
  keep(): void;
}

/**
 * Creates the lab's namespaces. Until keep(), the lab ends with this process, however that ends.
 * @throws LabError "failed" if its first process does not start within 120 s
 */
export async function startGuard(directory: LabDirectory): Promise<Guard> {
  const log = openSync(directory.file("guard.log"), "a+");
  const prefix = LAB_NET.split("/")[1];
  const script = join(projectRoot(), "lab", "scripts", "lab-guard.sh");
  const argv = [script, directory.path, directory.id, `${LAB_ADDRESS}/${prefix}`];
  const child = spawn("bash", argv, { detached: true, stdio: ["pipe", log, log] });
  child.unref();
  const owner = child.stdin;
  if (owner === null) throw new Error("spawned without a pipe");
  try {
    const ended = (): boolean => child.exitCode !== null || child.signalCode !== null;
    const init = await until(() => directory.init() ?? (ended() ? "ended" : null), 120_000);
    if (init === null || init === "ended") {
      owner.destroy();
      const said = readAll(log);
      throw new LabError("failed", `lab ${directory.id}: its namespaces did not start\n${said}`);
    }
    (owner as unknown as { unref(): void }).unref();
    return { init, keep: () => void owner.end("keep\n") };
  } finally {
    closeSync(log);
  }
}

/** Reads through the descriptor, because the file may already be deleted. */
function readAll(file: number): string {
  const buffer = Buffer.alloc(4096);
  return buffer.toString("utf8", 0, readSync(file, buffer, 0, buffer.length, 0)).trim();
}

function kill({ pid }: ProcessIdentity): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // It has already ended.
  }
}

/** Kills the lab's first process, and waits until the lab and its cleanup processes have ended. */
export async function endLab(directory: LabDirectory): Promise<void> {
  const init = directory.init();
  const guards = directory.guards();
  if (init !== null) kill(init);
  const gone = (): boolean => !guards.some(isRunning);
  if (guards.length > 0 && (await until(gone, 60_000)) && !directory.exists()) return;
  // The cleanup processes were killed too, or their script has moved, so the cleanup runs here.
  const script = join(projectRoot(), "lab", "scripts", "lab-clean.sh");
  await run(["bash", script, directory.path, directory.id]);
  if (directory.exists()) {
    throw new LabError("failed", `lab ${directory.id}: ${directory.path} could not be removed`);
  }
}

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { LabError } from "./labError";
import { MACHINE_PACKAGES } from "./packages";
import { type Progress } from "./progress";
import { runChecked } from "./run";

/** The facts that decide whether a machine can run a lab. */
export interface MachineFacts {
  readonly platform: NodeJS.Platform;
  /** Effective user ID. */
  readonly uid: number;
  /** Text of /etc/os-release; empty without one. */
  readonly osRelease: string;
  /** Packages that are missing. */
  readonly missing: readonly string[];
}

/**
 * Why the machine cannot run a lab, all reasons in one sentence; null if it can, or can once packages are installed.
 */
export function whyNoLab(facts: MachineFacts): string | null {
  const reasons: string[] = [];
  const isDebian = /^ID=("?)debian\1$/m.test(facts.osRelease);
  const version = /^VERSION_ID="?(\d+)/m.exec(facts.osRelease)?.[1];
  if (facts.platform !== "linux") reasons.push(`Linux (this is ${facts.platform})`);
  else if (!isDebian || Number(version) < 12) {
    const name = /^PRETTY_NAME="?([^"\n]*)/m.exec(facts.osRelease)?.[1] ?? "something else";
    reasons.push(`Debian 12 or newer (this is ${name})`);
  }
  if (facts.uid !== 0) reasons.push(`root (this is user ID ${facts.uid})`);
  if (reasons.length === 0) return null;
  return `The lab boots real hosts, for which it needs ${reasons.join(" and ")}. Nothing was changed.`;
}

/** Returns false where even root may not create namespaces, as in an unprivileged container. */
export function canCreateNamespaces(): boolean {
  return spawnSync("unshare", ["--mount", "--net", "true"]).status === 0;
}

function onPath(command: string): boolean {
  if (isAbsolute(command)) return existsSync(command);
  const dirs = `${process.env.PATH ?? ""}:/usr/local/sbin:/usr/sbin:/sbin`.split(":");
  return dirs.some((dir) => dir !== "" && existsSync(join(dir, command)));
}

export function machineFacts(): MachineFacts {
  const osRelease = "/etc/os-release";
  return {
    platform: process.platform,
    uid: process.geteuid?.() ?? -1,
    osRelease: existsSync(osRelease) ? readFileSync(osRelease, "utf8") : "",
    missing: Object.entries(MACHINE_PACKAGES)
      .filter(([command]) => !onPath(command))
      .map(([, name]) => name),
  };
}

/**
 * Installs missing packages that the lab needs.
 * @throws LabError "machine" when this machine cannot run a lab, or packages are still missing afterwards
 */
export async function prepareMachine({ step, detail }: Progress): Promise<void> {
  const facts = machineFacts();
  const why = whyNoLab(facts);
  const instead = "In a clone of the repository, `npm start` runs the program on simulated hosts.";
  if (why !== null) throw new LabError("machine", `${why} ${instead}`);
  if (facts.missing.length === 0) return;
  step(`packages: installing ${facts.missing.join(" ")}`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive", LC_ALL: "C.UTF-8" };
  // On a new machine several labs may start at once, and apt does not wait for another apt.
  const apt = ["flock", "/run/fleet-lab-packages.lock", "apt-get", "-q", "-y"];
  const options = { env, onLine: (line: string) => detail(`packages: ${line}`) };
  await runChecked("apt-get update", [...apt, "update"], options);
  const install = [...apt, "--no-install-recommends", "install", ...facts.missing];
  await runChecked("apt-get install", install, options);
  const left = machineFacts().missing;
  if (left.length > 0) {
    throw new LabError("machine", `Still missing after the installation: ${left.join(" ")}`);
  }
}

/**
 * Hosts in memory, behind the probe and the agent's commands. They know nothing of the program's forecast. They have no
 * network and no clock: daemons that run meet at once, and every release is healthy.
 */

import { type HostGoal } from "../../../../components/fleet/resources/goals";
import { type Facts, NOTHING_FOUND } from "../../../../components/host/facts";
import { type RunningJob } from "../../../../components/host/facts/jobs";
import { NODE_CONF } from "../../../../components/host/names";
import { type ProbeResult } from "../../../../components/host/probe/types";
import { commitOf, SERVICE_RESTART, startDigest } from "../../../../components/host/restart";
import { type ActivatePresent, type PreparePresent } from "../../../../components/host/spec";
import { type Verdict } from "../../../../components/host/verdict";
import { SOUND_HOST } from "../../../soundHost";
import { factsInOrder } from "../../host/facts";

export const FAULTS = ["off", "no SSH", "stopped", "silent", "training", "port", "lock"] as const;
export type Fault = (typeof FAULTS)[number];

const LOCK = ".git/index.lock belongs to another git";
const JOB: RunningJob = {
  ...{ pid: 9, kind: "training", program: "app.training.train", startedAt: SOUND_HOST.at },
  ...{ ageSeconds: 60, accounted: true, endsWithDaemon: true },
};

interface Host {
  goal: HostGoal;
  prepared?: PreparePresent;
  active?: ActivatePresent;
}

export class SimulatedFleet {
  readonly faults = new Map<string, Fault>();
  /** Hosts whose daemon was started in this run. */
  started: string[] = [];
  private readonly hosts = new Map<string, Host>();

  /** A run begins, long after the last one. */
  begin(goals: readonly HostGoal[]): void {
    this.started = [];
    for (const goal of goals) this.hosts.set(goal.name, { ...this.hosts.get(goal.name), goal });
  }

  probe(name: string): ProbeResult {
    return this.isReachable(name)
      ? { class: "ready", facts: this.factsOf(name), milliseconds: 1 }
      : { class: "unreachable", kind: "timed-out", reason: "no answer", milliseconds: 1 };
  }

  run(phase: Verdict["phase"], input: string): Verdict {
    const asked = JSON.parse(input) as { node: string; endJobs?: boolean; soakSeconds?: number };
    const { node, endJobs, soakSeconds = 0 } = asked;
    const [host, fault] = [this.host(node), this.faults.get(node)];
    const { prepare, activate } = host.goal;
    const step = (name: string) => [{ name, status: "changed" } as const];
    const done: Verdict = { phase, node, ok: true, outcome: "ok", steps: step(phase), notes: [] };
    if (phase === "prepare" && prepare.state === "present") {
      if (fault === "lock" && this.movesCheckout(host))
        return { ...done, ok: false, outcome: "failed", error: LOCK };
      host.prepared = prepare;
    }
    if (phase !== "activate") return done;
    const { active } = host;
    const restarts =
      activate.state === "absent" ||
      !active ||
      !this.answers(node) ||
      startDigest(active.release) !== startDigest(activate.release);
    if (restarts && fault === "training" && active && !endJobs)
      return { ...done, outcome: "deferred" };
    const soaks = soakSeconds > 0 && this.movesCheckout(host);
    host.active = activate.state === "present" ? activate : undefined;
    if (!restarts) return done;
    if (fault !== "lock") this.faults.delete(node);
    if (activate.state === "absent") return { ...done, outcome: "absent" };
    this.started.push(node);
    return { ...done, steps: step(SERVICE_RESTART), ...(soaks ? { soaked: soakSeconds } : {}) };
  }

  private host(name: string): Host {
    return this.hosts.get(name) as Host;
  }

  private movesCheckout({ goal: { prepare }, active }: Host): boolean {
    if (!active || prepare.state === "absent") return false;
    return prepare.source?.commit !== commitOf(active.release);
  }

  private isReachable(name: string): boolean {
    return !["off", "no SSH"].includes(this.faults.get(name) ?? "");
  }

  private answers(name: string): boolean {
    const isDown = ["off", "stopped", "silent", "port"].includes(this.faults.get(name) ?? "");
    return this.host(name).active !== undefined && !isDown;
  }

  private setting(name: string, variable: string): string {
    return this.host(name).active?.release.launch.environment[variable] ?? "";
  }

  private factsOf(name: string): Facts {
    const host = this.host(name);
    const { prepared, active, goal } = host;
    if (!prepared || !active) return { ...SOUND_HOST, ...NOTHING_FOUND, node: name, error: null };
    const sound = factsInOrder(prepared, active);
    const fault = this.faults.get(name);
    const runningJobs = fault === "training" ? [JOB] : [];
    if (goal.activate.state === "absent")
      return { ...sound, service: null, port: [], health: null, status: null, runningJobs };
    const commit = commitOf(active.release) ?? "";
    const [installed, wanted] = [active, goal.activate].map(({ release }) =>
      release.files.find(({ path }) => path === NODE_CONF),
    );
    const [conf, files] = [sound.files[NODE_CONF], { ...sound.files }];
    if (conf && installed && "text" in installed && installed.digest !== wanted?.digest)
      files[NODE_CONF] = { ...conf, text: installed.text };
    return {
      ...sound,
      ...this.daemonOf(name, sound),
      files,
      runningJobs,
      source: { commit, dirty: false },
      release: { ...sound.release, goodCommit: commit },
      obstacles: fault === "lock" && this.movesCheckout(host) ? [LOCK] : [],
    };
  }

  private daemonOf(name: string, { service, health, status }: Facts): Partial<Facts> {
    const fault = this.faults.get(name);
    const mute = { health: null, status: null };
    if (fault === "silent" || !service || !health || !status) return mute;
    if (!this.answers(name)) {
      const port = fault === "port" ? [{ pid: 8, ours: false, name: "nc" }] : [];
      return { ...mute, port, service: { ...service, state: "stopped" } };
    }
    const running = [...this.hosts.keys()].filter((one) => this.answers(one));
    const leads = (one: string) => this.setting(one, "RINGRIFT_IS_COORDINATOR") === "true";
    const role = leads(name) ? "leader" : "follower";
    const view = { role, leaderId: leads(name) ? name : (running.find(leads) ?? null) };
    const alive = running.filter((one) => one !== name);
    const voters = this.setting(name, "RINGRIFT_P2P_VOTERS").split(",");
    const heard = Object.fromEntries(alive.map((one) => [one, 1]));
    return {
      health: { ...health, ...view, uptimeSeconds: this.started.includes(name) ? 5 : 3600 },
      status: { ...status, ...view, alive, voters, heard },
    };
  }
}

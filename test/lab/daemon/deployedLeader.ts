/** A stand-in leader and its loop on loopback, with the variables, PATH and commands that a run would give them. */

import * as fs from "node:fs";
import { dirname } from "node:path";
import { stringify } from "yaml";
import { providerAccessFeature } from "../../../components/features/credentials/providerAccess/feature";
import { faultsFeature } from "../../../components/features/faults/feature";
import { servicesFeature } from "../../../components/features/services/feature";
import { readConfig } from "../../../components/fleet/resources/config";
import { type HostGoal, makeGoals } from "../../../components/fleet/run/goals";
import { Features } from "../../../components/fleet/run/hooks";
import { PartialRun } from "../../../components/fleet/run/leftOut";
import { previousRun } from "../../../components/fleet/run/previousRun";
import { planOptionsOf } from "../../../components/fleet/settings/planOptions";
import { BASE } from "../../../components/host/names";
import { loadInventory } from "../../../hosts/inventory";
import { SimulatedHosts } from "../../../lab/simulation/hosts";
import { NO_SETTINGS } from "../../components/noSettings";
import { type Node } from "./nodes";
import { freePort, healthy, nodeFlags, type StandIn, start, temporaryFolder } from "./standIn";

/** A worker reports to the address that the leader's heartbeats come from. */
export const LEADER = "127.0.0.1";

type Variables = Readonly<Record<string, string>>;

export interface DeployedLeader {
  startDaemon(): Promise<Node>;
  startLoop(): Promise<StandIn>;
}

export interface LeaderOptions {
  /** The stack's settings, without `p2p:`. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly dir: string;
  /** Takes the place of the system's folders at the end of PATH. */
  readonly systemPath: string;
  /** Overrides the variables of both programs. */
  readonly env?: Variables;
}

/** Plans a fleet of the one host `a`, with the features that concern the loop. */
async function goalOf(options: LeaderOptions, port: number): Promise<HostGoal> {
  // Only the daemon and the loop are started, so they have to reach their peers without a forwarder.
  const settings: LeaderOptions["settings"] = { paths: { enabled: false }, ...options.settings };
  const config = readConfig({
    ...NO_SETTINGS,
    names: Object.keys(settings),
    get: (name) => (name in settings ? JSON.stringify(settings[name]) : undefined),
  });
  const a = { ssh_host: "192.0.2.7", status: "ready", p2p_enabled: true, role: "coordinator" };
  const hosts = { a: { ...a, ringrift_path: "/srv/ringrift", p2p_port: port } };
  const text = stringify({ p2p_voters: ["a"], hosts });
  const inventory = loadInventory(text, "hosts.yaml", planOptionsOf(config));
  const { plan } = inventory;
  if (!plan) throw new Error("the inventory has no plan");
  const run = {
    config,
    inventory,
    text,
    plan,
    shardPlan: plan,
    previous: previousRun({}),
    connector: new SimulatedHosts(),
    partial: new PartialRun(),
    now: "",
  };
  const features = await Features.begin(
    [servicesFeature, faultsFeature, providerAccessFeature],
    run,
  );
  const forGoals = { ...features.forHosts(), config, token: null, inventory: null };
  return makeGoals(plan, features.extend(forGoals))[0]!;
}

export async function deployLeader(options: LeaderOptions): Promise<DeployedLeader> {
  const { dir, systemPath, env } = options;
  const [port, base, home] = [await freePort(), temporaryFolder(), temporaryFolder()];
  const { prepare, activate, contents } = await goalOf(options, port);
  if (prepare.state !== "present" || activate.state !== "present") throw new Error("not deployed");
  const moved = (text: string) => text.replaceAll(BASE, base);
  for (const { path, digest, mode } of prepare.files) {
    const text = contents.get(digest);
    if (text === undefined || !path.startsWith(BASE)) continue;
    fs.mkdirSync(dirname(moved(path)), { recursive: true });
    fs.writeFileSync(moved(path), text, { mode });
  }
  const { launch, services = [] } = activate.release;
  const loop = services[0]?.program;
  if (!loop) throw new Error("the leader has no loop");
  const onLoopback = (variables: Variables): Variables => ({
    ...Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, moved(value)])),
    PATH: moved(variables["PATH"] ?? "").replace(/\/usr\/local\/sbin:.*/, systemPath),
    HOME: home,
    PYTHONPATH: dir,
    RINGRIFT_P2P_ADVERTISE_HOST: LEADER,
    RINGRIFT_P2P_BOOTSTRAP_SEEDS: "",
    RINGRIFT_P2P_HEARTBEAT_INTERVAL: "0.3",
    RINGRIFT_STANDIN_CLAIM_SECONDS: "0.1",
    RINGRIFT_STANDIN_LOOP_SECONDS: "0.1",
    ...env,
  });
  return {
    async startDaemon() {
      const args = [...nodeFlags("a", LEADER, port), "--ringrift-path", dir];
      const daemon = start({ dir, args, env: onLoopback(launch.environment) });
      await healthy(LEADER, port);
      return { ...daemon, at: `${LEADER}:${port}` };
    },
    async startLoop() {
      // This is the runner's order. The stand-in has none of the files in which it looks for faults.
      const all = { ...loop.unlessFault?.environment, ...launch.environment, ...loop.environment };
      const ports = { RINGRIFT_STANDIN_LOOP_PORTS: `,${await freePort()}` };
      return start({
        dir,
        script: "scripts/master_loop.py",
        env: { ...onLoopback(all), ...ports },
      });
    },
  };
}

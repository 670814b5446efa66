/** Nodes that are installed from a folder: by their team, while other nodes report their state, or by a run. */

import * as pulumi from "@pulumi/pulumi";
import { hasFolder, hostsWithFolder } from "../../hosts/plan/selfManaged";
import { type Notice, notice } from "../fleet/report/notice";
import { type Feature, type FeatureRun } from "../fleet/resources/feature";
import { type GoalOptions, presentGoal } from "../fleet/resources/goals";
import { wasDeployed } from "../fleet/membership/dropped";
import { fatalCommandWarnings } from "../fleet/report/fatalCommands";
import { NO_DATA_GUARD } from "../host/notes/disk";
import { writtenBySchema } from "../version";
import { INSTALLED_VARIABLE } from "../fleet/overrides";
import { describeWitnessedRefusals } from "../fleet/work/activity";
import { CLAIMS_REFUSED } from "../fleet/work/conditions";
import { isDeployed } from "../fleet/deploys/resources";
import { renderFolder, withDeploy } from "./resources/folder";
import { awaitingFolders } from "./resources/handover";
import { contextOf } from "./resources/folderContext";
import { withInstaller } from "./resources/macTask";
import { splitPatterns } from "../fleet/limit";
import { type Task } from "../fleet/resources/task";
import { judgeMember, MEMBER_OUTDATED } from "./member";
import { type Member } from "../fleet/member";
import { type NodeFolder, packFolder } from "./packedFolder";
import { assumedMachine, macPart } from "./part";
import { sightingOf } from "./sighting";

/** The folders of these versions install no data guard. */
const BEFORE_DATA_GUARD = /^0\.[0-5]\./;

export const selfManagedFeature: Feature = (start): Promise<FeatureRun> => {
  const { config, plan, shardPlan, previous, now } = start;
  const hosts = config.state === "present" ? hostsWithFolder(shardPlan) : [];
  const withInstallers = (tasks: readonly Task[]) =>
    Promise.resolve(tasks.map((task) => withInstaller(task, start)));
  if (hosts.length === 0) return Promise.resolve({ register: withInstallers });
  const confirmed = splitPatterns(process.env[INSTALLED_VARIABLE] ?? "");
  const { paths } = config;
  const isPreview = pulumi.runtime.isDryRun();
  const folders = new Map<string, NodeFolder>();
  const members = new Map<string, Member>();
  const lastVersion = writtenBySchema.safeParse(config.scope.lastOutputs["writtenBy"]).data
    ?.version;
  const predatesGuard = !lastVersion || BEFORE_DATA_GUARD.test(lastVersion);
  let latest: GoalOptions;
  let refusals: string | undefined;
  const warnings: string[] = [];
  return Promise.resolve({
    part: (host) =>
      hasFolder(host) && host.supervisor === "launchd"
        ? macPart(host, paths?.adminPort)
        : undefined,
    // This is the last feature that changes the options; it is called again if the probe revises them.
    extend: (options) => (latest = options),
    members(seen) {
      warnings.length = 0;
      const probed = [...seen.values()].flatMap((facts) => facts ?? []);
      for (const host of hosts) {
        const { name } = host;
        const hasDevice = Boolean(previous.devices[name]);
        const machine = assumedMachine(host, previous.machines[name], hasDevice);
        const goal = presentGoal(host, latest, machine);
        const last = previous.hosts[name]?.folder;
        const firstMade = (digest: string) =>
          last?.digest === digest ? last.since : isPreview ? undefined : now;
        const folder = renderFolder(
          host,
          goal,
          config,
          contextOf(host, start),
          host.selfManaged && firstMade,
        );
        folders.set(name, folder);
        if (!host.selfManaged) continue;
        if (goal.waits !== undefined)
          warnings.push(`the folder of ${name} lacks its ${goal.waits.detail}`);
        warnings.push(...fatalCommandWarnings([goal]));
        const member = judgeMember({
          name,
          digest: folder.digest,
          sighting: sightingOf(name, seen),
          isForwarded: paths !== null,
          last,
          wasSeen: wasDeployed(previous.hosts[name]),
          now,
          needsPassword: host.byInstaller,
          isConfirmed: confirmed.includes(name),
          isFirstForwarded:
            paths !== null && probed.length > 0 && !probed.some((facts) => facts.paths),
          isPreview,
        });
        members.set(name, {
          ...member,
          needsPassword: host.byInstaller,
          lacks: goal.waits?.detail,
        });
        if (predatesGuard && previous.hosts[name]?.folder)
          warnings.push(`until ${name} is installed again, ${NO_DATA_GUARD}`);
      }
      // A leader whose folder is out of date has that notice, and its installer checks the claims.
      const leader = plan.coordinator ?? "";
      refusals = members.get(leader)?.isCurrent
        ? describeWitnessedRefusals(leader, seen)
        : undefined;
      return members;
    },
    register: (tasks) =>
      withInstallers(awaitingFolders(tasks, members, plan.coordinator, paths !== null)),
    notices: () => [
      ...(refusals ? [notice(CLAIMS_REFUSED, refusals, "yellow")] : []),
      ...[...[...members.values()].flatMap(({ advice }) => advice ?? []), ...warnings].map(
        (reason): Notice => notice(MEMBER_OUTDATED, reason),
      ),
    ],
    outputs({ wish, tasks, results }, common) {
      const withFolder = Object.entries(common.hosts).map(([name, host]) => {
        const folder = members.get(name)?.folder;
        return [name, folder ? { ...host, folder } : host] as const;
      });
      const deploy = wish && isDeployed(wish, tasks.values(), results) ? wish.deploy : undefined;
      const packed = [...folders].map(
        ([name, folder]) => [name, packFolder(withDeploy(folder, deploy))] as const,
      );
      return Promise.resolve({
        hosts: Object.fromEntries(withFolder),
        nodeFolders: pulumi.secret(Object.fromEntries(packed)),
      });
    },
  });
};

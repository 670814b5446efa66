/** Deletes the devices of hosts that left the tailnet in this run, and reports those that cannot be deleted. */

import * as pulumi from "@pulumi/pulumi";
import { isLeaving } from "../../host/join";
import { type TailnetApi } from "../api";
import { TailnetApiError } from "../http";
import { type Task, type TaskResult } from "../../fleet/rollout/resources/rollout";
import { tailnetApi } from "./settings";
import { type FleetConfig } from "../../fleet/resources/config";

/**
 * Deletes the devices of hosts that have logged out. It also runs without a tailnet, because turning that off makes
 * hosts leave.
 */
export async function deleteLeftDevices(
  tasks: ReadonlyMap<string, Task>,
  results: ReadonlyMap<string, TaskResult>,
  config: FleetConfig,
): Promise<void> {
  // A leaving host could name another one's device as its own.
  const deviceIdsInUse = [...tasks.values()].flatMap(({ join, facts }) =>
    join ? (facts?.tailnet?.nodeId ?? []) : [],
  );
  const loggedOutDevices = [...results].flatMap(([name, result]) => {
    const task = tasks.get(name);
    const device = task?.facts?.tailnet;
    return task &&
      device?.nodeId &&
      !deviceIdsInUse.includes(device.nodeId) &&
      hasLeft(task, result)
      ? [{ name, id: device.nodeId, called: device.name ?? device.nodeId }]
      : [];
  });
  if (loggedOutDevices.length === 0) return;
  const api = await tailnetApi(config);
  const failures = await Promise.all(
    loggedOutDevices.map(async ({ name, id, called: deviceName }) => ({
      text: `${deviceName} (${name})`,
      why: await deleteDevice(api, id),
    })),
  );
  // An error usually affects all of them, so it is reported once.
  for (const why of new Set(failures.map((one) => one.why))) {
    if (why === undefined) continue;
    const names = failures.filter((one) => one.why === why).map(({ text }) => text);
    void pulumi.log.warn(
      `tailnet: logged out, but still listed there until they are deleted: ${names.join(", ")}: ${why}`,
    );
  }
}

function hasLeft({ facts, prepare }: Task, result: TaskResult): boolean {
  if (!facts || !isLeaving(prepare.spec, facts)) return false;
  const { activate, prepare: prepared } = result;
  if (prepare.spec.state === "absent")
    return activate.kind === "verdict" && activate.verdict.outcome === "absent";
  return prepared.kind === "verdict" && prepared.verdict.ok;
}

async function deleteDevice(api: TailnetApi | null, id: string): Promise<string | undefined> {
  if (api === null) return "there are no credentials to delete it with";
  try {
    await api.deleteDevice(id);
    return undefined;
  } catch (error) {
    if (error instanceof TailnetApiError) return error.message;
    throw error;
  }
}

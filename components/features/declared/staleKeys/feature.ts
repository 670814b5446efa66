/** Says which edits of the inventory wait for a restart. A run does not restart for them, because that would end jobs. */

import * as pulumi from "@pulumi/pulumi";
import { replaceSecrets } from "../../../../hosts/secrets";
import { type Notice, withAdvice } from "../../../fleet/conditions/notice";
import { change } from "../../../fleet/conditions/step";
import { commandLine } from "../../../fleet/next/commandLine";
import { limitFor } from "../../../fleet/report/retry";
import { isPlanned } from "../../../fleet/run/forecast";
import { type Feature, type RunEnd } from "../../../fleet/run/hooks";
import { restarts, type Task, type TaskResult } from "../../../fleet/run/task";
import { canonicalJson, shortDigest } from "../../../host/digest";
import { SERVICE_RESTART } from "../../../host/restart";
import { valuesReadAtStart } from "../../../ringrift/startKeys";
import { hostList } from "../../../shared/hostList";
import { describeKeys } from "./text";

const SHOWN_HOSTS = 6;

export const staleKeysFeature: Feature = ({ inventory, plan }) => {
  let notices: Notice[] = [];
  const root = replaceSecrets(inventory.root);
  const readAtStart = (node: string) =>
    Object.fromEntries(
      Object.entries(valuesReadAtStart(root, plan, node)).map(([key, value]) => [
        key,
        value && typeof value === "object" ? shortDigest(value) : canonicalJson(value),
      ]),
    );
  return Promise.resolve({
    extend: (options) => ({ ...options, readAtStart }),
    finish: (end) => Promise.resolve(void (notices = noticesOf(end, [...plan.hosts.keys()]))),
    notices: () => notices,
  });
};

function noticesOf({ tasks, results }: RunEnd, all: readonly string[]): Notice[] {
  const found = [...tasks].map(([name, task]) => ({
    name,
    keys: keysAfter(task, results.get(name)),
  }));
  const restartNotice = (some: typeof found, text: string): Notice[] => {
    const hosts = some.map(({ name }) => name).sort();
    if (hosts.length === 0) return [];
    const command = commandLine(
      { stack: pulumi.getStack() },
      "restart",
      limitFor(hosts, all) ?? "",
    );
    const when = pulumi.runtime.isDryRun() ? " after up" : "";
    const names = hostList(hosts, SHOWN_HOSTS);
    const found: Notice = { light: "green", reason: `${names}: ${text}`, isShownByDeploy: true };
    const step = change(
      `To apply the inventory's edit on ${names}${when}, restart the daemon`,
      command,
    );
    return [withAdvice(found, `; to apply the edit${when}: ${command}`, step)];
  };
  const keys = [...new Set(found.flatMap((one) => one.keys ?? []))].sort();
  return [
    ...restartNotice(
      found.filter((one) => one.keys?.length),
      `the daemon keeps ${describeKeys(keys)} until it restarts`,
    ),
    ...restartNotice(
      found.filter((one) => !one.keys),
      "this edit of the inventory may need a restart, because no record shows what the daemon has read",
    ),
  ];
}

/** Returns the keys for which the run leaves a daemon with old values, or undefined if that is unknown. */
function keysAfter(task: Task, result: TaskResult | undefined): readonly string[] | undefined {
  const { prepare, facts } = task;
  const files = prepare.spec.state === "present" ? prepare.spec.files : [];
  const copy = files.find((file) => file.readAtStart);
  // A move that waits will restart both leaders, in an order that keeps them from leading together.
  if (task.handover) return [];
  if (!copy || facts?.service?.state !== "running" || isRestarted(task, result)) return [];
  const getsCopy = pulumi.runtime.isDryRun()
    ? prepare.decision.kind === "needed" && result?.prepare.kind === "not run"
    : result?.prepare.kind === "verdict" &&
      (result.prepare.verdict.ok || hasChanged(result.prepare, copy.path));
  if (facts.staleKeys) return getsCopy ? facts.staleKeys.afterPrepare : facts.staleKeys.now;
  const present = facts.files[copy.path];
  return getsCopy && present && (present.madeFrom ?? present.digest) !== copy.digest
    ? undefined
    : [];
}

function isRestarted(task: Task, result: TaskResult | undefined): boolean {
  if (pulumi.runtime.isDryRun()) return restarts(task) && isPlanned(result);
  return result !== undefined && hasChanged(result.activate, SERVICE_RESTART);
}

const hasChanged = (result: TaskResult["prepare"], step: string): boolean =>
  result.kind === "verdict" &&
  result.verdict.steps.some(({ name, status }) => name === step && status === "changed");

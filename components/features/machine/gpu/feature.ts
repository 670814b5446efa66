/** A run is yellow while a GPU or its torch is not usable, or a package for jobs is missing. The host is still deployed. */

import { condition } from "../../../fleet/conditions/catalogue";
import { notice } from "../../../fleet/conditions/notice";
import { byHand } from "../../../fleet/conditions/step";
import { type Feature } from "../../../fleet/run/hooks";
import { type Task, type TaskResult } from "../../../fleet/run/task";
import { CANNOT_TRAIN, LACKS_PACKAGE } from "../../../fleet/work/conditions";
import { gpuNotes, GPU_REMEDY } from "../../../host/facts/gpu";
import { packageNames } from "../../../host/notes/jobs";
import { hostList } from "../../../shared/hostList";

const GPU_FAILS = condition({
  code: "gpu-fails",
  light: "yellow",
  alert: "GpuUnavailable",
  text: "A GPU is missing or broken.",
  remedy: GPU_REMEDY,
  step: ({ detail }) => ({ ...byHand(`${detail}: ${GPU_REMEDY}`), urgency: "host" }),
});

const SHOWN_HOSTS = 6;

export const gpuFeature: Feature = () => {
  let failing: string[] = [];
  let unfit: string[] = [];
  let lacking: string[] = [];
  return Promise.resolve({
    publish: (seen) => {
      failing = [...seen].flatMap(([name, facts]) => gpuNotes(facts?.gpu).map(() => name));
      return Promise.resolve();
    },
    finish: ({ tasks, results }) => {
      unfit = [...tasks].flatMap(([name, task]) =>
        cannotTrain(task, results.get(name)) ? name : [],
      );
      const byPackages = Map.groupBy(tasks.values(), (task) =>
        lacked(task, results.get(task.name)),
      );
      byPackages.delete("");
      lacking = [...byPackages].map(([packages, some]) => {
        const names = some.map(({ name }) => name);
        return `${hostList(names, SHOWN_HOSTS)} ${names.length === 1 ? "lacks" : "lack"} ${packages}`;
      });
      return Promise.resolve();
    },
    notices: () => [
      ...(failing.length > 0
        ? [notice(GPU_FAILS, `GPU check failed on ${hostList(failing, SHOWN_HOSTS)}`)]
        : []),
      ...(unfit.length > 0
        ? [notice(CANNOT_TRAIN, `${hostList(unfit, SHOWN_HOSTS)} cannot train`)]
        : []),
      ...(lacking.length > 0 ? [notice(LACKS_PACKAGE, lacking.join("; "))] : []),
    ],
  });
};

/** Returns whether a host that should train cannot do so after the run. A preview expects a new venv to work. */
function cannotTrain(
  { prepare: { spec, decision }, facts }: Task,
  result: TaskResult | undefined,
): boolean {
  if (spec.state === "absent" || !spec.python.trains || !facts) return false;
  if (result?.prepare.kind === "verdict" && result.prepare.verdict.cannotTrain) return true;
  const getsNewVenv = decision.kind === "needed" && facts.jobs.changes.length > 0;
  return !getsNewVenv && !!facts.torch?.problem;
}

/** Names the packages that a host lacks after the run. */
function lacked({ prepare, facts }: Task, result: TaskResult | undefined): string {
  if (prepare.spec.state === "absent") return "";
  const reported = result?.prepare.kind === "verdict" ? result.prepare.verdict.lacks : undefined;
  return packageNames(Object.values(reported ?? facts?.jobs.lacks ?? {}));
}

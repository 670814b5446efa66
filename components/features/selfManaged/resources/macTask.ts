/** Makes a Mac's task run through its installer. The rollout treats it like any other task. */

import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { CLAIM_HOSTS, isSet } from "../../../fleet/common/overrides";
import { condition } from "../../../fleet/conditions/catalogue";
import { hold } from "../../../fleet/conditions/hold";
import { fixThenUp } from "../../../fleet/conditions/step";
import { holdTask } from "../../../fleet/run/holdTask";
import { type RunStart } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { phaseResultOf, type PhaseRunner } from "../../../host/connector";
import { allowsDowngrade } from "../../../shared/version";
import { renderFolder } from "../folder";
import { runInstaller } from "../installer";
import { contextOf } from "./folderContext";

const MAC_NOT_ASKED = condition({
  code: "mac-not-asked",
  light: "policy",
  scope: "host",
  text: "You have not allowed runs to change this Mac.",
  remedy: "write p2p_managed: installer in its entry",
  step: ({ names }) =>
    fixThenUp(`Write p2p_managed: installer in the entry of ${names}, to let runs install a Mac`),
});

const NOT_ASKED = "it is a Mac; write p2p_managed: installer in its entry to let runs install it";

export function withInstaller(task: Task, start: RunStart): Task {
  const host = start.plan.hosts.get(task.name);
  const { spec } = task.prepare;
  if (host?.action !== "deploy" || spec.state === "absent" || spec.manager !== "launchd")
    return task;
  if (!host.byInstaller) return holdTask(task, hold(MAC_NOT_ASKED, NOT_ASKED));
  return { ...task, installer: installerOf(host, task, start) };
}

function installerOf(host: DeployHostPlan, task: Task, start: RunStart): PhaseRunner {
  return async (connection, phase, stdin) => {
    // The input has the rollout's options beside a short form of the spec, which the whole one replaces.
    const input = (phase === "secrets" ? {} : JSON.parse(stdin)) as { keepsStaged?: true };
    const options = phase === "activate" ? input : {};
    const activate = { ...options, details: undefined, ...task.activate.spec };
    const { secrets, contents } = task;
    const prepare = { ...task.prepare.spec, keepsStaged: input.keepsStaged };
    const goal = { prepare, secrets: secrets?.spec, activate, contents };
    const folder = renderFolder(host, goal, start.config, contextOf(host, start));
    const flags = [
      "--phase",
      phase,
      ...(allowsDowngrade() ? ["--allow-downgrade"] : []),
      ...(isSet(CLAIM_HOSTS) ? ["--claim-hosts"] : []),
    ];
    return phaseResultOf(phase, await runInstaller(start.connector, connection, folder, flags));
  };
}

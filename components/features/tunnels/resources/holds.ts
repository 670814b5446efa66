/**
 * Holds hosts that would lose a working tunnel or service token because this run could not check it at Cloudflare.
 * Example: the stack has lost its state while Cloudflare is down. gpu-1 has a tunnel token that the run cannot confirm
 * and would remove, so gpu-1 is held.
 * Rules: components/features/tailnet/ownership/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import { ALLOW_CUT_OFF, CUT_OFF_OVERRIDE, isSet } from "../../../fleet/common/overrides";
import { type Hold, hold } from "../../../fleet/conditions/hold";
import { holdTask } from "../../../fleet/run/holdTask";
import { type Task } from "../../../fleet/run/task";
import { TUNNEL_UNCHECKED } from "../conditions";
import { ACCESS_TOKEN, TUNNEL_TOKEN } from "../part";
import { type FleetTunnels } from "../runTypes";

export async function keepWorkingTokens(
  tasks: readonly Task[],
  tunnels: FleetTunnels,
): Promise<Task[]> {
  if (isSet(ALLOW_CUT_OFF)) return [...tasks];
  const current = tunnels.access?.secret()?.digest;
  const replacesToken = ({ prepare, facts }: Task): boolean =>
    prepare.spec.state === "present" &&
    (facts?.secrets[ACCESS_TOKEN]?.digest ?? current) !== current;
  const isTooEarly =
    !pulumi.runtime.isDryRun() && tasks.some(replacesToken) && !(await tunnels.acceptsToken());
  return tasks.map((task) => {
    const held = (why: string, scope: Hold["scope"] = "host"): Task =>
      holdTask(
        task,
        hold(
          { ...TUNNEL_UNCHECKED, scope },
          `${why}. Run up again once Cloudflare answers. ${CUT_OFF_OVERRIDE}`,
        ),
      );
    if (tunnels.isUnchecked(task.name) && task.facts?.secrets[TUNNEL_TOKEN])
      return held("it would lose its tunnel, which the state lacks and this run cannot check");
    return isTooEarly && replacesToken(task)
      ? held("Access is not known to accept the new service token yet", scopeOfTokenHold(task))
      : task;
  });
}

/** Holds only the secrets command if just the service token changes, else the host: services may need other secrets. */
function scopeOfTokenHold({ secrets }: Task): Hold["scope"] {
  const drift = secrets?.decision.kind === "needed" ? secrets.decision.drift : [];
  return drift.every(({ name }) => name === ACCESS_TOKEN) ? "secrets" : "host";
}

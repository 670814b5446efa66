/**
 * Installs Python on hosts that lack it. The probe needs Python to inspect a host, so `up` installs it first, and then
 * probes those hosts again.
 */

import * as pulumi from "@pulumi/pulumi";
import { mirrorWithLogin } from "../../host/installPython";
import { type ProbeResult } from "../../host/probe/types";
import { withProxy } from "../../host/proxy/proxyShell";
import { stageScript } from "../../host/remoteText";
import { withoutTokens } from "../../host/urlCredentials";
import { matchesLimit } from "../common/limit";
import { factsOf } from "../conditions/commandDecision";
import { STAGE_DEADLINE_WITHOUT_PYTHON } from "../resources/stage";
import { type HostGoal } from "../run/goals";
import { type RunStart } from "../run/hooks";

type Probes = ReadonlyMap<string, ProbeResult>;

/** Installs Python on the hosts that lack it, and returns the probes with new results for these hosts. */
export async function withPython(
  goals: readonly HostGoal[],
  probes: Probes,
  { config, connector }: Pick<RunStart, "config" | "connector">,
  probe: (goals: readonly HostGoal[]) => Promise<Probes>,
): Promise<Probes> {
  const aptMirror = mirrorWithLogin(config.aptMirror, config.logins);
  const goalsWithoutPython = goals.filter(
    ({ name, prepare }) =>
      factsOf(probes.get(name))?.python === null &&
      prepare.state === "present" &&
      matchesLimit(name, config.limit),
  );
  if (goalsWithoutPython.length === 0 || pulumi.runtime.isDryRun()) return probes;
  void pulumi.log.info(
    `installing Python on ${goalsWithoutPython.map(({ name }) => name).join(", ")}`,
  );
  const script = stageScript({}, aptMirror);
  const deadline = STAGE_DEADLINE_WITHOUT_PYTHON;
  const fleet = goals.map(({ target }) => target.connection.host);
  const began = Date.now();
  const failed = new Map<string, ProbeResult>();
  await Promise.all(
    goalsWithoutPython.map(async ({ name, target }) => {
      const proxied = withProxy(script, target.request.proxy, fleet);
      const said = await connector.stage(target.connection, { ...proxied, deadline });
      const reason = said && withoutTokens(said, target.request.addressTokens);
      const milliseconds = Date.now() - began;
      if (reason !== undefined)
        failed.set(name, { class: "degraded", facts: null, reason, milliseconds });
    }),
  );
  const newProbes = await probe(goalsWithoutPython.filter(({ name }) => !failed.has(name)));
  return new Map([...probes, ...failed, ...newProbes]);
}

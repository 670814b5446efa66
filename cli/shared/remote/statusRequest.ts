/**
 * Builds the probe of `fleet status`, which asks only for the daemon's state. It compares nothing, so it renders no
 * release.
 */

import { FORMER_LEADERS } from "../../../components/fleet/leader/part";
import { factsRequest } from "../../../components/host/compare";
import { NODE_CONF } from "../../../components/host/names";
import { reachableFromItself, renderAbsent, startScriptOf } from "../../../components/host/render";
import { type FactsRequest } from "../../../components/host/spec";
import { workNeeds } from "../../../components/host/workNeeds";
import { type DeployHostPlan } from "../../../hosts/plan/types";

export function requestOf(host: DeployHostPlan): FactsRequest {
  const { name, aiServicePath, interpreter, connection, supervisor, listen, port } = host;
  const nothing = renderAbsent(name);
  return {
    ...factsRequest(nothing, nothing, null),
    aiServicePath,
    interpreter: interpreter.path,
    user: connection.user,
    manager: supervisor,
    startScript: startScriptOf(host, supervisor),
    address: reachableFromItself(listen),
    port,
    needs: workNeeds(host, true),
    // No content has this digest, so the probe returns the text.
    files: (host.coordinator ? [FORMER_LEADERS, NODE_CONF] : []).map((path) => ({
      path,
      digest: "none",
      staged: false,
    })),
  };
}

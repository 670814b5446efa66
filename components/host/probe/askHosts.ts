/** Probes hosts apart from a run's own probe, for example to find out which of them a tailnet device belongs to. */

import { type Connection } from "../../../hosts/plan/types";
import { factsRequest } from "../compare";
import { type Connector } from "../connector";
import { type Facts } from "../facts";
import { renderAbsent } from "../render";
import { type FactsRequest } from "../spec";

/** Returns the facts of the hosts that answer. They include each host's tailnet state, and the digests of our secret files. */
export async function askHosts(
  hosts: readonly { readonly name: string; readonly connection: Connection }[],
  connector: Pick<Connector, "probe">,
  settings: { readonly probeParallel: number; readonly probeSeconds: number },
  more: Partial<FactsRequest> = {},
): Promise<Map<string, Facts>> {
  if (hosts.length === 0) return new Map();
  const targets = hosts.map(({ name, connection }) => {
    const spec = renderAbsent(name);
    return {
      name,
      connection,
      request: { ...factsRequest(spec, spec, null), tailnet: true, ...more },
    };
  });
  const options = { parallel: settings.probeParallel, longest: settings.probeSeconds * 1000 };
  const probes = [...(await connector.probe(targets, options))];
  return new Map(
    probes.flatMap(([name, probe]) =>
      "facts" in probe && probe.facts ? [[name, probe.facts]] : [],
    ),
  );
}

/** Makes the evidence of a stack that has just the given hosts. */

import { HostReports } from "../../../components/fleet/voters/hostReports";
import { type StackPlan } from "../../../components/fleet/voters/voterFacts";
import { type Facts } from "../../../components/host/facts";

/** @param hosts has undefined for a host that does not answer */
export function evidenceOf(
  hosts: Readonly<Record<string, Facts | undefined>>,
  voters: readonly string[],
): HostReports {
  const entries = Object.entries(hosts);
  const plan = {
    hosts: new Map(entries.map(([name]) => [name, { name, action: "deploy" }])),
    voters: { declared: voters },
  };
  const answering = entries.flatMap(([name, facts]) => (facts ? [[name, facts] as const] : []));
  return new HostReports(plan as unknown as StackPlan, new Map(answering));
}

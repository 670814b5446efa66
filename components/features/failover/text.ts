/** What the recap and the commands say while a failover overrules the inventory. Pure. */

import { type Failover } from "../../../hosts/plan/types";

export const failoverFact = ({ from, to, at }: Failover): string =>
  `failover: ${to} replaced the leader ${from} at ${at}, and the inventory does not say so`;

export function describeFailover(failover: Failover): string {
  const { from, to } = failover;
  return (
    `${failoverFact(failover)}; ` +
    `fleet leader ${to} --write makes it agree (preferred_leader: ${to}, with role: coordinator), ` +
    `and fleet leader ${from} --write moves the leader back`
  );
}

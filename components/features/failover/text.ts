/** What the recap and the commands say while a failover overrules the inventory. Pure. */

import { type Failover } from "../../../hosts/plan/types";

export function describeFailover({ from, to, at }: Failover): string {
  return (
    `failover: ${to} replaced the leader ${from} at ${at}, and the inventory does not say so; ` +
    `fleet leader ${to} --write makes it agree (preferred_leader: ${to}, with role: coordinator), ` +
    `and fleet leader ${from} --write moves the leader back`
  );
}

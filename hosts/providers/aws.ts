import { asList, at, endpoint, instance, itemsBelow, type States, textAt } from "./instance";
import { CLOUD_INIT, type Provider } from "./types";

const STATES: States = {
  up: "running",
  coming: "pending",
  stopped: "stopping stopped",
  gone: "shutting-down terminated",
};

export const aws = {
  title: "AWS",
  idKey: "aws_instance_id",
  idPattern: null,
  user: "root",
  billsStopped: false,
  container: null,
  start: CLOUD_INIT,
  list: {
    command: "aws ec2 describe-instances --output json",
    itemsOf: (page) => itemsBelow(page, "Reservations")?.flatMap(machinesOf),
    paging: { next: ["NextToken"] },
    scope: "region",
    read(item) {
      const endpoints = endpoint(textAt(item, "PublicIpAddress"), null);
      const word = textAt(item, "State", "Name");
      const found = instance(textAt(item, "InstanceId"), word, STATES, endpoints);
      return { ...found, scope: scopeOf(item) };
    },
  },
  api: null,
  price: null,
  readGpu: null,
} as const satisfies Provider;

/** Returns a reservation's machines, each with its account. `--query` may have removed the reservations. */
function machinesOf(reservation: unknown): readonly unknown[] {
  const machines = asList(at(reservation, "Instances")) ?? asList(reservation) ?? [reservation];
  const OwnerId = at(reservation, "OwnerId");
  return machines.map((machine) => ({ OwnerId, ...(machine as object) }));
}

/** Returns a scope such as `123456789012/us-east-1`, without the account if a query has removed that. */
function scopeOf(item: unknown): string | undefined {
  // The pattern also finds the region of a local zone, such as us-west-2-lax-1a.
  const [region] =
    /^[a-z]+(-[a-z]+)+-\d+/.exec(textAt(item, "Placement", "AvailabilityZone")) ?? [];
  const account = textAt(item, "OwnerId") || textAt(item, "NetworkInterfaces", 0, "OwnerId");
  return region !== undefined && /^\d{12}$/.test(account) ? `${account}/${region}` : region;
}

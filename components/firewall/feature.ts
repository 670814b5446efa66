/** Names the ports that our firewall should guard, but cannot, because a DNAT rule forwards them. */

import { groupBy } from "../fleet/report/groupBy";
import { hostList } from "../fleet/report/hostList";
import { type Notice } from "../fleet/report/notice";
import { type Feature, type RunEnd } from "../fleet/resources/feature";

const SHOWN_HOSTS = 5;

export const firewallFeature: Feature = () => {
  let notices: readonly Notice[] = [];
  return Promise.resolve({
    finish(end) {
      notices = forwardedPortNotices(end);
      return Promise.resolve();
    },
    notices: () => notices,
  });
};

/** Returns a note for each list of ports. It is no fault, because another firewall may guard them. */
export function forwardedPortNotices({
  tasks,
  results,
}: Pick<RunEnd, "tasks" | "results">): Notice[] {
  const open = [...tasks].flatMap(([name, { facts }]) => {
    // The run may have started or stopped a container since the probe.
    const result = results.get(name)?.activate;
    const newest =
      result?.kind === "verdict" && result.verdict.ok ? result.verdict : facts?.firewall;
    return newest?.forwardedPorts ? [{ name, ports: newest.forwardedPorts }] : [];
  });
  return groupBy(
    open,
    ({ ports }) => ports.join(),
    ([{ ports }], members): Notice => {
      const names = members.map(({ name }) => name);
      const what = `port${ports.length === 1 ? "" : "s"} ${ports.join(", ")}`;
      const reason = `${hostList(names, SHOWN_HOSTS)}: our firewall cannot guard ${what}, which Docker or another DNAT rule forwards: publish on 127.0.0.1, or use --network host`;
      return { light: "green", reason };
    },
  );
}

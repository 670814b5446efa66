/** What a run says about the providers' commands and keys. Pure. */

import { hostList } from "../../../shared/hostList";

const PAGE = "docs/reference/daemon.md";
const WAY_BACK = `Setting p2p:providerAccess to true undoes this, and lets them rent machines again (${PAGE})`;

export interface Withheld {
  readonly leader: string | null;
  /** The hosts whose daemons are without the means in this run. */
  readonly hosts: readonly string[];
  /** The same hosts in the last run; undefined if it withheld nothing. */
  readonly before: readonly string[] | undefined;
  /** True if the stack has had a run with hosts. */
  readonly isDeployed: boolean;
  /** True if the stack runs a training loop. */
  readonly hasLoop: boolean;
  /** Hosts whose loop has `VAST_IDLE_ENABLED=true`, but no `vastai`. */
  readonly idleOn: readonly string[];
}

export function providerNotices(withheld: Withheld): string[] {
  return [...aboutChange(withheld), ...aboutFollowers(withheld), ...aboutIdle(withheld)];
}

/** Explains the withholding, once for each stack. A new stack without a loop has nothing to explain. */
function aboutChange({ leader, hosts, before, isDeployed, hasLoop }: Withheld): string[] {
  const leads = leader !== null && hosts.includes(leader);
  if (before !== undefined || !(hasLoop || (leads && isDeployed))) return [];
  const who = leads ? `the daemon and the services of the leader, ${leader},` : "training loops";
  const restart = leads && isDeployed ? "; they restart once for this" : "";
  return [
    `${who} cannot rent, stop or destroy machines, because they run without the cloud providers' command-line tools and API keys${restart}. ` +
      `Backups to S3 keep working. ${WAY_BACK}`,
  ];
}

function aboutFollowers({ leader, hosts, before = [] }: Withheld): string[] {
  const added = hosts.filter((host) => host !== leader && !before.includes(host));
  if (added.length === 0) return [];
  return [
    `${hostList(added, 5)}: .env.local has LAMBDA_API_KEY, with which any daemon rents machines, ` +
      `so the daemon starts without the cloud providers' command-line tools and API keys. ${WAY_BACK}`,
  ];
}

function aboutIdle({ idleOn }: Withheld): string[] {
  if (idleOn.length === 0) return [];
  return [
    `${hostList(idleOn, 5)}: VAST_IDLE_ENABLED=true has no effect without Vast.ai's command-line tool and API key, ` +
      `so you go on paying for idle Vast.ai machines. ${WAY_BACK}`,
  ];
}

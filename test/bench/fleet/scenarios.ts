/** What the tools are asked to do, and how the hosts are made ready for each run. */

import { allRunLatest, publishCommit } from "./commits";
import { type Action } from "./contenders";
import { type BenchLab, onHosts, swapVoter, votersOf, wipe } from "./hosts";

export interface Scenario {
  readonly name: string;
  readonly does: Action;
  /** Before each measured run. */
  readonly prepare?: (bench: BenchLab) => unknown;
  /** After each. @throws Error if the tool has left work undone */
  readonly check?: (bench: BenchLab) => Promise<unknown>;
}

const CONF = "/etc/ringrift/node.conf";
/** No daemon restarts for it. */
const HOSTS_FILE = "/root/ringrift/ai-service/config/distributed_hosts.yaml";
const STOP = `echo '# edited' >> ${CONF}; systemctl stop ringrift-p2p-node`;

/** Every daemon answers, and was started with the inventory's voters. */
function allRun(bench: BenchLab): Promise<unknown> {
  const environment = "/proc/$(systemctl show --value -p MainPID ringrift-p2p-node)/environ";
  const checks = [
    `grep -qxz RINGRIFT_P2P_VOTERS=${votersOf(bench).join()} ${environment}`,
    `! grep -q '# edited' ${CONF}`,
    "curl -so /dev/null http://127.0.0.1:8770/health",
  ];
  return onHosts(bench, bench.names, checks.join(" && "));
}

export const SETTING: Scenario = {
  name: "one setting on all hosts",
  does: "roll",
  prepare: swapVoter,
  check: allRun,
};

export const SCENARIOS: readonly Scenario[] = [
  { name: "nothing to change", does: "look" },
  { name: "status", does: "status" },
  { name: "first run", does: "apply", prepare: wipe, check: allRun },
  SETTING,
  {
    name: "a file and the daemon on all hosts",
    does: "apply",
    prepare: (bench) => onHosts(bench, bench.names, STOP),
    check: allRun,
  },
  {
    name: "a file and the daemon on one host",
    does: "apply",
    prepare: (bench) => onHosts(bench, bench.names.slice(-1), STOP),
    check: allRun,
  },
];

/** Needs `useRepository`. */
export const COMMIT: Scenario = {
  name: "a new commit (quick daemon)",
  does: "ship",
  prepare: publishCommit,
  check: allRunLatest,
};

/** Also needs `useRealisticDaemon`. */
export const REALISTIC_COMMIT: Scenario = { ...COMMIT, name: "a new commit (realistic daemon)" };

export const DEAD: Scenario = { name: "a tenth of the hosts is dead", does: "look" };

export const CONTAINERS: readonly Scenario[] = [
  { name: "nothing to change, containers", does: "look" },
  {
    name: "a file on all hosts, containers",
    does: "apply",
    prepare: (bench) => onHosts(bench, bench.names, `echo '# edited' >> ${HOSTS_FILE}`),
    check: (bench) => onHosts(bench, bench.names, `! grep -q '# edited' ${HOSTS_FILE}`),
  },
];

/** Commands that cause faults on the hosts of a lab with monitors, and undo them. */

export const FOLDER = "/opt/ringrift-p2p/monitoring";

/**
 * Shortens the delays of a monitor until the next `up`. Their order is kept: NodeDown resolves before ProviderDown, and
 * an alert has time to inhibit others. QueueUnreadable still needs more than one reading of the queue.
 */
export const HURRY = `
  sed -i -E '/alert: QueueUnreadable$/,/ for: /s/ for: 15m$/ for: 150s/' ${FOLDER}/rules.yml
  sed -i -E 's/ for: 5m$/ for: 60s/; s/ for: [0-9]+m$/ for: 30s/; s/(keep_firing_for:) 1m$/\\1 15s/; s/(keep_firing_for:) 2m$/\\1 30s/' ${FOLDER}/rules.yml
  sed -i -E 's/starts_total\\[5m\\]/starts_total[1m]/g; s/\\[10m\\]/[1m]/g' ${FOLDER}/rules.yml
  sed -i -E 's/(group_wait:) 5m$/\\1 30s/; s/(group_interval:) 1m$/\\1 10s/' ${FOLDER}/alertmanager.yml
  sed -i 's/evaluation_interval: 15s/evaluation_interval: 5s/' ${FOLDER}/prometheus.yml
  systemctl kill -s HUP ringrift-p2p-prometheus ringrift-p2p-alertmanager`;

/**
 * The exporter runs some checks only every minute or every ten minutes, but all of them at its start. The path
 * forwarder has to be ready by then.
 */
export const LOOK =
  "until curl -fs 127.0.0.1:8778/ready; do sleep 0.2; done; sudo systemctl restart ringrift-p2p-exporter";

/** Makes a daemon lead regardless of the current leader, or reverts that. */
export const setLeader = (isLeader: boolean): string =>
  `sed -i 's/"RINGRIFT_IS_COORDINATOR": "${!isLeader}"/"RINGRIFT_IS_COORDINATOR": "${isLeader}"/' /opt/ringrift-p2p/current/release.json
  sed -i "/$(cat /etc/ringrift/node-id)/s/^${isLeader ? "#" : ""}preferred_leader:/${isLeader ? "" : "#"}preferred_leader:/" ~/ringrift/ai-service/config/distributed_hosts.yaml
  systemctl restart ringrift-p2p-node; ${LOOK}`;

/** Hosts of a lab share this machine's clock, so only Python's clock is changed, for the services of one host. */
const CLOCK = "/opt/ringrift-p2p/venv/lib/python3*/site-packages";
const RESTART = `systemctl stop ringrift-p2p-exporter; systemctl restart ringrift-p2p-forwarder; ${LOOK}`;
export const CLOCK_FAST = `cd ${CLOCK}; echo 'import time; time.time = lambda now=time.clock_gettime: now(0) + 5' > fast.pth; ${RESTART}`;
export const CLOCK_RIGHT = `rm ${CLOCK}/fast.pth; ${RESTART}`;

/** Keeps a daemon from its peers, in both directions; the host itself keeps its paths. */
export const ISOLATE = `nft add table inet alone; nft add chain inet alone out '{ type filter hook output priority 0; }'
  nft add rule inet alone out ip daddr 127.64.0.0/10 tcp dport 8770 drop
  nft add rule inet alone out ip saddr 127.64.0.0/10 ip daddr 127.0.0.1 tcp dport 8770 drop`;
export const JOIN = "nft delete table inet alone";

/** Blocks outgoing connections to these ports; incoming ones still work. */
export const cut = (ports: string): string =>
  `nft add table inet cut; nft add chain inet cut out '{ type filter hook output priority 0; }'; nft add rule inet cut out ct direction original tcp dport ${ports} drop`;
/** Of the direct path, and of both: Cloudflare's edge has 443. */
export const [DIRECT, EVERY_PATH] = ["8779", "{ 443, 8779 }"];
export const MEND = "nft delete table inet cut";

#!/usr/bin/env bash
# The long variants of the tests. Takes hours.
#   KILLS=N        random kills of the engines (default 100)
#   FAULT_KILLS=N  random kills during a run on a lab (default 20)
#   RELEASE_KILLS=N  kills while hosts switch releases (default 20)
#   FAILOVER_SEEDS=N  seeds of the faults around a failover, from SEED on (default 10)
#   SEED=N STEPS=N   the faults and changes after which previews are compared with runs (default 1 and 40)
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

export SOAK=1                          # the tests that use test/e2e/soak.ts
export CONFORMANCE_ALL=1               # every program on both engines, every crash point
export CONFORMANCE_KILLS=${KILLS:-100}
export FAULT_KILLS=${FAULT_KILLS:-20}  # also every fault, and every kind of host
export RELEASE_KILLS=${RELEASE_KILLS:-20} # also every kind of bad release
export TAILNET_LOCKOUT=1               # waits for the hosts' own timers
export MONITORING_LONG=1
export FAULT_MATRIX=1                  # every fault on every kind of host, as preview, status and the metrics see it
export RELAY_LONG=1
export QUORUM_LONG=1
export PROVISIONING_AT_ONCE=20         # containers that start in the same second
export PROVISIONING_LIFE=1
export WORKFLOW_LAB=1
export TUNNEL_CUTS=all
export TUTORIAL_LONG=1                 # every chapter, and the takeover page
status=0

long=(
  test/conformance/
  test/e2e/tunnelResources
  test/e2e/tunnels
  test/e2e/faults
  test/e2e/failover
  test/e2e/releases
  test/e2e/converge
  test/e2e/quorum
  test/e2e/prediction
  test/e2e/runners
  test/e2e/repair
  test/e2e/pulumiOptions
  test/components/fleet/rollout/prediction.test.ts
  test/e2e/twoScreens
  test/e2e/support
  test/e2e/services
  test/e2e/standby
  test/e2e/token
  test/e2e/tailnet
  test/e2e/stalls
  test/e2e/source
  test/e2e/tunnelDrift
  test/e2e/forwarderFaults
  test/e2e/provisioning
  test/e2e/monitoring
  test/e2e/relay
  test/e2e/workflow
  test/e2e/installed
  test/e2e/wayBackToRelease
  test/components/relay/redisDrops.test.ts
  test/components/relay/brokers.test.ts
  test/components/services/releases.test.ts
  test/components/paths/cutBodies.test.ts
)
npx jest --runInBand --testTimeout=7200000 --testPathPatterns "${long[@]}" || status=1

# 10,000 idle connections, a body of 2 GiB, and every cut between nine hosts.
PATHS_IDLE=10000 PATHS_BODY_MEBIBYTES=2048 PATHS_LONG=1 \
  npx jest --runInBand --testTimeout=1800000 \
  --testPathPatterns test/components/paths/bounds.test.ts test/e2e/paths || status=1

exit "$status"

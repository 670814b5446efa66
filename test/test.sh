#!/usr/bin/env bash
# The tests, from a fresh machine: installs what they need, says so, and counts at the end.
#   test/test.sh           the unit tests except the long ones of jest.config.js, and the main job on one lab
#   test/test.sh all       everything that this machine can run, except what is left to test/soak.sh
#   test/test.sh unit      only what needs no lab
#   test/test.sh e2e       only what boots hosts or drives an engine for minutes
#
# Each phase pairs work that mostly waits with work that mostly computes, to keep two cores busy:
#   1. unit tests with servers, beside the lab's set-up and the Go builds
#   2. end-to-end tests, beside the other unit tests
#   3. tests that measure, and the second try of failed files, with nothing beside them
#
# It has to run with the bash 3.2 of macOS, which has no mapfile, and takes an empty array for unset.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. lab/scripts/common.sh

part=${1:-short}
case $part in
  short) services="" ;;
  all | unit | e2e) services=--with=tailnet,pulumi,monitoring ;;
  *) echo "usage: $0 [all|unit|e2e]" >&2 && exit 2 ;;
esac
export TEST_SIZE=$part
ensure_node_modules
ensure_debian_packages
# Tests start Python thousands of times, and a shim of pyenv takes longer than Python itself.
case $(command -v python3) in
  */shims/*) PATH=$(dirname "$(python3 -c 'import sys; print(sys.executable)')"):$PATH ;;
esac
mkdir -p .cache
rm -f .cache/results-*.json .cache/phases.txt
: >.cache/cpu-times.txt
trap 'exit 130' INT
# A second try has to repeat the same random choices.
seed=$((RANDOM * 30 + RANDOM % 30))
export CONFORMANCE_SEED=${CONFORMANCE_SEED:-$seed} FAULT_SEED=${FAULT_SEED:-$seed}
status=0
results=()

# Prints the machine's idle and total CPU time so far; nothing where there is no /proc.
cpu_ticks() { awk '/^cpu / { for (i = 2; i <= 9; i++) all += $i; print $5 + $6, all }' /proc/stat 2>/dev/null; }

# timed NAME COMMAND...: the share of busy CPUs tells whether a phase waits or computes.
timed() {
  local name=$1 start=$SECONDS code before busy
  shift
  before=$(cpu_ticks)
  "$@"
  code=$?
  busy=$(echo "$before $(cpu_ticks)" | awk '$4 > $2 { printf ", CPUs %d %% busy", 100 - 100 * ($3 - $1) / ($4 - $2) }')
  printf '%6d s  %s (from second %d%s)\n' $((SECONDS - start)) "$name" "$start" "$busy" >>.cache/phases.txt
  return "$code"
}

# Tests ask nobody but package registries. Less garbage collection makes the Go compiler faster.
build() {
  FLEET_PULUMI_DOWNLOAD=off GOGC=400 GOMEMLIMIT=1500MiB \
    node bin/fleet.js lab setup ${services:+"$services"} >.cache/setup.txt 2>&1 </dev/null
}

# run_jest NAME OPTION...: NAME is a project of jest.config.js, or a group of its unit tests (test/groups.js).
run_jest() {
  local name=$1
  shift
  case $name in
    servers | compute) TEST_GROUP=$name npx jest --json --selectProjects=unit "$@" ;;
    e2e) npx jest --json --selectProjects=e2e --testTimeout=900000 "$@" ;;
    alone) npx jest --json --selectProjects=alone --testTimeout=600000 "$@" ;;
    unit) npx jest --json --selectProjects=unit "$@" ;;
  esac
}

# run NAME OPTION...
run() { timed "$1" run_jest "$@" --outputFile=".cache/results-$1.json"; }

# settle NAME EXIT_CODE: if at most three files have failed, they run once more, alone. A test that passes only then is
# reported as flaky (docs/decisions/0025-once-more-alone.md).
settle() {
  local name=$1 result=.cache/results-$1.json more=.cache/results-$1.once-more.json failed=() file
  results+=("$result")
  [ "$2" != 0 ] || return 0
  while IFS= read -r file; do failed+=("$file"); done < <(node test/count.js --failed-files "$result")
  if [ "${#failed[@]}" = 0 ] || [ "${#failed[@]}" -gt 3 ]; then
    say "$name: jest ended with exit code $2 and ${#failed[@]} failed files; no second try"
    status=1
    return
  fi
  say "once more, alone: ${failed[*]#"$PWD/"}"
  results+=("$more")
  timed "$name, second try" run_jest "$name" --runInBand --forceExit --outputFile="$more" --runTestsByPath "${failed[@]}" || status=1
}

if [ "$part" = unit ]; then
  say "unit and component tests"
  run unit --maxWorkers=2
  settle unit $?
else
  say "in the background: fleet lab setup $services (minutes, once; .cache/setup.txt)"
  timed builds build &
  builds=$!
  if [ "$part" != e2e ]; then
    say "unit tests with servers"
    run servers --maxWorkers=3
    servers_code=$?
    say "in the background: the other unit tests"
    # With a memory limit, jest replaces a worker that has grown.
    run compute --maxWorkers=2 --workerIdleMemoryLimit=1GB --testTimeout=600000 &
    compute=$!
  fi
  if ! wait "$builds"; then
    tail -n 5 .cache/setup.txt
    say "not all of it could be built here; tests that need the rest are skipped by name, or build it themselves"
  fi
  say "end-to-end tests (up to four files at a time)"
  run e2e --maxWorkers=4
  e2e_code=$?
  if [ "$part" != e2e ]; then
    wait "$compute"
    settle compute $?
    settle servers "$servers_code"
  fi
  settle e2e "$e2e_code"
  if [ "$part" != short ]; then
    say "tests that measure"
    run alone --maxWorkers=1
    settle alone $?
  fi
fi
say "slowest files"
node test/count.js --slowest "${results[@]}"
say "phases, $SECONDS s in all"
cat .cache/phases.txt
node test/count.js "${results[@]}" .cache/results-python-*.json || status=1
exit "$status"

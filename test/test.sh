#!/usr/bin/env bash
# Runs tiers of tests (jest.config.js) on a fresh machine: installs what they need, and counts at the end.
# It has to run with the bash 3.2 of macOS, which has no mapfile, and takes an empty array for unset.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. lab/scripts/common.sh

usage="usage: test/test.sh [unit] [slow] [e2e]   runs these tiers; the default is unit
       test/test.sh budgeted              runs the long files as .ci/run does, until FLEET_TEST_DEADLINE
       test/test.sh all [PART...]         runs the three tiers and the checks, or some of their parts
       test/test.sh soak [PART...]        runs the soak, or some of its parts
       test/test.sh all|soak --list       prints each long file with its part and its minutes"
refuse() { echo "$1"$'\n'"$usage" >&2 && exit 2; }

# attempt NAME OPTION...: runs jest, and keeps its results under that name.
attempt() {
  local runner=${FLEET_TEST_STOP:+limitedRunner}
  [ "$1" != long ] || runner=runner
  results+=(".cache/results/$1.json")
  node_modules/.bin/jest --json --outputFile=".cache/results/$1.json" ${runner:+"--runner=$PWD/test/schedule/$runner.ts"} "${@:2}"
}

# run NAME OPTION...: if at most three files fail, they run once more, alone. A test that passes only then is flaky.
run() {
  local start=$SECONDS failed=() file
  rm -f ".cache/results/$1".*
  if ! attempt "$@" --workerIdleMemoryLimit=1500MB; then
    while IFS= read -r file; do failed+=("$file"); done < <(node test/count.js --failed-files ".cache/results/$1.json")
    [[ ${#failed[@]} = [123] ]] && say "once more, alone: ${failed[*]#"$PWD/"}" &&
      attempt "$1.once-more" --runInBand --forceExit --runTestsByPath "${failed[@]}" || status=1
  fi
  say "$1: $((SECONDS - start)) s"
}

# Tests ask nobody but package registries. Less garbage collection makes the Go compiler faster.
build() {
  say "fleet lab setup (minutes, once; see .cache/setup.txt)"
  FLEET_PULUMI_DOWNLOAD=off GOGC=400 GOMEMLIMIT=1500MiB \
    node bin/fleet.js lab setup --with=tailnet,cloudflare,pulumi,monitoring >.cache/setup.txt 2>&1 </dev/null ||
    say "not all of it could be built here; tests that need the rest are skipped by name, or build it themselves"
}

case " $* " in *" -h "* | *" --help "*) echo "$usage" && exit 0 ;; esac
ensure_node_modules >&2 || exit 1
steps=${*:-unit} known="unit slow e2e budgeted" kind=tier suite=
if [[ ${1:-} = soak || ${1:-} = all ]]; then
  suite=$1
  shift
  plan=$(node --require ./bin/runtime/transpile.js test/schedule/parts.ts "$suite" | sort -sn) || exit 1
  [ "$suite" = soak ] || plan="1 - npm test, lint, types and the generated pages"$'\n'$plan
  [ "$*" != --list ] || { echo "$plan" && exit 0; }
  known=$(cut -d " " -f 1 <<<"$plan" | uniq | xargs) kind=part
  steps=${*:-$known}
fi
for step in $steps; do [[ " $known " = *" $step "* ]] || refuse "There is no $kind \"$step\". Choose from: $known"; done

# Tests start Python thousands of times, and a shim of pyenv takes longer than Python itself. pyenv also builds without
# optimizations, so the system's Python is used if it is of the same series and can make a venv.
python=$(command -v python3)
if [[ $python = */shims/* ]]; then
  series='import ensurepip, sys; print(sys.version_info[:2])'
  if system=$(/usr/bin/python3 -c "$series" 2>/dev/null) && [ "$system" = "$(python3 -c "$series" 2>/dev/null)" ]; then
    PATH=${PATH//"${python%/*}:"/}:${python%/*}
  else
    PATH=$(dirname "$(python3 -c 'import sys; print(sys.executable)')"):$PATH
  fi
fi
# Tests start the hosts' programs hundreds of times with -B, which reads compiled files but writes none.
python3 -m compileall -q --invalidation-mode checked-hash payload >/dev/null
# A second try has to repeat the same random choices.
seed=$((RANDOM * 30 + RANDOM % 30))
export CONFORMANCE_SEED=${CONFORMANCE_SEED:-$seed} FAULT_SEED=${FAULT_SEED:-$seed}
trap 'exit 130' INT
mkdir -p .cache/results
: >.cache/cpu-times.txt
status=0 results=()

[ "$steps" = unit ] || ensure_debian_packages
case $suite:$steps in all:1) ;; all:* | soak:* | *e2e* | *budgeted*) build ;; esac
for step in $steps; do
  [ -z "$suite" ] || files=$(awk -v n="$step" '$1 == n { print $3 }' <<<"$plan")
  case $suite:$step in
    :unit | all:1) run unit --selectProjects=unit --maxWorkers=100% --testTimeout=120000 ;;
    :slow | :e2e) run "$step" --selectProjects="$step" --maxWorkers=4 ;;
    :budgeted) run long --selectProjects slow e2e --maxWorkers=4 ;;
    all:*) run "all-$step" --maxWorkers=4 --runTestsByPath $files ;;
    soak:*) run "soak-$step" --maxWorkers=3 --testTimeout=3600000 --runTestsByPath $files ;;
  esac
  if [ "$suite:$step" = all:1 ]; then
    bash test/checks.sh || status=1
    results+=(.cache/results/check-*.json)
  fi
done
[ "$steps" = unit ] || node test/count.js --slowest "${results[@]}"
node test/count.js "${results[@]}" || status=1
exit "$status"

#!/usr/bin/env bash
# Checks the generated pages, the types and the lint rules, and records a failure for test/count.js.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

# check SCRIPT ARGUMENT...: prints the output in one piece, because tests may print at the same time.
check() {
  local start=$SECONDS output code
  output=$(npm run --silent "$@" 2>&1)
  code=$?
  # Ctrl-C ends the remaining checks too.
  [ "$code" != 130 ] || exit 130
  echo "==> npm run $*: exit code $code after $((SECONDS - start)) s${output:+$'\n'}$output"
  [ "$code" != 0 ] || return 0
  status=1
  printf '{"testResults": [{"name": "npm run %s", "status": "failed", "assertionResults": []}]}' "$*" \
    >".cache/results/check-$1.json"
}

status=0
mkdir -p .cache/results
rm -f .cache/results/check-*.json
check docs -- --check
# CI has a fresh clone, in which mypy would read the standard library's types again for each folder.
MYPY_CACHE_DIR=${FLEET_CACHE:-$HOME/.cache/p2p-fleet}/mypy check types
check lint
exit "$status"

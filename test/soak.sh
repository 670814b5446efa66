#!/usr/bin/env bash
# Runs the tests that are marked with NEEDS_SOAK, and the long forms of others (test/e2e/soak.ts), one file at a time.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. lab/scripts/common.sh

plan=$(node test/soakParts.js) || exit 1
last=$(awk 'END { print $1 }' <<<"$plan")
usage="usage: npm run test:soak [-- PART...]   runs some of the parts 1 to $last, or all; each is planned for under an hour
       npm run test:soak -- --list      prints each file with its part and its minutes"

for word in "$@"; do
  case $word in
    --list) echo "$plan" && exit 0 ;;
    -h | --help) echo "$usage" && exit 0 ;;
  esac
  if ! seq "$last" | grep -qxF -- "$word"; then
    echo "The soak has no part \"$word\"."$'\n'"$usage" >&2
    exit 2
  fi
done

ensure_node_modules || exit 1
ensure_debian_packages
mkdir -p .cache/soak
trap 'exit 130' INT
status=0
results=()
parts=${*:-$(seq "$last")}
for part in $parts; do
  say "part $part of $last"
  files=()
  while read -r number _ file; do [ "$number" != "$part" ] || files+=("$file"); done <<<"$plan"
  result=.cache/soak/$part.json
  results+=("$result")
  rm -f "$result"
  SOAK=1 npx jest --runInBand --testTimeout=3600000 --json --outputFile="$result" --runTestsByPath "${files[@]}" || status=1
done
node test/count.js "${results[@]}" || status=1
exit "$status"

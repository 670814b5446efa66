#!/usr/bin/env bash
# Runs the files of test/soakOnly.js and the long forms of other tests, which takes hours. SEED=N chooses other random faults.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

# A test has a long form if it, or a helper that it imports, uses test/e2e/soak.ts.
# shellcheck disable=SC2016
mapfile -t long < <(node -p 'require("./test/groups.js").filesOf("soak", `${process.cwd()}/test`).map((name) => `test/${name}`).concat(require("./test/soakOnly.js")).join("\n")' | sort -u)
SOAK=1 npx jest --runInBand --testTimeout=7200000 --runTestsByPath "${long[@]}"

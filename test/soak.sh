#!/usr/bin/env bash
# Runs the long forms of the tests, which takes hours. SEED=N chooses other random faults.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

# A test has a long form if it, or a helper that it imports, uses test/e2e/soak.ts.
# shellcheck disable=SC2016
mapfile -t long < <(node -p 'require("./test/groups.js").filesOf("soak", `${process.cwd()}/test`).map((name) => `test/${name}`).join("\n")')
SOAK=1 npx jest --runInBand --testTimeout=7200000 --runTestsByPath "${long[@]}"

#!/usr/bin/env bash
# Collects the Python packages that hosts can install without a network, as wheels for Debian 12's own Python.
#
# usage: lab-wheels.sh TARGET PACKAGE...
#
# The caller holds the lock.
set -euo pipefail
target=$1
shift
. "$(dirname "$0")/lab-build.sh"

# `pip wheel` also builds those that are published as source only.
/usr/bin/python3 -m pip wheel --no-cache-dir --progress-bar off --wheel-dir "$work" "$@"
finish

#!/usr/bin/env bash
# Runs the steps of .ci/run, and ends those that outlast the run. Sourced.

# macOS has no timeout, so there only the test files have limits.
command -v timeout >/dev/null || timeout() { "${@:3}"; }

# Ends the running steps. Each has a process group of its own, which Ctrl-C does not reach.
interrupt() {
  local pid
  for pid in $(jobs -p); do kill "$pid" 2>/dev/null; done
  exit "$1"
}
trap 'interrupt 130' INT
trap 'interrupt 143' TERM HUP

# start END COMMAND...: starts a step in the background. It is ended at END, in seconds since 1970.
start() {
  local left=$(($1 - $(date +%s)))
  timeout --kill-after=10 $((left > 0 ? left : 1)) "${@:2}" </dev/null &
}

# finish PID NAME: waits for a step. If the step fails, it is named in .cache/broken.txt.
finish() {
  local why=
  wait "$1"
  case $? in
    0) return 0 ;;
    124 | 137)
      why=" (ended at the run's limit)"
      kill -KILL -- "-$1" 2>/dev/null
      ;;
  esac
  echo "broken: $2$why" >>.cache/broken.txt
  return 1
}

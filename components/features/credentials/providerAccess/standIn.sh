#!/bin/sh
# Managed by p2p-fleet: edits are overwritten by the next run.
# This script stands in for the provider's command of the same name, so that no machine is rented or destroyed.
name=${0##*/}

# Runs the real command. The last folders are those in which RingRift looks when PATH has none.
run_real() {
  folders=$PATH:$HOME/.local/bin:$HOME/local/aws-cli:/opt/homebrew/bin:
  while [ -n "$folders" ]; do
    real=${folders%%:*}/$name
    folders=${folders#*:}
    # shellcheck disable=SC3013 # The shells of Linux and macOS all have -ef.
    if [ -f "$real" ] && [ -x "$real" ] && ! [ "$real" -ef "$0" ]; then exec "$real" "$@"; fi
  done
  echo "$name: command not found" >&2
  exit 127
}

# Prints the first argument that is neither a global option of aws nor its value.
aws_service() {
  while [ $# -gt 0 ]; do
    case $1 in
    --*=* | --debug | --no-* | --version) ;;
    -*) [ $# -eq 1 ] || shift ;;
    *) printf %s "$1" && return ;;
    esac
    shift
  done
}

key=
case $name in
# {{keys}}
esac
# The stack sets each key, so any other value is one that the team's settings pass.
case $key in
"" | "{{withheld}}") ;;
*) run_real "$@" ;;
esac

if [ "$name" = aws ]; then
  case $(aws_service "$@") in
  s3 | s3api | sts | configure) run_real "$@" ;;
  esac
  [ "$*" != --version ] || run_real "$@"
elif [ "$*" = --version ]; then
  # If this fails, the training loop looks for the real vastai by its absolute path.
  echo "$name: a stand-in of p2p-fleet"
  exit 0
fi
echo "p2p-fleet: $name is refused, because it can rent and destroy machines; p2p:providerAccess allows it" >&2
exit 1

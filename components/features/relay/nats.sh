#!/bin/sh
# Managed by p2p-fleet: edits are overwritten by the next run.
# Runs a NATS server, and has it read its configuration again when the list of users has changed.
#
# usage: start SERVER CONFIGURATION USERS
set -eu
seen=$(cksum "$3")
while sleep 2 && kill -0 $$; do
  now=$(cksum "$3") && [ "$now" != "$seen" ] || continue
  kill -HUP $$
  seen=$now
done &
exec "$1" --config "$2"

#!/bin/sh
# Managed by p2p-fleet: edits are overwritten by the next run.
# Runs a Redis server, and applies changes of its list of users while it runs. ACL LOAD would disconnect all of them.
#
# usage: start SERVER CLIENT CONFIGURATION USERS
set -eu
client=$2
users=$4
port=$(sed -n 's/^tls-port //p' "$3")
REDISCLI_AUTH=$(sed -n 's/^user p2p:admin on >\([^ ]*\) .*/\1/p' "$3")
export REDISCLI_AUTH

# The users in the first text that the second does not have, or has with another password.
only_in() {
  printf '%s\n' "$2" "$2" "$1" | sort | uniq -u | grep '^user ' || true
}

# Deleting a user also closes its connections.
commands() {
  only_in "$1" "$2" | sed 's/^user \([^ ]*\) .*/ACL DELUSER \1/'
  only_in "$2" "$1" | sed 's/^user /ACL SETUSER /'
  echo PING
}

applied=$(cat "$users")
while sleep 2 && kill -0 $$; do
  wanted=$(cat "$users") || continue
  [ "$wanted" != "$applied" ] || continue
  # The server is on the loopback, where its certificate's name does not apply.
  if commands "$applied" "$wanted" | "$client" --tls --insecure -p "$port" --user p2p:admin | grep -x PONG > /dev/null; then
    applied=$wanted
  fi
done &
exec "$1" "$3"

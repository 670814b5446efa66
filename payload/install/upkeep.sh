#!/bin/sh
# Managed by p2p-fleet: edits are overwritten by the next installation.
# Rotates a Mac's logs, and undoes a switch of releases that a power cut has interrupted.
# Arguments: LOG_FOLDER SWITCH_FOLDER
umask 077
# The daemon's user may have no sudo with which to do this. It gets a session of its own, because
# undoing a takeover removes this job.
detach='import subprocess, sys; subprocess.run(sys.argv[1:], start_new_session=True)'
[ ! -e "$2/journal.json" ] || python3 -Ic "$detach" sh "$2/start.sh" recover < /dev/null
while :; do
  # launchd keeps a log open, so it is emptied in place, also if a full disk refuses the copy.
  find "$1" -type f -name '*.log' -size +20480k | while read -r log; do
    [ ! -e "$log.1" ] || mv -f "$log.1" "$log.2"
    tail -c 41943040 "$log" > "$log.1"
    : > "$log"
  done
  sleep 60
done

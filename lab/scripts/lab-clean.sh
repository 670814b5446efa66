#!/usr/bin/env bash
# Removes what outlives a lab's processes: its control groups and its run directory. May run twice, or twice at once.
#
# usage: lab-clean.sh RUN ID
set -u
run=$1 id=$2

# Whoever is still in the lab's network (a command of `fleet lab exec`) keeps it alive; only such processes are in it.
if net=$(cat "$run/netns" 2> /dev/null) && [ -n "$net" ]; then
  find /proc/[0-9]*/ns/net -maxdepth 0 -printf '%l %h\n' 2> /dev/null | while read -r namespace folder; do
    pid=${folder#/proc/}
    pid=${pid%%/*}
    [ "$namespace" = "$net" ] || continue
    # Once the lab's network is gone, another namespace may have its number, but not its mark.
    [[ $(nsenter -t "$pid" -n ip -o link show lo 2> /dev/null) != *"alias $run" ]] || kill -KILL "$pid" 2> /dev/null
  done
fi

# A group can be removed once the kernel has let go of its last process, a moment after that process died.
while read -r _ mount type _; do
  case $type in cgroup | cgroup2) ;; *) continue ;; esac
  group=$mount/fleet-lab-$id
  # The tests ask for the CPU time of the lab's hosts (test/cpuTime.js).
  if [ "$type" = cgroup2 ] && [ -n "${FLEET_LAB_CPU_RECORD:-}" ] && [ -f "$group/cpu.stat" ]; then
    awk '/^usage_usec/ { print $2 / 1e6, ENVIRON["FLEET_LAB_CPU_LABEL"] }' "$group/cpu.stat" >> "$FLEET_LAB_CPU_RECORD"
  fi
  for _ in $(seq 200); do
    [ -d "$group" ] || break
    find "$group" -depth -type d -exec rmdir {} + 2> /dev/null
    [ -d "$group" ] || break
    sleep 0.05
  done
done < /proc/mounts

rm -rf --one-file-system "$run"
rmdir "$(dirname "$run")" 2> /dev/null
exit 0

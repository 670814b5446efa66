# p2p-fleet: with this user data the machine becomes a node of the fleet. It holds keys: keep it like a secret.
{{keys}}
id="{{id}}"
# cloud-init runs user data once for each machine, and what is in this folder at every start.
boot=/var/lib/cloud/scripts/per-boot
case "$0" in
"$boot/p2p-node-$id") ;;
"$boot"/*) exit 0 ;; # Of the machine that this one's disk was copied from.
*) rm -f "$boot"/p2p-node-*; install -D -m 700 "$0" "$boot/p2p-node-$id" ;;
esac

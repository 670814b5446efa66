# New SSH host keys for this machine, of the kinds that it has. The old ones come back after two minutes, unless somebody
# has logged in with the new ones and removed them. Prints the new public keys.
set -eu
keys=${KEYS:-/etc/ssh}
old=$keys/before-renewal
[ ! -e "$old" ] || { echo "a renewal of two minutes ago is not over" >&2; exit 1; }
pid=${SSHD_PID:-/run/sshd.pid}
new=$(mktemp -d "$keys/new.XXXXXX")
trap 'rm -rf "$new"' EXIT
for key in "$keys"/ssh_host_*_key; do
  kind=${key##*/ssh_host_}
  ssh-keygen -q -N '' -C "root@$(uname -n)" -t "${kind%_key}" -f "$new/${key##*/}"
done
mkdir -m 700 "$old"
cp -p "$keys"/ssh_host_*_key "$keys"/ssh_host_*_key.pub "$old"
export keys old pid
setsid sh -c 'sleep "${PATIENCE:-120}"; [ -d "$old" ] || exit 0
mv -f "$old"/* "$keys"; rmdir "$old"; [ ! -s "$pid" ] || kill -HUP "$(cat "$pid")"' </dev/null >/dev/null 2>&1 &
mv -f "$new"/* "$keys"
# After SIGHUP sshd starts anew, and sessions stay.
[ ! -s "$pid" ] || kill -HUP "$(cat "$pid")"
cat "$keys"/ssh_host_*_key.pub

# New SSH host keys for this machine, of the kinds that it has. The old ones come back after two minutes, unless somebody
# has logged in with the new ones and removed them. Prints the new public keys, and a line `not renewed: FILE (WHY)` for
# each key that stays.
set -eu
keys=${KEYS:-/etc/ssh}
old=$keys/before-renewal
[ ! -e "$old" ] || { echo "a renewal of two minutes ago is not over" >&2; exit 1; }
pid=${SSHD_PID:-/run/sshd.pid}
new=$(mktemp -d "$keys/new.XXXXXX")
trap 'rm -rf "$new"' EXIT
make_key() { ssh-keygen -q -N '' -C "root@$(uname -n)" -t "$1" -f "$new/$name" </dev/null 2>&1; }
for key in "$keys"/ssh_host_*_key; do
  [ -e "$key" ] || continue
  name=${key##*/}
  # The key itself gives its type. The file's name is the second choice, for a damaged key.
  kind=$(ssh-keygen -l -f "$key" 2>/dev/null | sed -n 's/.*(\(.*\))$/\1/p' | tr A-Z a-z)
  named=$(echo "$name" | sed 's/^ssh_host_//; s/_key$//; s/_/-/g')
  said=$(make_key "${kind:-$named}") && continue
  rm -f "$new/$name" "$new/$name.pub"
  echo "not renewed: $key ($(printf %s "$said" | tr -d '\r' | tail -n 1))"
done
[ -n "$(ls "$new")" ] || { echo "no host key in $keys could be renewed${said:+: $said}" >&2; exit 1; }
PATH=$PATH:/usr/sbin sshd -T -f "$keys/sshd_config" 2>/dev/null | while read -r setting key; do
  case $key in "$keys"/ssh_host_*_key) continue ;; esac
  case $setting in [Hh]ost[Kk]ey) echo "not renewed: $key (only $keys/ssh_host_*_key are renewed)" ;; esac
done
public=$(cat "$new"/*.pub)
mkdir -m 700 "$old"
for file in "$new"/*; do
  [ ! -e "$keys/${file##*/}" ] || cp -p "$keys/${file##*/}" "$old"
done
# After SIGHUP sshd starts anew, and sessions stay. One that got its socket from systemd would fail to bind the port, and
# end. A restart of its unit keeps the sessions too.
reload='[ ! -s "$pid" ] || if systemctl is-active --quiet ssh.socket 2>/dev/null
then systemctl try-restart ssh.service; else kill -HUP "$(cat "$pid")"; fi'
export keys old pid reload
# The timer has to outlive this login. macOS has no setsid; job control makes the process group there.
trap '' HUP
leader=$(command -v setsid) || set -m
$leader sh -c 'sleep "${PATIENCE:-120}"; [ -d "$old" ] || exit 0
mv -f "$old"/* "$keys"; rmdir "$old"; eval "$reload"' </dev/null >/dev/null 2>&1 &
set +m
mv -f "$new"/* "$keys"
eval "$reload"
echo "$public"

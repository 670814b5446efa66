# p2p-fleet: this container joins the tailnet as {{provider}}-<instance id>, at every start. P2P_TAILNET_KEY has the key.
(
umask 077
key="${P2P_TAILNET_KEY:-}"
unset P2P_TAILNET_KEY
id="{{id}}"
id="${id#C.}"
[ -n "$id" ] || { echo "there is no instance id"; exit 1; }
[ ! -e /opt/ringrift-p2p/bin/tailscaled ] || { echo "the fleet's own tailscaled runs here"; exit 0; }
name="{{provider}}-$id"
# Only a volume outlives the container, and others may have the same one.
dir=/var/lib/p2p-start
[ ! -d /workspace ] || dir=/workspace/.p2p-start
dir="$dir/$name"
mkdir -p "$dir" /run/tailscale
case "$(uname -m)" in
x86_64) arch=amd64 sum="{{x86_64}}" ;;
aarch64) arch=arm64 sum="{{aarch64}}" ;;
*) sum="" ;;
esac
[ -n "$sum" ] || { echo "there is no tailscale for $(uname -m)"; exit 1; }
bin="$dir/tailscale_{{version}}_$arch"
fetch() {{{private}}
  if command -v curl; then curl -fsSL -o "$2" "$1"
  elif command -v wget; then wget -qO "$2" "$1"
  else python3 -c "import sys, urllib.request as u; u.urlretrieve(*sys.argv[1:])" "$1" "$2"; fi
}
get() {
  fetch "{{mirror}}/stable/tailscale_{{version}}_$arch.tgz" "$dir/new" &&
    echo "$sum  $dir/new" | sha256sum -c - && tar -xzf "$dir/new" -C "$dir" && touch "$bin/whole"
}
until [ -e "$bin/whole" ] || get; do sleep 15; done
rm -f "$dir/new"
ln -sf "$bin/tailscale" "$bin/tailscaled" /usr/local/bin/
ts="$bin/tailscale"
if ! "$ts" status --json >/dev/null 2>&1; then
  while :; do
    "$bin/tailscaled" --statedir="$dir" --state="$dir/tailscaled.state" --tun=userspace-networking \
      --socks5-server=localhost:1055 --outbound-http-proxy-listen=localhost:1055
    sleep 5
  done >"$dir/tailscaled.log" 2>&1 &
fi
tries=0
until "$ts" status --peers=false >/dev/null 2>&1; do
  sleep 1
  tries=$((tries + 1))
  [ "$tries" -ge 10 ] || continue
  tries=0
  [ -n "$key" ] || { echo "P2P_TAILNET_KEY is not set"; exit 1; }
  printf %s "$key" >/run/tailscale/key
  "$ts" up --timeout=60s --auth-key=file:/run/tailscale/key --hostname="{{fleet}}$name" --advertise-tags=tag:{{fleet}}{{provider}}-nodes --accept-dns=false {{login}}
  rm -f /run/tailscale/key
done
echo "joined as $name"
) </dev/null >/var/log/p2p-start.log 2>&1 &

# p2p-fleet: this machine becomes the node {{provider}}-<instance id>, at every start. P2P_START_KEY has the key.
[ ! -x /workspace/.ringrift-p2p/start ] || /workspace/.ringrift-p2p/start
(
key="${P2P_START_KEY:-}"
unset P2P_START_KEY P2P_TAILNET_KEY
id="{{id}}"
id="${id#C.}"
[ -n "$key" ] || { echo "P2P_START_KEY is not set"; exit 1; }
[ -n "$id" ] || { echo "there is no instance id"; exit 1; }
node="{{provider}}-$id"
{{done}}
until command -v python3; do
  apt-get update
  apt-get install -y --no-install-recommends python3 ca-certificates || dnf install -y python3 || apk add python3 || sleep 15
done
printf %s "$key" | python3 -c "$(cat <<'ask.py'
{{ask}}
ask.py
)" "$node" "{{entry}}" {{port}} "{{authority}}" {{pin}}
) >/var/log/p2p-node.log 2>&1 &
unset P2P_START_KEY

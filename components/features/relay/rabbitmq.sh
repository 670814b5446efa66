#!/bin/sh
# Managed by p2p-fleet: edits are overwritten by the next run.
# Runs the RabbitMQ server of packages that were unpacked into a folder, beside any that the host has.
#
# Users who come or go are told to the running server.
#
# usage: start FOLDER [DEFINITIONS]
set -eu
root=$1 definitions=${2:-$RABBITMQ_CONFIG_FILE}
# Messages only pass through: nothing has to outlive the server.
for name in mnesia log bin parts; do rm -rf "${HOME:?}/$name"; done
mkdir "$HOME/bin"

# Where the host has the same package already, apt may not be able to fetch it once more.
erlang=$root/usr/lib/erlang
[ -d "$erlang/releases" ] || erlang=/usr/lib/erlang
binaries=$(echo "$erlang"/erts-*/bin)
# Erlang looks for each of its thousand modules in every folder of ERL_LIBS. Without the plugins, which nobody enables here,
# the server starts much sooner.
mkdir "$HOME/parts"
for part in "$root"/usr/lib/rabbitmq/lib/*/plugins/*; do
  case ${part##*/} in
    rabbitmq_prelaunch*) ;;
    rabbitmq_*) continue ;;
  esac
  ln -s "$part" "$HOME/parts/"
done
# Debian's own `erl` looks for Erlang where the package would be installed.
cat > "$HOME/bin/erl" << END
#!/bin/sh
ROOTDIR=$erlang BINDIR=$binaries EMU=beam PROGNAME=erl ERL_LIBS=$HOME/parts
export ROOTDIR BINDIR EMU PROGNAME ERL_LIBS
exec "$binaries/erlexec" "\$@"
END
chmod 755 "$HOME/bin/erl"

export PATH="$HOME/bin:$binaries:/usr/sbin:/usr/bin:/sbin:/bin"
export ERL_EPMD_ADDRESS=127.0.0.1
export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}'
export RABBITMQ_CTL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}'
export RABBITMQ_NODENAME=relay@localhost
export RABBITMQ_CONF_ENV_FILE=/dev/null
export RABBITMQ_MNESIA_BASE="$HOME/mnesia" RABBITMQ_LOG_BASE="$HOME/log" RABBITMQ_PID_FILE="$HOME/pid"
export RABBITMQ_FEATURE_FLAGS_FILE="$HOME/feature_flags" RABBITMQ_ENABLED_PLUGINS_FILE="$HOME/plugins"
echo '[].' > "$HOME/plugins"
rm -f "$HOME/feature_flags"
# Erlang's name server would start by itself, and outlive the server.
epmd &
until epmd -names > /dev/null 2>&1; do sleep 0.1; done

ctl() { "$root/usr/lib/rabbitmq/bin/rabbitmqctl" --quiet "$@"; }
seen=$(cksum "$definitions")
while sleep 2 && kill -0 $$; do
  now=$(cksum "$definitions") && [ "$now" != "$seen" ] || continue
  ctl import_definitions "$definitions" && users=$(ctl list_users --no-table-headers) || continue
  for user in $(echo "$users" | cut -f 1); do
    grep -qF "\"name\":\"$user\"" "$definitions" || ctl delete_user "$user" || continue 2
  done
  seen=$now
done &
exec "$root/usr/lib/rabbitmq/bin/rabbitmq-server"

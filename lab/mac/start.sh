#!/bin/sh
# Turns a container into the lab's Mac at each of its starts, and loads its launchd jobs.
set -eu
here=/private/lab
linux=/private/linux
PATH=$linux:$PATH

install_once() {
  mkdir -p $linux /private/proc /opt/homebrew/bin /Library/LaunchDaemons /Volumes
  strict="chmod chown cp date df du ln mv readlink rm sed stat tail uname rsync"
  # setpriv stays, because the lab itself uses it.
  absent="apt apt-get dpkg dpkg-query flock getent ionice ip journalctl nft nproc runuser
    setsid ss supervisorctl supervisord systemctl timeout"
  unused="adduser findmnt free groupadd loginctl lsblk lscpu mountpoint pidof prlimit shuf
    systemd-run tac taskset useradd usermod wget"
  for name in $strict $absent; do
    cp -L "$(command -v "$name")" "$linux/$name"
    hash -r
    rm -f "/usr/bin/$name" "/usr/sbin/$name"
  done
  for name in $strict ifconfig; do ln -s $here/command.sh "/usr/bin/$name"; done
  for path in /bin/ps /usr/sbin/lsof /usr/bin/lsof; do ln -sf $here/processes.py $path; done
  ln -s $here/launchctl.py /bin/launchctl
  ln -s $linux/rsync /usr/bin/python3 /opt/homebrew/bin/
  framework=/opt/homebrew/Frameworks/Python.framework/Resources/Python.app/Contents/MacOS
  mkdir -p $framework
  ln -s /usr/bin/python3 $framework/Python
  rm /etc/os-release
  for name in $unused; do rm -f "/usr/bin/$name" "/usr/sbin/$name"; done
  # Without /proc, this module would lower the limits that jobs need.
  sed -i /pam_limits/d /etc/pam.d/*
  # psutil works on a Mac, so it may read the hidden tables.
  sed -i 's|"/proc"|"/private/proc"|' /usr/local/lib/python3*/*/psutil/_*.py
  # Unlike sitecustomize, this module is also loaded with -S.
  for library in /usr/lib/python3.*; do
    cp $here/lab_macos.py "$library/"
    echo "import lab_macos" >> "$library/encodings/__init__.py"
  done
  python3 -c pass
}

[ -d $linux ] || install_once
until ip -4 address show dev host0 | grep -q inet; do sleep 0.05; done
ip address del 127.0.0.1/8 dev lo
ip address add 127.0.0.1/32 dev lo
mount -t proc proc /private/proc
umount --lazy /proc
rmdir /proc
ln -sfn /private/proc/self/fd /dev/fd
ln -sf fd/0 /dev/stdin
ln -sf fd/1 /dev/stdout
ln -sf fd/2 /dev/stderr

# macOS has no /run, and nobody can make one. The lab needs it, so a file blocks our folder there.
: > /run/ringrift-p2p

# Every user counts as logged in.
for job in /Library/LaunchDaemons/*.plist /Users/*/Library/LaunchAgents/*.plist; do
  [ -e "$job" ] || continue
  case $job in
  /Users/*) domain=gui/$(stat -c %u "${job%/Library/*}") ;;
  *) domain=system ;;
  esac
  launchctl bootstrap "$domain" "$job" || true
done
mkdir -p /run/sshd
exec /usr/sbin/sshd -D -e

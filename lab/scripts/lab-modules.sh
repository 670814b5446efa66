#!/usr/bin/env bash
# Builds the layer that makes a host one on which somebody has installed the daemon's Python packages, and
# rsync, already.
#
# usage: lab-modules.sh TARGET ROOT WHEELS PACKAGE...
#   TARGET  directory to make: the files that lie over ROOT
#   ROOT    the base root; its own Python installs. Its apt repository is ROOT/../debs
#   WHEELS  directory of wheels
#
# The caller holds the lock, and runs this in a mount namespace of its own.
set -euo pipefail
target=$1 root=$2 wheels=$3
shift 3

. "$(dirname "$0")/lab-build.sh"

# Where Debian's Python looks for what an administrator installed.
packages=$(chroot "$root" python3 -c 'import sysconfig; print(sysconfig.get_path("purelib", "posix_local"))')
mkdir -p "$work$packages"
mount --bind "$wheels" "$root/mnt"
mount --bind "$work$packages" "$root/media"
pip=$(cd "$wheels" && ls pip-*-py3-none-any.whl)
env -u PIP_FIND_LINKS chroot "$root" python3 "/mnt/$pip/pip" install --quiet --no-cache-dir --root-user-action ignore --no-index --find-links /mnt --target /media "$@"
umount "$root/mnt" "$root/media"

# Only /usr is unpacked: a real /lib in this layer would hide the base root's link.
for deb in "$root"/../debs/{rsync,libpopt0}_*.deb; do
  dpkg-deb --fsys-tarfile "$deb" | tar -x -C "$work" --exclude=./usr/share ./usr
done
finish

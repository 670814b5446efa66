#!/usr/bin/env bash
# Unpacks the real brokers from Debian's packages, without installing anything on this machine, and packs nats-server as
# its vendor does.
#
# usage: lab-brokers.sh TARGET PACKAGE...
#   TARGET  directory to make: TARGET/root with the packages' files, TARGET/debs with the packages as a flat apt repository,
#           and below TARGET/nats-io the archive by the vendor's own path, with its .sha256
#
# The caller holds the lock.
set -euo pipefail
target=$1
shift
. "$(dirname "$0")/lab-build.sh"
mkdir "$work/debs" "$work/root"
cd "$work/debs"
apt-cache show "$@" >/dev/null 2>&1 || apt-get -q update
apt-get -q -o APT::Sandbox::User=root download "$@"
for package in *.deb; do
  dpkg -x "$package" "$work/root"
  # An epoch's colon is escaped in the file name, and the escape would have to be escaped in a URL.
  plain=${package//%3a/.}
  if [ "$plain" != "$package" ]; then mv "$package" "$plain"; fi
  dpkg-deb --field "$plain"
  printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$plain" "$(stat -c %s "$plain")" "$(sha256sum "$plain" | cut -d' ' -f1)"
done > Packages
cd "$work"
# Erlang's own scripts have the folder in them where it would be installed.
grep -rlI 'ROOTDIR=/usr/lib/erlang' root/usr/lib/erlang | xargs -r sed -i "s#ROOTDIR=/usr/lib/erlang#ROOTDIR=$target/root/usr/lib/erlang#"

version=$(root/usr/sbin/nats-server --version | sed 's/.*: v//')
folder=nats-server-v$version-linux-$(dpkg --print-architecture)
archive=nats-io/nats-server/releases/download/v$version/$folder.tar.gz
mkdir -p "$(dirname "$archive")" "$folder"
cp root/usr/sbin/nats-server "$folder/"
# Always the same bytes for the same binary: hosts are told the archive's checksum.
tar --create --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner "$folder" | gzip -n -1 > "$archive"
sha256sum "$archive" | cut -d' ' -f1 > "$archive.sha256"
rm -r "$folder"
finish

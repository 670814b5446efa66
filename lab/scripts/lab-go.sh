#!/usr/bin/env bash
# Fetches a Go toolchain for a machine whose own is missing or too old. Debian's Go, which is unpacked and not installed,
# downloads the version that is needed from Go's makers, and checks it against their public log.
#
# usage: lab-go.sh TARGET VERSION
#   TARGET  directory to make: TARGET/go/bin/go
#
# The caller holds the lock.
set -euo pipefail
target=$1 version=$2
. "$(dirname "$0")/lab-build.sh"

cd "$work"
package() { apt-cache depends golang-go 2>/dev/null | sed -n 's/.*Depends: \(golang-[0-9.]*-go\)$/\1/p'; }
[ -n "$(package)" ] || apt-get -q update
apt-get -q -o APT::Sandbox::User=root download "$(package)"
dpkg -x golang-*.deb debian
GOROOT=$(echo "$work"/debian/usr/lib/go-*) GOPATH=$work/build GOMODCACHE=$work/modules GOCACHE=$work/build GOFLAGS=-modcacherw \
  "$work"/debian/usr/lib/go-*/bin/go mod download "golang.org/toolchain@v0.0.1-go$version.linux-$(dpkg --print-architecture)"
mv modules/golang.org/toolchain@* go
# Archives of modules keep no modes.
chmod -R +x go/bin go/pkg/tool
rm -rf debian modules build ./*.deb
GOTOOLCHAIN=local go/bin/go version
finish

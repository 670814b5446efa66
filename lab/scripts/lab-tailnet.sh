#!/usr/bin/env bash
# Builds what the lab's tailnet is made of: the lab's own server, and the real tailscale and tailscaled, packed as
# their vendor packs them.
#
# usage: lab-tailnet.sh TARGET GO SOURCE VERSION
#   TARGET   directory to make: TARGET/labtailnet and TARGET/stable/tailscale_VERSION_ARCH.tgz with its .sha256
#   GO       a Go command, new enough for SOURCE's go.mod
#   SOURCE   the server's module, which also pins the version of tailscale
#   VERSION  what the binaries call themselves
#
# The caller holds the lock.
set -euo pipefail
target=$1 go=$2 source=$3 version=$4
. "$(dirname "$0")/lab-go-build.sh"

arch=$("$go" env GOARCH)
# Left out: what a server has no use for, and what compiles for long (cloud vendors' libraries, desktops, file sharing).
omit="acme aws bird captiveportal capture clientupdate cloud completion desktop_sessions doctor drive flashappliance
  identityfederation kube portmapper qrcodes relayserver synology systray taildrop tap tpm wakeonlan webbrowser webclient"
# shellcheck disable=SC2086 # words
tags=$(printf 'ts_omit_%s,' $omit)
stamp="-X tailscale.com/version.shortStamp=$version -X tailscale.com/version.longStamp=$version-lab"
folder=tailscale_${version}_$arch
mkdir -p "$work/$folder" "$work/stable"
go_build "$work/$folder/" "$tags" "$stamp" . tailscale.com/cmd/tailscale tailscale.com/cmd/tailscaled
mv "$work/$folder/labtailnet" "$work/"

# Always the same bytes for the same binaries: hosts are told the archive's checksum.
archive=$work/stable/$folder.tgz
tar --create --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --directory "$work" "$folder" | gzip -n -1 > "$archive"
sha256sum "$archive" | cut -d' ' -f1 > "$archive.sha256"
rm -rf "${work:?}/$folder"
finish

#!/bin/bash
# Unpacks the nft of a Debian release with its own libraries, as FOLDER/nft. Usage: fetch-nft.sh RELEASE FOLDER
set -euo pipefail
release=$1 folder=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{lists,archives}/partial "$folder"
mirror=$(apt-get indextargets --format "\$(REPO_URI)" 'Codename: bookworm' 'Origin: Debian' | sed -n 1p)
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $release main" >"$work/sources.list"
: >"$work/status"
options=(-qqy --no-install-recommends -o APT::Sandbox::User=root -o Dir::Cache="$work"
  -o Dir::Etc::sourcelist="$work/sources.list" -o Dir::Etc::sourceparts=-
  -o Dir::State::lists="$work/lists" -o Dir::State::status="$work/status")
apt-get "${options[@]}" update
apt-get "${options[@]}" install --download-only nftables
for package in "$work"/archives/*.deb; do dpkg -x "$package" "$folder"; done
libraries=lib/$(uname -m)-linux-gnu
loader=$(find "$folder" -path "*/$libraries/ld-linux*" -print -quit)
cat >"$folder/nft" <<END
#!/bin/sh
exec "$loader" --library-path "$folder/$libraries:$folder/usr/$libraries" "$folder/usr/sbin/nft" "\$@"
END
chmod +x "$folder/nft"

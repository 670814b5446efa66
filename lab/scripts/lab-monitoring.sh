#!/usr/bin/env bash
# Fetches the real Prometheus and Alertmanager with their tools, as Debian builds them, and packs them as their vendor does.
#
# usage: lab-monitoring.sh TARGET SUITE
#   TARGET  directory to make: TARGET/bin with promtool and amtool, and below TARGET/prometheus the archives by the
#           vendor's own paths, each with its .sha256; TARGET/share is what Debian's Alertmanager wants to find in
#           /usr/share, where the vendor's has it built in
#   SUITE   of Debian, whose programs run on the lab's hosts too
#
# The caller holds the lock.
set -euo pipefail
target=$1 suite=$2
. "$(dirname "$0")/lab-build.sh"
apt=$work/apt
mkdir -p "$apt/state/lists/partial" "$apt/cache/archives/partial" "$apt/sources.list.d" "$apt/packages" "$apt/root"

# The suite comes from where this machine has its own from; nothing is installed, and its own lists stay as they are.
deb822=$(awk -v RS= '/(^|\n)Suites:[^\n]*[ \t:]bookworm([ \t\n]|$)/ { print; exit }' \
  /etc/apt/sources.list.d/debian.sources 2>/dev/null || true)
line=$(sed -nE 's/^(deb( \[[^]]*\])? [^ ]+) bookworm .*/\1/p' /etc/apt/sources.list 2>/dev/null | head -n 1 || true)
if [ -n "$deb822" ]; then
  printf '%s\n' "$deb822" | sed "s/^Suites:.*/Suites: $suite/; s/^Types:.*/Types: deb/" > "$apt/sources.list.d/suite.sources"
else
  echo "${line:-deb http://deb.debian.org/debian} $suite main" > "$apt/sources.list.d/suite.list"
fi
options=(
  -qq -o "Dir::Etc::SourceList=/dev/null" -o "Dir::Etc::SourceParts=$apt/sources.list.d"
  -o "Dir::State::Lists=$apt/state/lists" -o "Dir::Cache=$apt/cache" -o "APT::Sandbox::User=root"
  -o "Acquire::Languages=none" -o "Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false"
)
apt-get "${options[@]}" update
(cd "$apt/packages" && apt-get "${options[@]}" download prometheus promtool prometheus-alertmanager)
for package in "$apt"/packages/*.deb; do dpkg-deb --extract "$package" "$apt/root"; done

programs=$apt/root/usr/bin
templates=share/prometheus/alertmanager
mkdir -p "$work/bin" "$work/$templates"
mv "$apt/root/usr/$templates"/*.tmpl "$work/$templates/"
mv "$programs/promtool" "$programs/amtool" "$work/bin/"
mv "$programs/prometheus-alertmanager" "$programs/alertmanager"

arch=$(dpkg --print-architecture)
pack() {
  local name=$1 version folder archive
  # Debian adds what it has left out: 3.5.3+ds1.
  version=$("$programs/$name" --version 2>&1 | sed -nE '1s/.*, version ([0-9.]+).*/\1/p')
  # Debian's build can be older than the stack accepts. It then stands in for that oldest version.
  version=$(printf '%s\n' "$version" "$2" | sort --version-sort | tail -1)
  folder=$name-$version.linux-$arch
  archive=$work/prometheus/$name/releases/download/v$version/$folder.tar.gz
  mkdir -p "$(dirname "$archive")" "$apt/$folder"
  mv "$programs/$name" "$apt/$folder/"
  # Always the same bytes for the same binaries: hosts are told the archive's checksum.
  tar --create --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --directory "$apt" "$folder" | gzip -n -1 > "$archive"
  sha256sum "$archive" | cut -d' ' -f1 > "$archive.sha256"
}
pack prometheus 3.5.0
pack alertmanager 0.34.2
rm -rf "$apt"
finish

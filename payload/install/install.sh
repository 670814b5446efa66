#!/bin/sh
# Installs or updates this machine as a node of the fleet. `install.sh --help` lists the options.
set -eu
folder=$(cd "$(dirname "$0")" && pwd)
# Homebrew's folders are last, because they are not on root's PATH.
PATH=$PATH:/opt/homebrew/bin:/usr/local/bin
if ! command -v python3 >/dev/null; then
  echo "error: python3 is missing; install Python 3.10 or newer" >&2
  exit 1
fi
# On a Mac without the Command Line Tools, /usr/bin/python3 exists but only prints an error.
if ! python3 -ISBc ''; then
  echo "error: $(command -v python3) does not run; on a Mac, run: xcode-select --install" >&2
  exit 1
fi
exec python3 -Xutf8 -EsB "$folder/installer/install.py" "$@"

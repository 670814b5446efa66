# Sourced by the scripts that make a directory of the cache. `target` is set to it, and the caller holds its lock.
# If target exists, the script ends. Otherwise $work is an empty directory, which `finish` renames to target: a killed
# build leaves nothing that looks finished.

if [ -d "$target" ]; then exit 0; fi
# Only the holder of the lock builds, so any other directory of this name is from a killed build.
rm -rf --one-file-system "$target".??????
work=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
chmod 755 "$work"

finish() {
  mv -T "$work" "$target"
  trap - EXIT
}

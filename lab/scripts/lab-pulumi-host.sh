#!/usr/bin/env bash
# Puts a language host beside a built Pulumi CLI, which looks for it in its own folder.
#
# usage: lab-pulumi-host.sh TARGET GO SOURCE CLI
#   TARGET   directory to make: TARGET/pulumi, TARGET/pulumi-language-nodejs
#   GO       a Go command, new enough for SOURCE's go.mod
#   SOURCE   the host's package
#   CLI      directory with the CLI, on the same file system
#
# The caller holds the lock.
set -euo pipefail
target=$1 go=$2 source=$3 cli=$4
. "$(dirname "$0")/lab-go-build.sh"

go_build "$work/pulumi-language-nodejs" "" "" .
ln "$cli/pulumi" "$work/"
finish

#!/usr/bin/env bash
# Builds the real cloudflared from its Go module, and the program with which the lab's edge registers its connections.
#
# usage: lab-cloudflared.sh TARGET GO SOURCE VERSION
#   TARGET   directory to make: TARGET/cloudflared and TARGET/registrar
#   GO       a Go command, new enough for SOURCE's go.mod
#   SOURCE   the registrar's module, which also pins cloudflared
#   VERSION  what cloudflared calls itself
#
# The caller holds the lock.
# shellcheck disable=SC2034,SC2154 # lab-go-build.sh reads the arguments, and sets work.
set -euo pipefail
target=$1 go=$2 source=$3 version=$4
. "$(dirname "$0")/lab-go-build.sh"

go_build "$work/" "" "-X main.Version=$version" . github.com/cloudflare/cloudflared/cmd/cloudflared
finish

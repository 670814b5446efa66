#!/usr/bin/env bash
# Builds the real Pulumi CLI from its Go module.
#
# usage: lab-pulumi.sh TARGET GO SOURCE VERSION
#   TARGET   directory to make: TARGET/pulumi
#   GO       a Go command, new enough for SOURCE's go.mod
#   SOURCE   the module that pins the CLI
#   VERSION  what the CLI calls itself: v3.280.0
#
# The caller holds the lock.
set -euo pipefail
target=$1 go=$2 source=$3 version=$4
. "$(dirname "$0")/lab-go-build.sh"

package=github.com/pulumi/pulumi
# Google's storage client connects without gRPC's service mesh, which is a twelfth of the CLI's packages.
go_build "$work/pulumi" disable_grpc_modules "-X $package/sdk/v3/go/common/version.Version=$version" $package/pkg/v3/cmd/pulumi
finish

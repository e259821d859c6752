#!/usr/bin/env bash
# docker-image.sh <tag> <version> <revision> builds the JournalNode image from bin/journalnode.
set -euo pipefail
cd "$(dirname "$0")/.."
tag=$1 version=$2 revision=$3

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
./scripts/docker-rootfs.sh bin/journalnode "$context/rootfs.tar"
cp docker/Dockerfile "$context/"
docker build -q --build-arg VERSION="$version" --build-arg REVISION="$revision" -t "$tag" "$context"
docker image inspect -f "$tag: {{.Size}} bytes, user {{.Config.User}}" "$tag"

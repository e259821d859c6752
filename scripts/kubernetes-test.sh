#!/usr/bin/env bash
# Runs the Helm chart's tests, which need root and cgroup v1. It installs containerd from Debian, and downloads Helm and Kubernetes from
# conda-forge into .cache (1 GB). Without micromamba, those must be in PATH.
set -euo pipefail
cd "$(dirname "$0")/.."

[ "$(id -u)" != 0 ] || scripts/setup-server.sh kubernetes
if [ ! -x .cache/kubernetes/bin/kubelet ] && command -v micromamba >/dev/null; then
  rm -rf .cache/kubernetes
  micromamba create -qy -p "$PWD/.cache/kubernetes" -c conda-forge kubernetes-{server,node,client}=1.34 kubernetes-helm etcd coredns
fi
go test -C packaging/helm/test -count 1 -timeout 1h -v -run "${TESTS:-.}"

#!/usr/bin/env bash
# Runs the Helm chart's tests, which need root. It downloads the programs that Debian lacks into .cache: Helm and, with
# COMPAT_LONG=1, the Kubernetes control plane (650 MB). Without micromamba, the control plane must be in PATH.
set -euo pipefail
cd "$(dirname "$0")/.."

from_conda_forge() { # from_conda_forge <directory in .cache> <package>...
  command -v micromamba >/dev/null && micromamba create -qy -p "$PWD/.cache/$1" -c conda-forge "${@:2}"
}

mkdir -p .cache
if ! command -v helm >/dev/null && [ ! -x .cache/helm/bin/helm ]; then
  from_conda_forge helm kubernetes-helm || GOBIN=$PWD/.cache/helm/bin go install helm.sh/helm/v4/cmd/helm@v4.3.3
fi
options=(-parallel 8)
if [ -n "${COMPAT_LONG:-}" ]; then
  options=(-parallel 3 -timeout 40m -v)
  [ -x .cache/kubernetes/bin/etcd ] || from_conda_forge kubernetes kubernetes-server=1.34 kubernetes-client=1.34 etcd || true
fi
go test -C packaging/helm/test -count 1 "${options[@]}"

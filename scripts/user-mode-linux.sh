#!/usr/bin/env bash
# Boots Debian's User-mode Linux for a test that needs something of a kernel which this machine's lacks, and prints its console. That
# kernel is a process without a network, and its root is a directory of this machine. Arguments: the kernel's.
set -euo pipefail

if ! command -v linux.uml >/dev/null || ! command -v modprobe >/dev/null; then
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends user-mode-linux kmod
fi

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
# At its end that kernel signals its whole process group, so it gets a session of its own.
setsid --wait timeout -s KILL 300 linux.uml mem=1G rootfstype=hostfs con=null con0=null,fd:1 quiet uml_dir="$dir" "$@" </dev/null 2>&1 |
  tr -d '\r' || true

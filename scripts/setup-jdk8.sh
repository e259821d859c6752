#!/usr/bin/env bash
# Installs conda-forge's JDK 8 into .cache, unless this machine has a JDK 8. Debian 12 has none.
set -euo pipefail
cd "$(dirname "$0")/.."

! compat-tests/hadoop/jdk.sh 8 .cache/jdk8 &>/dev/null || exit 0
command -v micromamba >/dev/null || { echo "These tests need a JDK 8 in /usr/lib/jvm, or micromamba to install one." >&2 && exit 1; }
micromamba create -qy -p "$(realpath -m .cache/jdk8)" -c conda-forge openjdk=8

#!/usr/bin/env bash
# Checks that code written against the exported API of each named commit compiles. A shallow clone fetches the commit from origin.
# Where that fails, and in a tarball, the check is skipped with the reason.
set -euo pipefail
cd "$(dirname "$0")/.."

for commit in "$@"; do
  if [ ! -e .git ]; then
    echo "SKIPPED the API of ${commit:0:7}: this tree has no history"
  elif [ "$(git rev-parse --is-shallow-repository)" = true ] && ! git cat-file -e "$commit^{commit}" 2>/dev/null &&
    ! git fetch -q --depth=1 origin "$commit"; then
    echo "SKIPPED the API of ${commit:0:7}: this shallow clone lacks the commit and cannot fetch it"
  else
    go run -C internal/tools ./apicheck "$commit"
  fi
done

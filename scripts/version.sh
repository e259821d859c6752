#!/usr/bin/env bash
# Prints the version of this tree, in a form that dpkg and rpm sort by age: 1.2.0 at the tag v1.2.0, 1.2.0~rc1 at v1.2.0-rc1, and
# 1.2.0+20260131093000.1a2b3c4 for a later commit, with its time in UTC. With --revision it prints the commit, if it is known.
set -euo pipefail
cd "$(dirname "$0")/.."

# git archive fills these in; the last from git 2.35 on.
# shellcheck disable=SC2016
commit='$Format:%H$' time='$Format:%ct$' described='$Format:%(describe:tags=true,match=v[0-9]*)$' dirty=
if [ -e .git ] && head=$(git rev-parse --verify -q HEAD 2>/dev/null); then
  commit=$head
  time=$(git log -1 --no-show-signature --format=%ct)
  described=$(git describe --tags --match 'v[0-9]*' 2>/dev/null || true)
  [ -z "$(git --no-optional-locks status --porcelain --untracked-files=no)" ] || dirty=+dirty
fi
[[ $commit =~ ^[0-9a-f]+$ ]] || commit=

if [ "${1:-}" = --revision ]; then
  echo "$commit"
elif [ -z "$commit" ]; then
  echo devel
else
  [[ $described == v* ]] || described=v0.0.0-1-g0
  version=${described#v}
  if [[ $version =~ ^(.*)-[0-9]+-g[0-9a-f]+$ ]]; then
    version=${BASH_REMATCH[1]}+$(date -u -d "@$time" +%Y%m%d%H%M%S 2>/dev/null || date -u -r "$time" +%Y%m%d%H%M%S).${commit:0:7}
  fi
  tr - '~' <<<"$version$dirty"
fi

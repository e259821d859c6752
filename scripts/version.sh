#!/usr/bin/env bash
# Prints the version of this tree, in a form that dpkg and rpm sort by age: 1.2.0 at the tag v1.2.0, 1.2.0~rc1 at v1.2.0-rc1, and
# 1.2.0+20260131093000.1a2b3c4 for a later commit, with its time in UTC.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ ! -e .git ] || ! commit=$(git rev-parse --verify -q HEAD 2>/dev/null); then
  echo devel
  exit
fi
tag=$(git describe --tags --abbrev=0 --match 'v[0-9]*' 2>/dev/null || echo v0.0.0)
version=$(tr - '~' <<<"${tag#v}")
if [ "$(git rev-parse --verify -q "$tag^{commit}")" != "$commit" ]; then
  version+=+$(TZ=UTC git log -1 --no-show-signature --format=%cd --date=format-local:%Y%m%d%H%M%S).${commit:0:7}
fi
[ -z "$(git --no-optional-locks status --porcelain --untracked-files=no)" ] || version+=+dirty
echo "$version"

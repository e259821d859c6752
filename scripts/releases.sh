#!/usr/bin/env bash
# Prints the commit of each release in the changelog's table, newest first. The table has full hashes, because a shallow
# clone cannot fetch a commit by an abbreviation.
set -euo pipefail
cd "$(dirname "$0")/.."

commits=$(awk -F ' *[|] *' '/^## / { in_table = /^## Releases/ } in_table && /^[|]/ && ++row > 2 { print $3 }' CHANGELOG.md)
if grep -Evq '^[0-9a-f]{40}$' <<<"$commits"; then
  echo "CHANGELOG.md must list the releases with their full commit hashes" >&2
  exit 1
fi
echo "$commits"

#!/usr/bin/env bash
# Makes each named target, also after one has failed, and lists their results and times.
set -euo pipefail
cd "$(dirname "$0")/.."

trap 'exit 130' INT
results=() code=0
for part in "$@"; do
  echo "=== $part"
  start=$SECONDS result=passed
  make --no-print-directory "$part" || result=FAILED code=1
  results+=("$part $result in $(((SECONDS - start + 59) / 60)) min")
done
printf '=== %s\n' "${results[@]}"
exit $code

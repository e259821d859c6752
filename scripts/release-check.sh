#!/usr/bin/env bash
# Runs `make stage-NAME` for each argument, one after the other, in a clean clone of the last commit. It stops at the first stage that fails
# or skips a test. A stage that has already passed on the same tree is not repeated. Run it with `make release-check`.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ -n "$(git status --porcelain)" ]; then
  echo "The release check tests the last commit. Commit or remove these changes first:" >&2
  git status --short >&2
  exit 1
fi
tree=$(git rev-parse 'HEAD^{tree}')
state=$PWD/.cache/release/$tree
mkdir -p "$state"
exec 9>.cache/release/lock
flock -n 9 || { echo "Another release check is running." >&2 && exit 1; }

# These variables would select fewer tests or another binary. GOFLAGS also disables the cache of test results.
unset MAKEFLAGS TESTS CRASH CLASSES CORE NEGATIVE ROUNDS SEED SITES CONTROL COMPAT_LONG GOJN_JOURNALNODE ARCHES MODULES RELEASE VERSION
export GOFLAGS='-trimpath -count=1'

# skipped matches what go test, gotestsum, the scripts and Hadoop's suites print for a test that has not run.
skipped='^ *(--- SKIP: |=== SKIP: |SKIPPED\b|DONE 0 tests|testing: warning: no tests to run)'

# watch_machine syncs each line, so that the log shows what happened just before a machine stopped.
watch_machine() {
  while kill -0 $$ 2>/dev/null; do
    echo "$(date -u +%FT%TZ) $(cat "$state/running"):" \
      "memory $(awk '/^MemAvailable/ { print int($2 / 1024) }' /proc/meminfo) MiB," \
      "disk $(df -m --output=avail "$clone" "$state" | awk 'NR > 1 { print $1 }' | sort -n | head -n 1) MiB" >>"$state/machine.log"
    sync --data "$state/machine.log"
    sleep 5
  done
}

# run <name> <command...> runs a command in the clone, and ends the check unless it passes without skipping a test.
run() {
  local log=$state/$1.log
  echo "$1" >"$state/running"
  echo "$(date +%T) $1: running; the output is in $log"
  if ! (cd "$clone" && "${@:2}") >"$log" 2>&1 </dev/null 9>&-; then
    tail -n 60 "$log"
    echo "The stage $1 has failed."
    exit 1
  elif grep -aE "$skipped" "$log"; then
    echo "The stage $1 has failed, because it skipped a test."
    exit 1
  fi
}

summarize() {
  local stage
  echo "The release check has passed on the tree $tree, with $(go env GOVERSION) on $(nproc) cores."
  echo
  for stage; do echo "$stage $(cat "$state/$stage.passed")"; done |
    awk '{ sum += $2; printf "%-16s %5.1f min\n", $1, $2 / 60 } END { printf "%-16s %5.1f min\n", "total", sum / 60 }'
}

clone=$(mktemp -d --tmpdir gojn-release-XXXXXX)
watcher=
trap '[ -z "$watcher" ] || kill "$watcher"; wait; rm -rf --one-file-system "$clone"' EXIT
trap 'exit 130' INT TERM HUP
chmod 755 "$clone" # Some tests run as other users.
git clone -q . "$clone"
ln -s "$PWD/.cache" "$clone/.cache"
echo clone >"$state/running"
watch_machine >/dev/null 2>&1 9>&- &
watcher=$!

run setup ./scripts/setup.sh
for stage; do
  [ ! -s "$state/$stage.passed" ] || continue
  began=$SECONDS
  run "$stage" make --no-print-directory "stage-$stage"
  echo $((SECONDS - began)) >"$state/$stage.passed"
  sync "$state/$stage.passed" "$state"
done
summarize "$@" | tee "$state/summary"

#!/usr/bin/env bash
# release-check.sh release|soak STAGE... runs `make stage-STAGE` for each stage, one after the other, in a clean clone of the last commit.
# A stage fails if it skips a test. Run it with `make release-check` or `make soak`.
#
# The release check proves one tree: it stops at the first failure, and keeps its results only until the tree changes. The soak looks for
# faults: it goes on after a failure, and keeps its results across commits until every stage has passed.
set -euo pipefail
cd "$(dirname "$0")/.."
kind=$1
shift

if [ -n "$(git status --porcelain)" ]; then
  echo "Only the last commit is tested. Commit or remove these changes first:" >&2
  git status --short >&2
  exit 1
fi
tree=$(git rev-parse 'HEAD^{tree}')
commit=$(git rev-parse --short HEAD)
state=$PWD/.cache/release/$tree
[ "$kind" = release ] || state=$PWD/.cache/release/soak
mkdir -p "$state"
exec 9>.cache/release/lock
flock -n 9 || { echo "Another release check or soak is running." >&2 && exit 1; }
if [ "$kind" = soak ] && [ -e "$state/summary" ]; then rm "$state"/*.passed "$state/summary"; fi

# These variables would select fewer tests or another binary. GOFLAGS also disables the cache of test results.
unset MAKEFLAGS TESTS CRASH CLASSES CORE NEGATIVE ROUNDS SEED SITES MUTANTS CUTS CONTROL COMPAT_LONG GOJN_JOURNALNODE \
  ARCHES MODULES RELEASE VERSION
export GOFLAGS='-trimpath -count=1'

# skipped matches what go test, gotestsum, the scripts and Hadoop's suites print for a test that has not run.
skipped='^ *(--- SKIP: |=== SKIP: |SKIPPED\b|DONE 0 tests|testing: warning: no tests to run)'
# The soak does not repeat a scenario that has only the release check's release.
not_repeated='/^=== SKIP: /{N;/the release check runs this scenario/d}'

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

# run <name> <command...> runs a command in the clone, and succeeds if it passes without skipping a test.
run() {
  local log=$state/$1.log
  echo "$1" >"$state/running"
  echo "$(date +%T) $1: running; the output is in $log"
  if ! (cd "$clone" && "${@:2}") >"$log" 2>&1 </dev/null 9>&-; then
    tail -n 60 "$log"
    echo "The stage $1 has failed."
    return 1
  elif sed "$not_repeated" "$log" | grep -aE "$skipped"; then
    echo "The stage $1 has failed, because it skipped a test."
    return 1
  fi
}

summarize() {
  local stage
  if [ "$kind" = release ]; then echo -n "The release check has passed on the tree $tree"; else echo -n "The soak has passed"; fi
  echo ", with $(go env GOVERSION) on $(nproc) cores."
  echo
  for stage; do echo "$stage $(cat "$state/$stage.passed")"; done |
    awk '{ sum += $2; printf "%-20s %5.1f min  %s\n", $1, $2 / 60, $3 } END { printf "%-20s %5.1f min\n", "total", sum / 60 }'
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
failed=()
for stage; do
  [ ! -s "$state/$stage.passed" ] || continue
  began=$SECONDS
  if run "$stage" make --no-print-directory "stage-$stage"; then
    echo "$((SECONDS - began)) $commit" >"$state/$stage.passed"
    sync "$state/$stage.passed" "$state"
  else
    [ "$kind" = soak ] || exit 1
    failed+=("$stage")
  fi
done
[ ${#failed[@]} = 0 ] || { echo "These stages have failed: ${failed[*]}" && exit 1; }
summarize "$@" | tee "$state/summary"

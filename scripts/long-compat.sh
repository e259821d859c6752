#!/usr/bin/env bash
# Runs one part of compat-tests on every release: scripts/long-compat.sh <part> <regexp of tests> [option of go test]...
# With the part "list" it prints each test with its part.
set -euo pipefail
cd "$(dirname "$0")/.."

# The first pattern that matches decides and the last matches all, so each test is in exactly one part. A new part needs a target in
# the Makefile's LONG_HADOOP.
part_of() {
  case $1 in
    TestHA_MixedQuorum) echo mixed ;;
    TestHA_MixedMinority) echo minority ;;
    *Upgrade*) echo upgrade ;;
    *RollingReplacement | TestSwap_*) echo swap ;;
    *Secure* | TestHTTPS_*) echo secure ;;
    TestTroubleshooting* | TestStatus_* | TestFsck_* | TestHA_Promised* | TestHA_GapInEditLog) echo outage ;;
    TestBackup_* | TestRestore_*) echo backup ;;
    *Tail*) echo tail ;;
    TestHA_*) echo ha ;;
    *Damage* | TestWiped_* | TestRecovery_* | TestSync_* | TestKill_* | TestCareful_*) echo damage ;;
    *) echo other ;;
  esac
}

part=$1 regexp=${2:-.}
targets=" $(sed -n 's/^LONG_HADOOP *:= //p' Makefile) "
listed=$(go test ./compat-tests -list "$regexp")
tests=()
for test in $(grep '^Test' <<<"$listed"); do
  its=$(part_of "$test")
  [[ $targets == *" long-$its "* ]] || { echo "$test is in the part $its, which the Makefile's LONG_HADOOP lacks" >&2 && exit 1; }
  [ "$part" != list ] || echo "long-$its $test"
  [ "$part" != "$its" ] || tests+=("$test")
done
[ "$part" != list ] || exit 0

export COMPAT=required COMPAT_LONG=1
if [ ${#tests[@]} -gt 0 ]; then
  go test ./compat-tests -v -run "^($(IFS='|' && echo "${tests[*]}"))\$" "${@:3}"
else
  echo "SKIPPED long-$part: none of its tests matches $regexp"
fi
if [ "$part" = other ]; then
  # The directories below, except the judge, which is long-judge. One at a time: of several, go test prints nothing before the end.
  packages=$(go list ./compat-tests/... | grep -vE '/compat-tests(/judge(/.*)?)?$')
  for package in $packages; do go test "$package" -v -run "$regexp" "${@:3}"; done
fi

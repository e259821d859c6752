#!/usr/bin/env bash
# Runs one part of compat-tests on every release: scripts/long-compat.sh <part> <regexp of tests> [option of go test]...
# scripts/long-compat.sh --part-of <test>... prints the part of each test.
set -euo pipefail
cd "$(dirname "$0")/.."

# part_of prints the part that the test $1 belongs to. The first matching pattern wins and the last matches everything,
# so each test is in exactly one part. Add any new part to LONG_HADOOP in the Makefile.
part_of() {
  case $1 in
    TestWiped_JavaLosesEdits | TestWiped_NodeDoesNotVote | TestCorruption_NameNodeAfterFlippedBit | TestCorruption_DisksFilledByRolls | \
      TestTroubleshooting | TestStatus_AsInReadme | TestManualFailover | TestRollingReplacement | TestSwap_InPlace | \
      TestContinuity_LastBatchUnread | TestPurgeAfterRestart) echo claims ;;
    TestEndurance) echo life ;;
    TestLimits_*) echo limits ;;
    TestDisks_*) echo disks ;;
    TestMixedQuorum_GojnMajority) echo mixed ;;
    TestMixedQuorum_JavaMajority) echo minority ;;
    *Upgrade*) echo upgrade ;;
    TestAddNodes_OneToThree* | TestRemoveNodes | TestMoveNode | *RollingReplacement | TestSwap_*) echo swap ;;
    *Secure* | TestHTTPS_*) echo secure ;;
    TestAdvice_*) echo advice ;;
    TestContinuity_*) echo continuity ;;
    TestTroubleshooting* | TestStatus_* | TestFsck_* | TestHA_Promised* | TestRequestForPurgedEdits) echo outage ;;
    TestBackup_* | TestRestore_*) echo backup ;;
    TestTail_MixedQuorum) echo tail-mixed ;;
    *Tail*) echo tail ;;
    TestHA_*) echo ha ;;
    *Damage* | TestWiped_* | TestRecovery_* | TestSync_* | TestKill_* | TestCareful_*) echo damage ;;
    *) echo other ;;
  esac
}

if [ "$1" = --part-of ]; then
  for test in "${@:2}"; do part_of "$test"; done
  exit
fi

part=$1 regexp=${2:-.}
listed=$(go test ./compat-tests -list "$regexp")
tests=()
# shellcheck disable=SC2013 # a test's name is one word
for test in $(grep '^Test' <<<"$listed"); do
  [ "$part" != "$(part_of "$test")" ] || tests+=("$test")
done

export COMPAT=required COMPAT_LONG=1
code=0
if [ ${#tests[@]} -gt 0 ]; then
  go test ./compat-tests -v -run "^($(IFS='|' && echo "${tests[*]}"))\$" "${@:3}" || code=1
else
  echo "SKIPPED long-$part: none of its tests matches $regexp"
fi
if [ "$part" = other ]; then
  # Also test the subpackages that have no part of their own. Run them one at a time, because go test buffers its output
  # when given several packages.
  packages=$(go list ./compat-tests/... | grep -vE '/compat-tests(/docker|/power|/judge(/.*)?)?$')
  for package in $packages; do go test "$package" -v -run "$regexp" "${@:3}" || code=1; done
fi
exit $code

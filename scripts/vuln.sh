#!/usr/bin/env bash
# Runs govulncheck ($1: module@version) on the module in the directory $2. A finding fails. Where the vulnerability database cannot
# be reached that is said, and is no failure.
set -u
out=$(go run -C "$2" "$1" ./... 2>&1)
code=$?
printf '%s\n' "$out"
[ $code -eq 0 ] && exit 0
# govulncheck exits 3 on findings; go run then prints that and exits 1 itself.
if printf '%s\n' "$out" | tail -n 1 | grep -qx 'exit status 3'; then
  exit 1
fi
if printf '%s\n' "$out" | grep -qE '^govulncheck: (fetching|Get) .*|vulnerability database'; then
  echo "SKIPPED govulncheck of $2/go.mod: the vulnerability database cannot be reached from here"
  exit 0
fi
exit "$code"

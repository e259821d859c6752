#!/usr/bin/env bash
# Runs each fuzz target in the module for the duration $1. Minimization is limited, because on long inputs it would use
# up all the time.
set -eu

found=0
for pkg in $(go list ./...); do
  dir=$(go list -f '{{.Dir}}' "$pkg")
  # shellcheck disable=SC2013 # a function's name is one word
  for target in $(grep -hoE '^func (Fuzz[A-Za-z0-9_]+)' "$dir"/*_test.go 2>/dev/null | awk '{print $2}' | sort -u); do
    found=$((found + 1))
    echo "== $pkg $target"
    go test -run '^$' -fuzz "^$target\$" -fuzztime "$1" -fuzzminimizetime 3x "$pkg"
  done
done
echo "$found fuzz targets"
[ "$found" -gt 0 ]

#!/usr/bin/env bash
# Prints the licences and notices of all that is linked into the binary for GOOS and GOARCH. A module without a licence is an error.
set -euo pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C

show() { # show TITLE FILE
  printf '==== %s ====\n\n' "$1"
  cat "$2"
  echo
}

texts() { find "$1" -maxdepth 1 -type f | grep -iE '/(licen[cs]e|copying|notice|patents)[^/]*$' | grep -v '\.go$'; }

# Prints "title|file" for the texts from each linked package up to its module: some packages have their own.
linked() {
  go list -deps -f '{{if and .Module (not .Module.Main)}}{{.Module.Path}}|{{.Module.Version}}|{{.Module.Dir}}|{{.Dir}}{{end}}' ./cmd/journalnode |
    while IFS='|' read -r module version top dir; do
      texts "$top" >/dev/null || { echo "$module $version has no licence file" >&2; exit 1; }
      while [[ $dir == "$top"* ]]; do
        texts "$dir" | while read -r file; do echo "$module $version: ${file#"$top"/}|$file"; done || true
        dir=${dir%/*}
      done
    done
}

show gojn LICENSE
# Distributions move the LICENSE of Go itself away. The modules that it vendors have the same text.
show "Go's standard library and runtime" "$(go env GOROOT)/src/vendor/golang.org/x/net/LICENSE"
linked | sort -u | while IFS='|' read -r title file; do show "$title" "$file"; done

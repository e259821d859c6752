#!/usr/bin/env bash
# earlier-directory.sh [commit] runs the journalnode of a commit (by default HEAD). It archives the edits directory in
# storage/testdata/earlier, and puts a backup into internal/admin/backup/testdata/earlier.
# compat-tests/earlier defines their contents.
set -euo pipefail
cd "$(dirname "$0")/.."
commit=$(git rev-parse --short=7 "${1:-HEAD}^{commit}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/source"
git archive "$commit" | tar -x -C "$work/source"
(cd "$work/source" && CGO_ENABLED=0 go build -trimpath -o "$work/journalnode" ./cmd/journalnode)
out=storage/testdata/earlier/$(git show -s --format=%cs "$commit")-$commit.tar.gz
backup=internal/admin/backup/testdata/earlier/$commit
go run ./compat-tests/earlier "$work/journalnode" "$commit" "$out" "$backup"
echo "$out" "$backup"

#!/usr/bin/env bash
# install.sh DESTDIR PREFIX [BINARY] installs gojn's files, for `make install` and for the packages. BINARY may be built
# for another architecture, because bin/journalnode generates the man page and the shell completions.
set -euo pipefail
cd "$(dirname "$0")/.."
prefix=${2%/} binary=${3:-bin/journalnode}
if [[ ! $prefix =~ ^(/[[:alnum:]._+-]+)*$ ]]; then # the prefix appears unquoted in the unit's command line
  echo "PREFIX is '$2'; it must be an absolute path of letters, digits and ._+-" >&2
  exit 2
fi
to=$1$prefix
umask 022

# put MODE NAME atomically replaces a file with standard input, so that a running node keeps its old binary and a
# starting node never sees a partial one.
put() {
  mkdir -p "$(dirname "$to/$2")"
  cat >"$to/$2.new"
  chmod "$1" "$to/$2.new"
  mv -f "$to/$2.new" "$to/$2"
}

put 755 bin/journalnode <"$binary"
for unit in hadoop-hdfs-journalnode.service gojn-backup.service; do
  sed "s|/usr/bin/journalnode |$prefix/bin/journalnode |" packaging/systemd/$unit | put 644 share/gojn/$unit
done
sed "s|^prefix=/usr\$|prefix=$prefix|" packaging/systemd/gojn-switch | put 755 bin/gojn-switch
bin/journalnode man | gzip -9n | put 644 share/man/man8/journalnode.8.gz
bin/journalnode completion bash | put 644 share/bash-completion/completions/journalnode
bin/journalnode completion fish | put 644 share/fish/vendor_completions.d/journalnode.fish
put 755 share/gojn/hadoop/bin/java <packaging/hadoop/bin/java
for file in packaging/namenode-functions.sh packaging/hadoop/*.sh monitoring/{alerts.yml,dashboard.json,prometheus.yml} \
  packaging/ansible/{*.yml,roles/gojn/*/*}; do
  put 644 "share/gojn/${file#packaging/}" <"$file"
done
for file in LICENSE docs/*.png docs/internals/*.svg; do
  put 644 "share/doc/gojn/$file" <"$file"
done
# Convert links to files that are not installed into plain text.
for file in {README,CHANGELOG,CONTRIBUTING,SECURITY}.md docs/*.md docs/internals/*.md; do
  sed -E -e 's,\[([^][]*)\]\((\.\./)*([a-z]+-tests/[^)#]*)[^)]*\),\1 (\3 in the source),g' \
    -e 's,\[([^][]*)\]\(\.\./packaging/[^)]*\),\1,g' \
    -e 's,\]\(\.\./monitoring([/)]),](../../../gojn/monitoring\1,g' "$file" | put 644 "share/doc/gojn/$file"
done

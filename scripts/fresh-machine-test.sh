#!/usr/bin/env bash
# Runs the README's commands in a clone of the last commit, as an ordinary user of a fresh Debian system with only git,
# make, sudo and the host's Go. The system has no network, so the host's module cache serves as the module proxy. go.sum
# still verifies the modules. Only with COMPAT_LONG=all does it run `make test` there too.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/booted-debian.sh

as_user() {
  inside runuser -u user -- env HOME=/home/user PATH=/opt/go/bin:/usr/local/bin:/usr/bin:/bin GOPROXY=file:///opt/modules \
    bash -euc "cd; [ ! -d gojn ] || cd gojn; $1" </dev/null
}

# readme <command> checks that the README contains the command, and runs it.
readme() {
  grep -qE "^    $1( +#.*)?\$|\`$1\`" README.md || { echo "README.md has no command \"$1\""; return 1; }
  as_user "$1"
}

# serves <command> runs a README command that starts a node, checks the node's health, and stops the node.
serves() {
  local job node
  readme "$1" >"$scratch/output" 2>&1 &
  job=$!
  while kill -0 $job 2>/dev/null && ! grep -q 'JournalNode is up' "$scratch/output"; do sleep 1; done # it may compile for minutes
  cat "$scratch/output"
  await "$1 starts a node" "HTTP/1.? 200*" ask 8480 /health
  node=$(inside pidof journalnode)
  inside sh -c "kill $node"
  wait $job || [ $? = 143 ]
}

# Download all modules that the tests need.
for module in . internal/tools; do go -C "$module" mod download; done

new_root trixie git make sudo
git clone -q --bare --no-hardlinks --dissociate . "$work/root/srv/gojn.git"
boot trixie --bind-ro="$(go env GOROOT):/opt/go" --bind-ro="$(go env GOMODCACHE)/cache/download:/opt/modules"
printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$(inside hostname)" | inside tee /etc/hosts >/dev/null # as Debian's installer does
inside useradd --create-home user
inside chown -R user /srv/gojn.git
echo 'user ALL=NOPASSWD: ALL' | inside tee /etc/sudoers.d/user >/dev/null
expect "there is no compiler for C or Java" "" inside bash -c 'command -v cc gcc java mvn'
as_user 'git clone -q file:///srv/gojn.git'
version="gojn journalnode $(as_user scripts/version.sh), revision $(git rev-parse HEAD), *"

serves 'make run'
# shellcheck disable=SC2016 # the inner shell expands it
as_user 'make clean && make install PREFIX=/opt/gojn DESTDIR="$HOME/staged files"'
expect "make install builds a binary that knows its version" "$version" as_user 'exec ~/"staged files"/opt/gojn/bin/journalnode version'
expect "its unit names PREFIX alone" "ExecStart=/opt/gojn/bin/journalnode *" as_user 'grep -rh ^ExecStart ~/"staged files"/opt/gojn/share/gojn'

readme 'make build'
readme 'sudo make install'
expect "it adds the service" "loaded disabled" echo "$(shows LoadState) $(shows UnitFileState)"
inside mkdir -p /etc/hadoop/conf
xml dfs.journalnode.edits.dir /home/user/journal >"$work/root/etc/hadoop/conf/hdfs-site.xml"
serves 'journalnode --config /etc/hadoop/conf'
expect "the manual's installation from source" "*$version" as_user "$(block source)"
expect "leaves nothing of root's in the clone" "" as_user 'find . -user root'

# Tests that need root or other programs must skip themselves here, with a reason. The release check runs them on the host instead.
if [ "${COMPAT_LONG:-}" = all ]; then readme 'make test' | sed 's/^=== SKIP:/not on a bare machine:/' || fail "make test"; fi
verdict

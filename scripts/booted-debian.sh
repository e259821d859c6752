# shellcheck shell=bash
# Shared helpers for the tests that boot Debian in systemd-nspawn, with private network and cgroup namespaces. Source
# this file as root from the top of the repository. debootstrap creates each root file system once, in .cache/debian or
# GOJN_DEBIAN_CACHE. All processes end with the test. The host is not changed, except that missing packages are
# installed.
PATH=$PATH:/usr/sbin:/sbin
unit=hadoop-hdfs-journalnode
patience=60 # how many seconds to wait for an expected event

# lacking <reason> skips the test because a prerequisite is missing. With COMPAT=required it fails the test.
lacking() {
  echo "SKIPPED the test in a booted Debian: $1"
  [ "${COMPAT:-}" != required ] || exit 1
  exit 0
}
fail() { echo "FAILED: $1"; failed=$((failed + 1)); }
verdict() { echo "$passed passed, $failed failed" && [ "$failed" = 0 ]; }
passed=0 failed=0

# inside runs a command in the container. in_net runs a host program in the container's network namespace.
inside() { is_booted && nsenter -t "$leader" -m -u -i -n -p -C -- env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 "$@"; }
in_net() { is_booted && nsenter -t "$leader" -n -- "$@"; }
is_booted() { [ -n "${leader:-}" ] || { echo "no container is running" >&2 && false; }; }

# find_init prints the pid of the container's init, if it runs. The other children of nspawn see the host's files.
find_init() {
  local child
  for child in $(ps -o pid= --ppid "$nspawn"); do
    if grep -qsE '^NSpid:.*[[:space:]]1$' "/proc/$child/status"; then echo "$child"; fi
  done
}

# block <name> [page] prints the named code block of the manual.
block() {
  local page=docs/${2:-install}.md
  awk -v mark="<!-- run: $1 -->" '$0 == mark {found = 1; next} found && /^```sh$/ {on = 1; next} on && /^```$/ {exit} on' "$page" |
    grep . || { echo "$page has no block \"$1\"" >&2; return 1; }
}

# steps <block> [directory] runs a code block of docs/install.md as root in the container.
steps() {
  local commands
  commands=$(block "$1")
  inside env DEBIAN_FRONTEND=noninteractive bash -euc "cd ${2:-/root}; $commands" </dev/null
}

shows() { inside systemctl show -P "$1" "$unit"; } # prints a property of the unit
pid() { shows MainPID; }
sysd_state() { echo "$(shows ActiveState) $(shows SubState)"; }
running_pid() { echo "$(sysd_state) $(pid)"; }
program() { inside cat "/proc/$(pid)/comm"; }
log() { inside journalctl --no-pager -o cat -u "$unit"; }

node() { echo "$(program) $(shows UnitFileState)"; }

# service_files lists the service's files in /etc and /usr/local/lib with their modes and checksums. It omits
# /etc/default and /etc/gojn.
service_files() {
  inside find /etc /usr/local \( -path '/etc/[isr]*' -o -path '/usr/local/lib/*' \) -path "*$unit*" -printf '%p %y %u %m %l\n' -type f -exec sha256sum {} \; | sort
}

drop_in() { # drop_in </etc, /usr/lib or the like> <name> <line of [Service]>...
  local dir=$1/systemd/system/$unit.service.d
  inside mkdir -p "$dir"
  printf '%s\n' '[Service]' "${@:3}" | inside tee "$dir/$2" >/dev/null
  inside systemctl daemon-reload
}

xml() { # xml <key> <value>... prints a site file
  echo '<configuration>'
  printf '<property><name>%s</name><value>%s</value></property>\n' "$@"
  echo '</configuration>'
}

configure_node() { # gives the node an edits directory, and no peers
  inside mkdir -p /etc/hadoop/conf
  xml dfs.journalnode.edits.dir /data/1/journal | inside tee /etc/hadoop/conf/hdfs-site.xml >/dev/null
  steps edits-dir
}

stand_ins() { # stand_ins <directory> builds fake Bigtop packages
  local format stand_in
  mkdir -p "$1"
  for format in deb rpm; do
    for stand_in in hadoop-hdfs $unit; do
      go run -C packaging/linux/testdata "$NFPM" package --config "$stand_in.yaml" --packager $format --target "$1/$stand_in.$format"
    done
  done
}

# ask sends an HTTP GET request to a port of the node and prints the response. The RPC port also responds to HTTP.
ask() { # ask <port> <path>
  # shellcheck disable=SC2016 # the inner shell expands the variables
  in_net timeout 10 bash -c 'exec 3<>/dev/tcp/127.0.0.1/$0; printf "GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n" "$1" >&3; cat <&3' \
    "$1" "$2" 2>/dev/null || true
}

# expect <description> <pattern> <command...> checks that the command's output matches the glob pattern.
expect() {
  local what=$1 pattern=$2 got
  shift 2
  got=$("$@" 2>&1) || true
  # shellcheck disable=SC2053 # it is a pattern
  if [[ $got == $pattern ]]; then
    passed=$((passed + 1))
    echo "ok: $what"
  else
    fail "$what: want $pattern, got: $got"
  fi
}

# await is like expect, but first retries the command until its output matches or the timeout expires.
await() {
  local what=$1 pattern=$2 end=$((SECONDS + patience))
  # shellcheck disable=SC2053 # it is a pattern
  until [[ $("${@:3}" 2>&1 || true) == $pattern ]] || [ $SECONDS -ge $end ]; do sleep 0.1; done
  expect "$@"
}

# sysd runs systemctl in the container, and prints its output and errors on one line.
sysd() { inside systemctl "$@" 2>&1 | tr '\n' ' '; }

# edit [--full] sets an environment variable in the service with systemctl edit, which requires a terminal.
edit() {
  inside install /dev/stdin /root/editor < <(cat <<'END'
#!/bin/sh
for file; do :; done
{ grep -q '^###' "$file" || cat "$file"; printf '[Service]\nEnvironment=EDITED=yes\n'; } >/root/edited
cat /root/edited >"$file"
END
  )
  inside env SYSTEMD_EDITOR=/root/editor script -qec "systemctl edit $* $unit" /dev/null </dev/null
}
edits() { shows Environment | grep -c EDITED; }

start_anew() { # restarts the service and prints the name of its program, or "nothing"
  inside systemctl stop $unit 2>/dev/null || true
  inside systemctl reset-failed $unit 2>/dev/null || true
  if inside systemctl start $unit 2>/dev/null; then program; else echo nothing; fi
}

# obeys <description> <program> checks that systemctl mask, edit, revert, disable and preset work as usual on the
# running, enabled service.
obeys() {
  local option
  for option in '' --runtime; do
    inside systemctl mask $option $unit || true
    expect "$1: after mask $option it does not start" nothing start_anew
    inside systemctl unmask $option $unit
    expect "after unmask it does" "$2" start_anew
  done
  for option in '' --full; do
    edit $option
    expect "edit $option changes it" "1 $2" echo "$(edits) $(start_anew)"
    inside systemctl revert $unit
    expect "revert undoes that, and no more" "0 $2" echo "$(edits) $(start_anew)"
  done
  inside systemctl disable $unit
  expect "it can be disabled" "$2 disabled" node
  inside systemctl preset $unit
  expect "and preset" "$2 enabled" node
}

# debian <release> creates the release's root file system, unless it is already cached.
debian() {
  local root=$cache/$1
  [ ! -d "$root" ] || return 0
  local mirror
  # shellcheck disable=SC2016 # apt-get fills in the field
  mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)} # or else debootstrap's own
  echo "making a root of Debian $1 in $root"
  mkdir -p "$cache"
  rm -rf --one-file-system "$root.tmp"
  debootstrap --variant=minbase --include=systemd,systemd-sysv "$1" "$root.tmp" ${mirror:+"$mirror"} >"$root.log" 2>&1 ||
    { tail -n 20 "$root.log"; exit 1; }
  chroot "$root.tmp" apt-get clean
  mv "$root.tmp" "$root"
}

# new_root <release> [package]... copies the release's root file system to $work/root and installs the packages in it.
new_root() {
  debian "$1"
  work=$(mktemp -d)
  cp -a "$cache/$1" "$work/root"
  [ $# -gt 1 ] || return 0
  DEBIAN_FRONTEND=noninteractive LC_ALL=C chroot "$work/root" sh -c 'apt-get update -q &&
    apt-get install -yq --no-install-recommends -o DPkg::Options::=--force-unsafe-io "$@"' sh "${@:2}" >"$work/apt.log" 2>&1 ||
    { tail -n 20 "$work/apt.log"; exit 1; }
}

# boot <release> [option of systemd-nspawn]... starts $work/root and waits until it is up.
boot() {
  booted_with=("$@")
  # Mount cgroup v2 privately and create a cgroup for the container, because the host may have only cgroup v1 or none.
  # shellcheck disable=SC2016 # the inner shell expands the variables
  unshare -m --propagation private bash -euc '
    umount -R /sys/fs/cgroup 2>/dev/null || true
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    mkdir "/sys/fs/cgroup/$1"
    echo $$ >"/sys/fs/cgroup/$1/cgroup.procs"
    exec setpriv --pdeathsig KILL systemd-nspawn --quiet --directory="$0/root" --boot --register=no --keep-unit \
      --private-network --link-journal=no --console=pipe --machine="$1" "${@:2}"' "$work" "$name" "${@:2}" \
    </dev/null >"$work/console" 2>&1 &
  nspawn=$!
  local end=$((SECONDS + patience)) state=none
  leader=
  until [[ $state == running || $state == degraded ]]; do
    if ! kill -0 "$nspawn" 2>/dev/null || [ $SECONDS -ge $end ]; then
      cat "$work/console"
      fail "Debian $1 does not boot (state $state)"
      return 1
    fi
    sleep 0.2
    leader=$(find_init)
    [ -z "$leader" ] || state=$(inside systemctl is-system-running 2>/dev/null || true)
  done
  echo "Debian $1 is up: $(inside systemctl --version | head -n 1)"
}

# power_off shuts down the container.
power_off() {
  if [ -n "${nspawn:-}" ]; then
    # SIGTERM makes nspawn shut down cleanly. SIGKILL ends every process in the container.
    kill -TERM "$nspawn" 2>/dev/null || true
    local end=$((SECONDS + 20))
    while kill -0 "$nspawn" 2>/dev/null && [ $SECONDS -lt $end ]; do sleep 0.1; done
    kill -KILL "$nspawn" 2>/dev/null || true
    wait "$nspawn" 2>/dev/null || true
    nspawn='' leader=''
    # shellcheck disable=SC2016 # the inner shell expands the variables
    unshare -m --propagation private bash -c '
      umount -R /sys/fs/cgroup 2>/dev/null
      mount -t cgroup2 cgroup2 /sys/fs/cgroup || exit 0
      [ ! -d "/sys/fs/cgroup/$0" ] || find "/sys/fs/cgroup/$0" -depth -type d -exec rmdir {} + 2>/dev/null' "$name" || true
  fi
}

restart_machine() { power_off && boot "${booted_with[@]}"; }

# keep_logs copies the container's logs to .cache/failed.
keep_logs() {
  [ -n "${work:-}" ] || return 0
  local kept
  mkdir -p .cache/failed
  kept=$(mktemp -d ".cache/failed/$(date -u +%Y%m%dT%H%M%S)-$(basename "$0" .sh)-XXXXXX")
  [ -z "${nspawn:-}" ] || inside timeout "$patience" journalctl --no-pager -o short-iso-precise >"$kept/journal.log" 2>&1 || true
  cp -r "$work/root/var/log" "$kept" || true
  find "$work" "$scratch" -maxdepth 1 -type f -exec cp -t "$kept" {} + || true
  echo "The whole logs are in $kept"
}

# halt shuts down the container and removes its files. If a check has failed, it saves the logs first.
halt() {
  [ "$failed" = 0 ] || keep_logs
  power_off
  [ -z "${work:-}" ] || rm -rf --one-file-system "$work"
  work=
}

[ "$(id -u)" = 0 ] || lacking "it needs root"
missing=()
for pair in systemd-nspawn:systemd-container debootstrap:debootstrap ps:procps; do
  command -v "${pair%%:*}" >/dev/null || missing+=("${pair#*:}")
done
if [ ${#missing[@]} -gt 0 ]; then
  command -v apt-get >/dev/null || lacking "there is no ${missing[*]}"
  echo "installing ${missing[*]}"
  apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -yq --no-install-recommends "${missing[@]}"
fi

cache=${GOJN_DEBIAN_CACHE:-$PWD/.cache/debian}
name=gojn-systemd-$$
scratch=$(mktemp -d) # for the test's own files
trap '[ $? = 0 ] || failed=1; halt; rm -rf "$scratch"' EXIT
trap 'exit 130' INT TERM HUP

# shellcheck shell=sh
# These functions run on the hosts. They change nothing but $unpacked.

node=hadoop-hdfs-journalnode
unpacked=/usr/lib/gojn-examined # /tmp and /var may forbid programs, and the service cannot see the former.

property() { systemctl show -p "$2" "$1" | sed 's/^[^=]*=//'; }
runs_gojn() { property "$1" ExecStart | grep -q '/journalnode run '; }
has_failed() { runs_gojn $node && property $node SubState | grep -qE '^(failed|auto-restart)'; }

# pids <unit> <daemon> includes a Java daemon that an init script has started behind systemd's back.
pids() {
  property "$1" MainPID | grep -vx 0
  grep -lszx -e "-Dproc[_]$2" /proc/[0-9]*/cmdline | cut -d / -f 3 # The brackets keep grep from finding itself.
}

is_running() { [ -n "$(pids $node journalnode)" ]; }

# is_outdated <unit> <binary> reports whether the unit runs another binary.
is_outdated() { pid=$(property "$1" MainPID) && [ "$pid" != 0 ] && ! cmp -s "/proc/$pid/exe" "$2"; }

# next_conf_dir prints the directory that gojn's service would read if it started now.
next_conf_dir() {
  {
    echo /etc/hadoop/conf
    ! runs_gojn $node || property $node Environment | tr ' ' '\n' | sed -n 's/^HADOOP_CONF_DIR=//p'
    sed -n 's/^HADOOP_CONF_DIR=//p' /etc/default/$node 2>/dev/null | tr -d "\"'"
  } | tail -n 1
}

# conf_dir <unit> <daemon> [directory] prints the given directory or else the one that the daemon uses. It fails without site files.
conf_dir() {
  {
    [ -z "${3:-}" ] || { echo "$3" && exit; }
    ! runs_gojn "$1" || next_conf_dir
    for pid in $(pids "$1" "$2"); do tr '\0' '\n' <"/proc/$pid/environ"; done 2>/dev/null | sed -n 's/^HADOOP_CONF_DIR=//p'
    { property "$1" ExecStart && property "$1" Environment; } | sed -nE 's/.*(--config[ =]|HADOOP_CONF_DIR=)(\/[^ ;]*).*/\2/p'
    printf '%s\n' "/etc/hadoop/conf.$(printf %.1s "$2")n" /etc/hadoop/conf
  } | while read -r dir; do [ ! -f "$dir/hdfs-site.xml" ] || echo "$dir"; done | grep -m 1 . && return
  echo "There is no hdfs-site.xml in ${3:-the directory of $1, or in /etc/hadoop/conf}: set gojn_$2_conf_dir" >&2
  return 1
}

# due <gojn or java> <binary> prints the command that brings the service up to date. It reads the state from the service, so that a
# run completes what a killed run has begun.
due() {
  if runs_gojn $node; then runs=gojn; else runs=java; fi
  if [ -e /etc/gojn/switching ] || [ $runs != "$1" ]; then
    echo "gojn-switch to-$1"
  elif [ $runs = gojn ] && { has_failed || is_outdated $node "$2"; }; then
    echo "systemctl restart $node"
  fi
}

# unpack makes the programs of the package in $unpacked work from there. It succeeds without them if the host lacks the tools.
unpack() (
  cd $unpacked || exit
  if [ -f gojn.deb ]; then
    dpkg-deb -x gojn.deb .
  elif command -v cpio >/dev/null; then
    rpm2cpio gojn.rpm | cpio -id --quiet
  else
    exit 0
  fi && sed -i "s|^prefix=/usr\$|prefix=$unpacked/usr|" usr/bin/gojn-switch && usr/bin/journalnode version >/dev/null
)

# examine <gojn or java> <number of hosts in the run> prints the check's warnings. It prints this host's problems on standard error.
examine() {
  if ls $unpacked/gojn.* >/dev/null 2>&1; then
    unpack || { echo "The package is corrupt, or is not for this host." >&2 && return; }
    bin=$unpacked/usr/bin
  elif bin=$(command -v journalnode); then
    bin=${bin%/*}
  else
    echo "gojn is not installed: set gojn_package." >&2 && return
  fi
  [ -n "$(due "$1" "$bin/journalnode")" ] && [ -x "$bin/journalnode" ] || return 0
  if has_failed || [ -e /etc/gojn/switching ]; then
    [ "$2" = 1 ] || echo "The service has failed, or a switch was interrupted. Run the playbook for this host first, with --limit." >&2
  elif [ "$1" = java ]; then
    answer=$("$bin/journalnode" check --votes 2>&1) || echo "$answer" >&2
  elif id hdfs >/dev/null 2>&1; then
    answer=$("$bin/gojn-switch" check --config="$HADOOP_CONF_DIR" 2>&1) || failures=$(echo "$answer" | grep '^failed' || echo "$answer")
    echo "$answer" | grep '^warning'
    # A node that is stopped needs no other node, so a new host can be prepared while another is lost.
    is_running || failures=$(echo "${failures:-}" | grep -v '^failed  *peer ')
    [ -z "${failures:-}" ] || echo "$failures" >&2
  fi
}

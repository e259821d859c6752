# shellcheck shell=bash disable=SC2016 # the inner shell expands $0
# These are the functions that the steps of a restore use. See shell.Functions for the format.

fail() { echo "$*" >&2; return 1; }

# Print the value of the first key that is set. The daemons' user must ask, because a value may contain ${user.name}.
conf() {
  local key asker=${HADOOP_USER_NAME:-root}
  id "$asker" &>/dev/null || asker=root
  for key; do as_user "$asker" hdfs getconf -confKey "$key" 2>/dev/null && return; done
}

# Set user to the owner of the directories or, if they are new, to HADOOP_USER_NAME.
find_user() {
  user=$(find -H "$@" -maxdepth 3 \( ! -user 0 -o -name VERSION \) -printf %u -quit 2>/dev/null)
  if test -z "$user${HADOOP_USER_NAME-}" && [[ $1 = *root* ]]; then
    fail "$1 has no data, and may come from \${user.name}: export the daemons' user as HADOOP_USER_NAME" || return
  fi
  user=${user:-${HADOOP_USER_NAME:-root}}
}

# These functions choose a daemon's directories and its user for the functions below.
use_dirs() { dirs=("$@"); find_user "$@"; }

use_list() {
  local dir all=()
  while read -r dir; do
    [[ $dir != file:* ]] || dir=$(printf %b "$(sed 's/^file://; s/%/\\x/g' <<<"$dir")")
    test -z "$dir" || all+=("$dir")
  done <<<"$(tr , '\n' <<<"$1" | sed 's/^ *\[[A-Za-z_]*\]//')"
  test -n "${all[*]}" || fail 'hdfs getconf has found no directories: check PATH and HADOOP_CONF_DIR' || return
  use_dirs "${all[@]}"
}

use_namenode() {
  local id key list=
  for id in ${2:-$(conf dfs.ha.namenode.id "dfs.ha.namenodes.$1" | tr , ' ')}; do
    for key in dfs.namenode.{name,edits}.dir; do
      list+=,$(conf "$key.$1.$id" "$key.$1" "$key") || fail "hdfs getconf cannot read $key" || return
    done
  done
  use_list "$list"
}

use_journal() {
  local edits
  edits=$(conf "dfs.journalnode.edits.dir.$1" dfs.journalnode.edits.dir) || edits=$3
  dirs=("$edits/$2")
  find_user "$edits/$2" "$edits"
}

# Only root can start a secure DataNode that has a privileged port.
use_datanode() {
  use_list "$(conf dfs.datanode.data.dir)" || return
  if conf dfs.datanode.address | grep -qE ':([1-9][0-9]{0,2}|10[01][0-9]|102[0-3])$'; then user=root; fi
}

# The first argument of these three functions is the restored directory.
unfinished() { test ! -e "$1/finished" || fail "this restore has finished. To restore again, run 'journalnode restore' again"; }

require_restored() { test -r "$1/current/VERSION" || fail "cannot read $1: copy it to this host, or run this step as root"; }

finish() { as_owner "$1" touch "$1/finished"; }

require_stopped() {
  local dir
  for dir in "${dirs[@]}"; do
    if grep -qs ":$(stat -c %i "$dir/in_use.lock" 2>/dev/null || echo none) " /proc/locks; then
      fail "a running daemon has locked $dir: stop it. If systemd runs it, restore again with --systemd" || return
    fi
  done
}

move_journal_once() {
  local dir=${dirs[0]}
  test ! -e "$dir/$1" || return 0
  as_user "$user" mkdir -p "$dir/current" || return
  test ! -e "$dir/previous" || as_user "$user" mv -T "$dir/previous" "$dir/$1.previous" || return
  as_user "$user" mv -T "$dir/current" "$dir/$1"
}

move_name_dirs() {
  local dir
  for dir in "${dirs[@]}"; do
    test ! -e "$dir/current" || as_user "$user" mv -T "$dir/current" "$(as_user "$user" mktemp -d "$dir/$1.XXX")" || return
  done
}

# If root has restored directly into a NameNode's directory, give that to the NameNode's user.
hand_over() {
  if test "$(id -u)" = 0 && test -O "$1"; then
    user=${HADOOP_USER_NAME:-$(find "$1/.." -prune -printf %u)}
    chown -R "$user:$(id -g "$user" 2>/dev/null || echo 65534)" "$1"
  fi
}

install_once() {
  local dir file
  for dir in "${dirs[@]}"; do test ! "$dir" -ef "$1" || hand_over "$1" || return; done
  for dir in "${dirs[@]}"; do
    if test "$dir" -ef "$1" || { test -e "$dir/$2" && test -e "$dir/current"; }; then continue; fi
    require_restored "$1" && require_stopped && as_user "$user" mkdir -p "$dir" || return
    as_user "$user" rm -rf "$dir/$2.new" && as_user "$user" mkdir -m 700 "$dir/$2.new" || return
    for file in "$1"/current/*; do as_user "$user" sh -c 'cat >"$0"' "$dir/$2.new/${file##*/}" <"$file" || return; done
    test -e "$dir/$2" || { as_user "$user" mkdir -p "$dir/current" && as_user "$user" mv -T "$dir/current" "$dir/$2"; } || return
    sync && as_user "$user" mv -T "$dir/$2.new" "$dir/current" || return
  done
}

initialize_once() {
  local marker=${dirs[0]}/$1.journal-filled
  test -e "$marker" || { as_user "$user" hdfs namenode -initializeSharedEdits -nonInteractive && as_user "$user" touch "$marker"; }
}

await_namenodes() {
  local id deadline=$((SECONDS + 3600))
  for id in ${2:-$(conf "dfs.ha.namenodes.$1" | tr , ' ')}; do
    until hdfs haadmin -ns "$1" -getServiceState "$id"; do
      test $SECONDS -lt $deadline || fail "NameNode $id has not started within an hour: see its log" || return
      echo "Waiting for NameNode $id. If it has exited, press Ctrl-C and see its log." >&2
      sleep 2
    done
  done
}

activate_one() {
  local id
  for id in $(conf "dfs.ha.namenodes.$1" | tr , ' '); do hdfs haadmin -ns "$1" -transitionToActive "$id" && return; done
  fail 'no NameNode has become active: see their logs'
}

report() { timeout 60 hdfs dfsadmin -D dfs.client.failover.max.attempts=4 -fs "$1" -report "${@:2}"; }

host_names() { sed -n 's/^Hostname: //p'; }

# The restored NameNodes will not know the DataNodes, so save their names if HDFS is still up.
note_datanodes() { { report "$2" 2>/dev/null || true; } | host_names | as_owner "$1" tee -a "$1/datanodes" >/dev/null; }

# Wait until the known DataNodes have reported their blocks, and no other DataNode has appeared for 30 seconds.
await_datanodes() {
  local round live missing before='' quiet=0
  test -z "${WITHOUT_DATANODES-}" || return 0
  for round in {1..60}; do
    live=$(report "$2" -live | awk -v RS= '!/Last Block Report: Never/' | host_names | sort -u)
    missing=$({ cat "$1/datanodes" 2>/dev/null; report "$2" -dead | host_names; } | sort -u | comm -23 - <(echo "$live") | xargs)
    if test -n "$live" && test "$live" = "$before"; then quiet=$((quiet + 1)); else quiet=0; fi
    if test -z "$missing" && test "$quiet" -ge 3; then return 0; fi
    echo "Waiting for the DataNodes ($round of 60). Reported: $(wc -w <<<"$live"). Missing: ${missing:-none that is known}." >&2
    before=$live
    sleep 10
  done
  echo "These DataNodes have not reported in time: ${missing:-all}. Start them, and repeat this command." >&2
  fail "If they are lost, first run: export WITHOUT_DATANODES=yes"
}

# The new target is a directory in the old one, so that it has the same disk and owner.
change_backup_target() {
  test -e "$1" || { echo "There is no $1. If backups run in another way, give them a new target."; return; }
  sed -i -E "/^\s*BACKUP_TARGET\s*=/ { s|/after-restore-[0-9-]+||; s|/?([\"']?)\s*$|/$2\1| }" "$1" || return
  grep -E '^\s*BACKUP_TARGET\s*=' "$1" || fail "$1 does not set BACKUP_TARGET: give the backup a new target yourself" || return
  systemctl restart gojn-backup
}

# shellcheck shell=bash disable=SC2016 # the inner shell expands $0
# These are the functions that the steps of a restore use. Blank lines separate them, and each may call only earlier ones.
# functions.go joins the lines of a function for JSON, so comments may appear only above a function.

fail() { echo "$*" >&2; return 1; }

# Print the value of the first key that is set.
conf() { local key; for key; do hdfs getconf -confKey "$key" 2>/dev/null && return; done; }

# Set user to the owner of the directories or, if they are new, to HADOOP_USER_NAME.
find_user() {
  user=$(find -H "$@" -maxdepth 3 \( ! -user 0 -o -name VERSION \) -printf %u -quit 2>/dev/null)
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
  for id in $(conf dfs.ha.namenode.id "dfs.ha.namenodes.$1" | tr , ' '); do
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

as_daemon() {
  if test "$(id -u)" = 0 && test "$user" != root; then runuser -u "$user" -- "$@"; else "$@"; fi
}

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
  as_daemon mkdir -p "$dir/current" || return
  test ! -e "$dir/previous" || as_daemon mv -T "$dir/previous" "$dir/$1.previous" || return
  as_daemon mv -T "$dir/current" "$dir/$1"
}

move_name_dirs() {
  local dir
  for dir in "${dirs[@]}"; do
    test ! -e "$dir/current" || as_daemon mv -T "$dir/current" "$(as_daemon mktemp -d "$dir/$1.XXX")" || return
  done
}

# If root has restored directly into a NameNode's directory, give that to the NameNode's user.
hand_over() {
  if test "$(id -u)" = 0 && test -O "$1"; then
    user=${HADOOP_USER_NAME:-$(stat -c %U "$1/..")}
    chown -R "$user:" "$1"
  fi
}

install_once() {
  local dir file
  for dir in "${dirs[@]}"; do test ! "$dir" -ef "$1" || hand_over "$1" || return; done
  for dir in "${dirs[@]}"; do
    if test "$dir" -ef "$1" || { test -e "$dir/$2" && test -e "$dir/current"; }; then continue; fi
    test -r "$1/current/VERSION" || fail "cannot read $1: copy it to this host, or run this step as root" || return
    require_stopped && as_daemon mkdir -p "$dir" && as_daemon rm -rf "$dir/$2.new" && as_daemon mkdir -m 700 "$dir/$2.new" || return
    for file in "$1"/current/*; do as_daemon sh -c 'cat >"$0"' "$dir/$2.new/${file##*/}" <"$file" || return; done
    test -e "$dir/$2" || { as_daemon mkdir -p "$dir/current" && as_daemon mv -T "$dir/current" "$dir/$2"; } || return
    sync && as_daemon mv -T "$dir/$2.new" "$dir/current" || return
  done
}

initialize_once() {
  local marker=${dirs[0]}/$1.journal-filled
  test -e "$marker" || { as_daemon hdfs namenode -initializeSharedEdits -nonInteractive && as_daemon touch "$marker"; }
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

# shellcheck shell=bash disable=SC2154,SC2034 # the files of the script share their variables
# These functions read this host's site files. Nothing about a host or a directory comes from the backup.

# Some distributions' hdfs ignores HADOOP_CONF_DIR, so each command gets --config.
hdfs_as() { as_user "$1" hdfs --config "$HADOOP_CONF_DIR" "${@:2}"; }

# Administrative commands run as the operator, who has the ticket.
hdfs_admin() { hdfs --config "$HADOOP_CONF_DIR" "$@"; }

# Each key costs a JVM, so the values are cached until the site files change or a step fails. A file that includes another may change
# unnoticed, so its values last for one step.
open_conf_cache() {
  test -d "${HADOOP_CONF_DIR-}" || fail "export HADOOP_CONF_DIR, the directory with the site files of this step's daemon" || return
  HADOOP_CONF_DIR=$(cd "$HADOOP_CONF_DIR" && pwd) || return
  conf_cache=$state/conf/$({
    echo "$HADOOP_CONF_DIR ${HADOOP_USER_NAME-}"
    cat "$HADOOP_CONF_DIR"/*.{xml,sh}
    ! grep -qE '<([a-z]+:)?include' "$HADOOP_CONF_DIR"/*-site.xml || echo $$
  } 2>/dev/null | digest_of)
  mkdir -p "$conf_cache"
}

digest_of() { sha256sum | cut -d ' ' -f 1; }

# getconf ARGUMENT... prints nothing for a key that is not set. The daemons' user must ask, because a value may contain ${user.name}.
getconf() {
  local file value asker=${HADOOP_USER_NAME:-root}
  file=$conf_cache/$#-${*: -1} # Any options follow from the same site files.
  if test ! -e "$file"; then
    id "$asker" &>/dev/null || asker=root
    if ! value=$(hdfs_as "$asker" getconf "$@" 2>"$file.error" </dev/null); then
      grep -q '^Configuration .* is missing' "$file.error" || fail "hdfs getconf cannot read ${*: -1}: $(tail -n 3 "$file.error")" || return
      value=
    fi
    echo "$value" >"$file.new" && mv "$file.new" "$file" || return
  fi
  echo "$(<"$file")"
}

# conf KEY... prints the value of the first key that is set, or nothing.
conf() {
  local key value
  for key; do
    value=$(getconf -confKey "$key") || return
    test -z "$value" || break
  done
  echo "$value"
}

# namenode_conf KEY [OPTION]... resolves a key for this host's NameNode, as NameNode.initializeGenericKeys does.
namenode_conf() {
  local value
  value=$(conf "$1.$nameservice.$id" "$1.$nameservice") || return
  if test -n "$value"; then echo "$value"; else getconf "${@:2}" -confKey "$1"; fi
}

# host_of ADDRESS keeps the brackets of an IPv6 address.
host_of() { echo "${1#*://}" | sed -E 's|:[0-9]+/?$||'; }

# port_of ADDRESS DEFAULT
port_of() { if [[ $1 =~ :([0-9]+)/?$ ]]; then echo "${BASH_REMATCH[1]}"; else echo "$2"; fi; }

# hostname -I omits the addresses of the loopback interface, where routed networks put a host's own address.
is_local_host() {
  local address own
  own=$({ hostname -I; PATH=$PATH:/usr/sbin:/sbin ip -o address | awk '{ sub("/.*", "", $4); print $4 }'; } 2>/dev/null | xargs)
  for address in $(getent ahosts "${1//[][]/}" | cut -d ' ' -f 1); do
    [[ $address != 127.* && $address != ::1 && " $own " != *" $address "* ]] || return 0
  done
  return 1
}

# Set ids to the IDs of all NameNodes, and id to that of this host, which is chosen as in DFSUtil.getSuffixIDs.
find_namenode() {
  local list address
  list=$(conf "dfs.ha.namenodes.$nameservice") && id=$(conf dfs.ha.namenode.id) || return
  read -rd '' -a ids <<<"${list//,/ }"
  [[ -z $id || " ${ids[*]} " != *" $id "* ]] || return 0
  for id in "${ids[@]}"; do
    address=$(conf "dfs.namenode.rpc-address.$nameservice.$id") || return
    ! is_local_host "$(host_of "$address")" || return 0
  done
  fail "the site files in $HADOOP_CONF_DIR name no NameNode of $nameservice on this host"
}

is_first() { test "$id" = "${first_id:-${ids[0]}}"; }

# Set user to the owner of the directories or, if they are new, to HADOOP_USER_NAME.
find_user() {
  user=$(find -H "$@" -maxdepth 3 \( ! -user 0 -o -name VERSION \) -printf %u -quit 2>/dev/null)
  if test -z "$user${HADOOP_USER_NAME-}" && [[ $1 = *root* ]]; then
    fail "$1 has no data, and may come from \${user.name}: export the daemons' user as HADOOP_USER_NAME" || return
  fi
  user=${user:-${HADOOP_USER_NAME:-root}}
}

# use_list LIST sets dirs to the local directories in the value of a key, and user to their daemon's.
use_list() {
  local dir known
  dirs=()
  while read -r dir; do
    [[ $dir != file:* ]] || dir=$(printf %b "$(sed -e 's|^file:/*|/|' -e 's/%/\\x/g' <<<"$dir")")
    [[ -n $dir && $dir != *://* ]] || continue
    for known in "${dirs[@]}"; do [[ $known != "${dir%/}" && ! $known -ef $dir ]] || continue 2; done
    dirs+=("${dir%/}")
  done <<<"$(tr , '\n' <<<"$1" | sed 's/^[[:space:]]*\[[A-Za-z_]*\]//')"
  test -n "${dirs[*]}" || fail "the site files in $HADOOP_CONF_DIR name no directory for this daemon" || return
  find_user "${dirs[@]}"
}

# The functions on_ROLE fail on a host that does not have the role. Otherwise they choose its directories and its user.

# dfs.namenode.edits.dir defaults to dfs.namenode.name.dir, as that is resolved for this NameNode.
on_namenode() {
  local names edits
  find_namenode && names=$(namenode_conf dfs.namenode.name.dir) || return
  edits=$(namenode_conf dfs.namenode.edits.dir -D "dfs.namenode.name.dir=$names") && use_list "$names,$edits"
}

on_first() { on_namenode && { is_first || fail "this is the host of $id"; }; }

on_other() { on_namenode && { ! is_first || fail "this is the host of $id, which gets the restored directory"; }; }

on_journalnode() {
  local edits
  if command -v hdfs >/dev/null; then
    edits=$(conf "dfs.journalnode.edits.dir.$nameservice" dfs.journalnode.edits.dir) || return
    edits=${edits:-$default_edits_dir} # Hadoop 2.7 has its default only in the code.
  else
    edits=$(gojn_edits_dir) || return
  fi
  test -d "$edits" || fail "there is no $edits. If this is a JournalNode with a new disk, create that for its user" || return
  dirs=("${edits%/}/$journal")
  find_user "${dirs[0]}" "$edits"
}

# A host that runs only gojn need not have Hadoop. Of several edits directories, the journal's is the one that contains it.
gojn_edits_dir() {
  local dir all
  all=$(journalnode check --json --config "$HADOOP_CONF_DIR" | sed -n 's/^ *"subject": "directory \(.*\)",$/\1/p' | sort -u)
  while read -r dir; do
    if [[ -n $dir && ($dir = "$all" || -d $dir/$journal) ]]; then echo "$dir" && return; fi
  done <<<"$all"
  fail "neither hdfs nor 'journalnode check' finds the edits directory of $journal: check PATH and HADOOP_CONF_DIR"
}

# Only root can start a secure DataNode that has a privileged port.
on_datanode() {
  local dir list address
  list=$(conf dfs.datanode.data.dir) && use_list "$list" || return
  if ! uses_systemd datanode; then
    address=$(conf dfs.datanode.address) || return
    [[ ! $address =~ :([1-9][0-9]{0,2}|10[01][0-9]|102[0-3])$ ]] || user=root
  fi
  for dir in "${dirs[@]}"; do test ! -d "$dir" || return 0; done
  fail "there is no ${dirs[0]}. If this is a DataNode with a new disk, create that for its user"
}

on_backup() { true; }

# shellcheck shell=bash disable=SC2154 # the files of the script share their variables
# These functions start, stop and query the daemons on this host.

uses_systemd() { [[ -z $managed && " $systemd " = *" $1 "* ]]; }

# unit_of DAEMON prints the name of its unit, which a variable such as NAMENODE_UNIT can change.
unit_of() { local variable=${1^^}_UNIT && echo "${!variable:-hadoop-hdfs-$1}"; }

# control VERB DAEMON starts or stops a daemon, or has the operator do that.
control() {
  local output
  if test -n "$managed"; then
    echo "Now $1 the $2 on this host in your cluster manager, and then press Enter."
    read -r || fail "that was not confirmed"
    return
  fi
  output=$({
    if uses_systemd "$2"; then
      systemctl "$1" "$(unit_of "$2")"
    elif test "$has_daemon_option" = true; then
      hdfs_as "$user" --daemon "$1" "$2"
    else
      as_user "$user" hadoop-daemon.sh --config "$HADOOP_CONF_DIR" "$1" "$2"
    fi
  } 2>&1 </dev/null) || [[ $output = *'running as process'* ]] || fail "cannot $1 the $2: $output"
}

# Both Hadoop's scripts and systemctl succeed without effect if the other one has started the daemon.
stop_daemon() { control stop "$1" && require_stopped; }

is_listening() { grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf %04X "$1") 0+:0000 0A " /proc/net/tcp /proc/net/tcp6; }

# Set zkfc_port, which is empty without automatic failover.
find_zkfc() {
  local enabled
  zkfc_port=
  enabled=$(namenode_conf dfs.ha.automatic-failover.enabled) || return
  test "${enabled,,}" = true || return 0
  zkfc_port=$(namenode_conf dfs.ha.zkfc.port) && zkfc_port=${zkfc_port:-8019} # Hadoop 2.7 has its default only in the code.
}

# A host without a ZKFC, such as an observer's, may lack the unit. So only the port decides.
stop_zkfc() {
  test -n "$zkfc_port" || return 0
  control stop zkfc
  ! is_listening "$zkfc_port" || fail "a ZKFC still listens on port $zkfc_port: stop it. If systemd runs it, restore again with --systemd"
}

# ha_state ID prints the state of a NameNode.
ha_state() { timeout 60 hdfs --config "$HADOOP_CONF_DIR" haadmin -D ipc.client.connect.max.retries=1 -ns "$nameservice" -getServiceState "$1" </dev/null; }

is_any_active() {
  local each
  for each in "${ids[@]}"; do test "$(ha_state "$each" 2>/dev/null)" != active || return 0; done
  return 1
}

# stop_master stops the ZKFC and the NameNode. The first call records what was running, so that an undo starts nothing else.
stop_master() {
  find_zkfc || return
  if ! is_marked examined; then
    test -z "$(lock_of "${dirs[@]}")" || mark ran-namenode || return
    if test -n "$zkfc_port"; then
      ! is_listening "$zkfc_port" || mark ran-zkfc || return
    elif is_marked ran-namenode && test "$(ha_state "$id" 2>/dev/null)" = active; then
      mark was-active || return
    fi
    mark examined || return
  fi
  stop_zkfc && stop_daemon namenode
}

# show_namenode_error SINCE prints the errors that the NameNode has logged since that time, as comments.
show_namenode_error() {
  local log_dir
  # shellcheck disable=SC2016 # the inner shell expands the variables
  log_dir=$(as_user "$user" bash -c '. "$0/hadoop-env.sh" &>/dev/null; echo "${HADOOP_LOG_DIR:-$HADOOP_HOME/logs}"' "$HADOOP_CONF_DIR")
  {
    ! uses_systemd namenode || journalctl --no-pager -o cat -n 300 -u "$(unit_of namenode)" --since "@$1"
    (cd / && as_user "$user" find "$log_dir" /var/log/{hadoop*,hdfs,tdp} -maxdepth 2 -type f -iname '*namenode*' -newermt "@$1" \
      -exec tail -qn 300 {} +)
  } 2>/dev/null | grep -v $'^\tat ' | grep -E 'ERROR|FATAL|Exception|Error' | as_comments 8
}

# as_comments COUNT prints the last lines of a log, in which any user of HDFS can have chosen a name.
as_comments() { tail -n "$1" | cut -c 1-500 | tr -c '[:alnum:]\n .,:=/_-' '?' | sed 's/^/# /' >&2; }

# has_exited LOCK reports whether systemd has seen the NameNode exit, or the lock that it held is gone. /proc/locks may skip a line while
# other locks change, so it is read twice.
has_exited() {
  if uses_systemd namenode && ! systemctl is-active "$(unit_of namenode)" >/dev/null; then return 0; fi
  [[ -n $1 && $(lock_of "${dirs[@]}") != *"$1"* ]] && sleep 1 && [[ $(lock_of "${dirs[@]}") != *"$1"* ]]
}

# start_namenode waits until the NameNode has loaded its fsimage and edits. It locks its directories before that, and opens its port after.
start_namenode() {
  local address since lock='' round=0
  address=$(conf "dfs.namenode.rpc-address.$nameservice.$id") && since=$(date +%s) || return
  control start namenode || { show_namenode_error "$since"; return 1; }
  until is_listening "$(port_of "$address" 8020)"; do
    lock=${lock:-$(lock_of "${dirs[@]}" | head -n 1)}
    if has_exited "$lock"; then
      show_namenode_error "$since"
      fail "NameNode $id has exited. If no error is shown above, see its log" || return
    elif test -z "$lock" && test "$round" -ge 120; then
      show_namenode_error "$since"
      fail "NameNode $id has not locked ${dirs[*]} within two minutes: it has exited, or uses other directories. See its log" || return
    fi
    test $((round++ % 30)) != 0 || echo "Waiting for NameNode $id to load its fsimage and edits."
    sleep 1
  done
  ha_state "$id" >/dev/null || { show_namenode_error "$since"; fail "NameNode $id does not report its state: see above"; }
}

# Set jmx_url to the address of the NameNode's beans.
find_jmx() {
  local policy address host protocol=http
  policy=$(conf dfs.http.policy) || return
  test "${policy^^}" != HTTPS_ONLY || protocol=https
  address=$(namenode_conf "dfs.namenode.$protocol-address") || return
  host=$(host_of "$address")
  if [[ $host = 0.0.0.0 || $host = '[::]' ]]; then
    host=$(conf "dfs.namenode.rpc-address.$nameservice.$id") && host=$(host_of "$host") || return
  fi
  jmx_url=$protocol://$host:$(port_of "$address" 9870)/jmx
}

# ask_namenode BEAN::ATTRIBUTE prints the response without the escapes of its strings. The NameNode is on this host, so its certificate is
# not verified.
ask_namenode() {
  curl -q -sfgk --noproxy '*' --negotiate -u : -m 60 "$jmx_url?get=Hadoop:service=NameNode,name=$1&user.name=$user" 2>/dev/null |
    sed 's/\\\(.\)/\1/g'
}

is_own_dir() {
  local dir
  for dir in "${dirs[@]}"; do test ! "$dir" -ef "$1" || return 0; done
  return 1
}

# require_loaded checks that the NameNode uses only the directories that the script has prepared, and has loaded the restored edits. It
# stops a NameNode that does not, whose checkpoint would mix two histories.
require_loaded() {
  local used loaded dir problem='' wanted="txid $written_txid"
  test "$journal_use" != kept || wanted+=' or later'
  find_jmx || return
  used=$(ask_namenode NameNodeInfo::NameDirStatuses | grep -oE '"/([^"\\]|\\.)*":' | sed 's/^"//; s/":$//; s/\\\(.\)/\1/g')
  loaded=$(ask_namenode NameNodeInfo::JournalTransactionInfo | sed -n 's/.*"LastAppliedOrWrittenTxId":"\([0-9][0-9]*\)".*/\1/p')
  if test -z "$used" || test -z "$loaded"; then
    echo "curl cannot read $jmx_url. Open the web UI of NameNode $id, whose page shows its transaction ID and storage directories."
    confirm "Has it loaded $wanted, and does it use no other directory than ${dirs[*]}?"
    return
  fi
  while read -r dir; do
    is_own_dir "$dir" || problem="uses $dir, but the site files in $HADOOP_CONF_DIR name ${dirs[*]}. Export the HADOOP_CONF_DIR that it reads"
  done <<<"$used"
  # A standby that comes late also loads what the restored cluster has written since.
  if test "$loaded" -lt "$written_txid" || { test "$loaded" -gt "$written_txid" && test "$journal_use" != kept && ! is_any_active; }; then
    problem=${problem:-has loaded txid $loaded, and not $wanted}
  fi
  if test -n "$problem"; then
    stop_daemon namenode
    fail "NameNode $id must not become active: it $problem" || return
  fi
  echo "NameNode $id uses ${dirs[*]}, and has loaded txid $loaded."
}

# activate_unless_any_is also works while another NameNode is down. The journal fences one that is only hidden.
activate_unless_any_is() { is_any_active || hdfs_admin haadmin -ns "$nameservice" -transitionToActive --forceactive "$id"; }

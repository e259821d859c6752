# shellcheck shell=bash disable=SC2154 # the files of the script share their variables
# Each function step_ACTION is one step. The function on_ROLE has run before it.

backup_settings=/etc/default/gojn-backup

step_check() {
  require_finalized && find_zkfc && find_jmx || return
  is_first || return 0
  is_noted installed || require_restored || return
  if test -n "$confirmation" && ! is_done check; then
    echo "$confirmation"
    confirm 'Do you want to restore anyway?' || return
  fi
  note_datanodes
}

step_check_empty() {
  test -e "${dirs[0]}/$aside" || test ! -e "${dirs[0]}/current/VERSION" ||
    fail "${dirs[0]} has a journal: start the JournalNodes and restore again"
}

has_backup_service() { test -e "$backup_settings" || { echo "There is no $backup_settings. If backups run in another way, $1." && false; }; }

# A backup would append the restored history, and could then not be continued after an undo.
step_stop_backup() {
  has_backup_service 'stop them now' || return 0
  systemctl stop gojn-backup || ! systemctl is-active gojn-backup >/dev/null
}

step_stop_datanode() { stop_daemon datanode; }

# The directories are moved before the journal changes. Otherwise a reboot could start a NameNode with the old fsimage and the new journal.
step_stop_master() {
  local dir
  require_done check && stop_master || return
  for dir in "${dirs[@]}"; do test "$dir" -ef "$restored" || move_aside "$dir" || return; done
}

step_move_journal() { stop_daemon journalnode && move_aside "${dirs[0]}"; }

step_start_journalnode() { require_done move_journal && control start journalnode; }

# Without -force, -initializeSharedEdits refuses to overwrite a journal that was not moved aside.
step_install() {
  require_done stop_master && install_restored || return
  if ! is_noted installed; then
    test "$journal_use" = kept || hdfs_as "$user" namenode -initializeSharedEdits -nonInteractive </dev/null || return
    note installed || return
  fi
  start_namenode && { is_done install || require_loaded; }
}

# Once the step has succeeded, this NameNode may be active, so a repetition only starts it.
step_bootstrap() {
  local dir
  require_done stop_master || return
  if is_done bootstrap; then start_namenode; return; fi
  stop_master || return
  for dir in "${dirs[@]}"; do make_room "$dir" || return; done
  hdfs_as "$user" namenode -bootstrapStandby -force </dev/null && start_namenode && require_loaded
}

stays_standby_in_safe_mode() { test "$(conf dfs.ha.nn.not-become-active-in-safemode)" = true; }

step_activate() {
  local own_state
  if is_first; then require_done install; else require_done bootstrap; fi || return
  find_zkfc && own_state=$(ha_state "$id") || return
  if test "$own_state" = observer && ! is_marked ran-zkfc; then
    echo "NameNode $id is an observer."
  elif test -n "$zkfc_port"; then
    control start zkfc
  elif test "$journal_use" != kept && stays_standby_in_safe_mode; then
    echo "NameNode $id can become active only after safe mode."
  else
    activate_unless_any_is
  fi
}

step_list_files() {
  require_done activate || return
  stays_standby_in_safe_mode || hdfs_admin dfs -ls "$fs/" || return
  echo "Until a DataNode starts, this restore can be undone: bash $0 undo"
}

step_start_datanode() { mark started-datanode && control start datanode; }

# Missing blocks are expected after a restore, and no repetition would bring them back.
step_finish() {
  require_done activate || return
  if ! is_noted finished; then
    await_datanodes || return
    if test "$journal_use" != kept; then
      mark started-datanode && hdfs_admin dfsadmin -fs "$fs" -safemode "$leave_safe_mode" && find_zkfc || return
      test -n "$zkfc_port" || activate_unless_any_is || return
      write_one_block || return
    fi
    note finished || return
  fi
  hdfs_admin fsck "$fs/" || echo 'The restore has finished, but fsck reports a problem: see above.'
}

# The new target is a directory in the old one, so that it has the same disk and owner.
step_change_backup_target() {
  has_backup_service 'give them a new target' || return 0
  sed -i -E "/^\s*BACKUP_TARGET\s*=/ { s|/after-restore-[0-9-]+||; s|/?([\"']?)\s*$|/after-restore-$timestamp\1| }" "$backup_settings" || return
  grep -E '^\s*BACKUP_TARGET\s*=' "$backup_settings" || fail "$backup_settings does not set BACKUP_TARGET: give the backup a new target" || return
  systemctl restart gojn-backup
}

# The remaining steps undo a restore.

# A reboot may have started the DataNode. The NameNodes know whether it has reached them.
step_undo_check() { ! is_done stop_datanode || stop_daemon datanode; }

step_undo_stop_master() {
  local live
  if test -e "${dirs[0]}/$aside" && ! is_marked retired; then
    find_jmx || return
    live=$(ask_namenode FSNamesystemState::NumLiveDataNodes | sed -n 's/.*"NumLiveDataNodes" *: *\([0-9][0-9]*\).*/\1/p')
    test "${live:-0}" = 0 || fail "a DataNode has reported to the restored NameNode. $too_late" || return
  fi
  retire && stop_master
}

step_undo_move_journal() { retire && stop_daemon journalnode && move_back "${dirs[0]}"; }

step_undo_start_journalnode() { require_done undo_move_journal && control start journalnode; }

step_undo_start_namenode() {
  local dir
  require_done undo_stop_master || return
  if ! is_marked moved-back; then
    require_stopped || return
    for dir in "${dirs[@]}"; do
      test ! "$dir" -ef "$restored" || { hand_over && as_user "$user" mkdir -p "$dir/$aside"; } || return
      move_back "$dir" || return
    done
    mark moved-back || return
  fi
  if is_marked ran-namenode; then start_namenode; else echo "NameNode $id was not running before the restore, so it stays stopped."; fi
}

# The journal may have been damaged before the restore, so no NameNode becomes active that could not have then.
step_undo_activate() {
  require_done undo_start_namenode || return
  if is_marked ran-zkfc; then
    control start zkfc
  elif is_marked was-active; then
    activate_unless_any_is
  fi
}

step_undo_start_backup() {
  ! has_backup_service 'start them again' || systemctl start gojn-backup || return
  echo "$after_undo"
}

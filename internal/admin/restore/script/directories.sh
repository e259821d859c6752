# shellcheck shell=bash disable=SC2154,SC2016 # the files of the script share their variables; an inner shell expands $0
# These functions rename and fill the daemons' directories. They delete nothing but their own incomplete copies.

# The old data stays inside its storage directory, because that may be a mount point, and a JournalNode would mistake a sibling directory
# for another journal.
aside=before-restore-$timestamp

# These belong to the history in current/. The Java JournalNode cannot open a journal that has previous/ but no current/.
companions=(previous gojn.vote gojn.uncompared)

# lock_of DIRECTORY... prints the process and the file of each lock that a daemon holds there.
lock_of() {
  local dir
  for dir; do grep -so "[0-9-]* [0-9a-f:]*:$(stat -c %i "$dir/in_use.lock" 2>/dev/null || echo none) " /proc/locks; done
}

require_stopped() {
  local dir
  for dir in "${dirs[@]}"; do
    test -z "$(lock_of "$dir")" || fail "a running daemon has locked $dir: stop it. If systemd runs it, restore again with --systemd" || return
  done
}

rename() { test ! -e "$1" || as_user "$user" mv -T "$1" "$2"; }

# keep_as PATH PREFIX renames a path, if it exists, to a new name with that prefix.
keep_as() { test ! -e "$1" || rename "$1" "$(mktemp -u "$2.XXXXXX")"; }

# move_aside DIRECTORY leaves what was there before the restore in $aside, even if that was nothing. It does that only once.
move_aside() {
  local name
  test ! -e "$1/$aside" || return 0
  as_user "$user" mkdir -p "$1/current" || return
  for name in "${companions[@]}"; do rename "$1/$name" "$1/$aside.$name" || return; done
  rename "$1/current" "$1/$aside" && as_user "$user" sync "$1"
}

# make_room DIRECTORY also moves away what an earlier attempt of this restore has left.
make_room() { move_aside "$1" && keep_as "$1/current" "$1/attempt-$timestamp"; }

# move_back DIRECTORY reverses move_aside. Both may have been interrupted at any point.
move_back() {
  local name
  if test -e "$1/$aside"; then
    for name in current "${companions[@]}"; do keep_as "$1/$name" "$1/undone-restore-$timestamp.$name" || return; done
    rename "$1/$aside" "$1/current" || return
  fi
  for name in "${companions[@]}"; do rename "$1/$aside.$name" "$1/$name" || return; done
  test ! -d "$1" || as_user "$user" sync "$1"
}

# has_restored_files USER DIRECTORY reports whether its current/ has exactly the files that restore wrote.
has_restored_files() {
  local list='cd "$0" && find . -type f | LC_ALL=C sort | xargs -r sha256sum'
  test "$(as_user "$1" sh -c "$list" "$2/current" 2>/dev/null | digest_of)" = "$digest"
}

require_restored() {
  test -r "$restored/current/VERSION" || fail "cannot read $restored: copy it to this host, or run this step as root" || return
  has_restored_files root "$restored" || fail "$restored is not what was written with this script: copy it again, or use its own script"
}

# The restored directory records what concerns the whole restore, so that another copy of the script on that host knows it too.
is_noted() { test -e "$restored/$1"; }

note() { as_owner "$restored" touch "$restored/$1"; }

# If root has restored directly into a NameNode's directory, give that to the NameNode's user.
hand_over() {
  if test "$(id -u)" = 0 && test -O "$restored"; then
    user=${HADOOP_USER_NAME:-$(find "$restored/.." -prune -printf %u)}
    chown -R "$user:$(id -g "$user" 2>/dev/null || echo 65534)" "$restored"
  fi
}

copy_restored() {
  local file copy=$1/restoring-$timestamp
  as_user "$user" mkdir -p "$1" && as_user "$user" rm -rf "$copy" && as_user "$user" mkdir -m 700 "$copy" || return
  for file in "$restored"/current/*; do as_user "$user" sh -c 'cat >"$0"' "$copy/${file##*/}" <"$file" || return; done
  sync && make_room "$1" && rename "$copy" "$1/current" && as_user "$user" sync "$1"
}

# install_restored puts the restored files into each of the NameNode's directories, and reads them back. Once the NameNode may have started,
# it leaves a directory as it is.
install_restored() {
  local dir
  for dir in "${dirs[@]}"; do test ! "$dir" -ef "$restored" || hand_over || return; done
  for dir in "${dirs[@]}"; do
    if is_noted installed && test -e "$dir/$aside" && test -e "$dir/current"; then continue; fi
    require_stopped && require_restored || return
    if test "$dir" -ef "$restored"; then as_user "$user" mkdir -p "$dir/$aside"; else copy_restored "$dir"; fi || return
    has_restored_files "$user" "$dir" || fail "$dir/current differs from $restored/current, from which it was copied: check that disk" || return
  done
}

require_finalized() {
  local dir path
  for dir in "${dirs[@]}"; do
    for path in "$dir"/previous "$dir"/current/fsimage_rollback_*; do
      test ! -e "$path" || fail "$path shows an HDFS upgrade that is not finalized: finalize it or roll it back first" || return
    done
  done
}

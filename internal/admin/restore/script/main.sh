# shellcheck shell=bash disable=SC2154,SC2034 # the files of the script share their variables
# These functions list the steps, and run one of them.

too_late='It may have deleted blocks, so the restore cannot be undone: finish it.'
after_undo="After the undo the DataNodes are stopped. Starting them completes the delete that the restore was to undo. To try another point, run \
'journalnode restore' again without starting them. 'journalnode status' shows the state of the cluster."

fail() { echo "$*" >&2; return 1; }

confirm() {
  local answer
  echo "$1 Type yes."
  read -r answer
  test "${answer%$'\r'}" = yes || fail 'that was not confirmed'
}

# What has happened on this host is recorded beside the script. Hosts may share that file system.
open_state() {
  state=$0.done/$(uname -n)
  { (umask 077 && mkdir -p "$0.done") && test ! -L "$0.done" && test -O "$0.done" && mkdir -p "$state"; } ||
    fail "cannot record the steps in $0.done: copy the script to a directory of your own"
}

is_marked() { test -e "$state/$1"; }

mark() { touch "$state/$1" && sync "$state"; }

is_done() { is_marked "done-$1"; }

require_done() {
  local n
  for n in "${steps[@]}"; do
    test "${action[$n]}" != "$1" || is_done "$1" || fail "step $n has not succeeded on this host with this copy of the script" || return
  done
}

retire() { mark retired && { test ! -d "$restored" || note undone; }; }

# require_open PHASE refuses a step that would now spoil the cluster.
require_open() {
  if test "$1" = undo; then
    if is_marked started-datanode || is_noted finished; then fail "A DataNode has been started. $too_late"; fi
  elif is_marked retired || is_noted undone || { test "$1" = begin && is_done undo_check; }; then
    fail "This restore has been undone. To restore again, run 'journalnode restore' again."
  elif test "$1" = begin && is_noted finished; then
    fail "This restore has finished. To restore again, run 'journalnode restore' again."
  fi
}

is_undo() { test "${phase[$1]}" = undo; }

# later_done STEP prints a later step of the restore, or of its undo, that has succeeded on this host.
later_done() {
  local n
  for n in "${steps[@]}"; do
    if test "${n%%[0-9]*}" = "${1%%[0-9]*}" && test "${n#undo-}" -gt "${1#undo-}" && is_done "${action[$n]}"; then echo "$n" && return; fi
  done
  return 1
}

run_step() {
  local later
  echo "Step $1, on ${where[$1]}: ${what[$1]}."
  open_state && require_open "${phase[$1]}" || return
  if later=$(later_done "$1"); then
    echo "Nothing was changed, because step $later has already succeeded on this host. To start over, run journalnode restore again."
    is_done "${action[$1]}"
    return
  fi
  if ! { { test "${role[$1]}" = backup || open_conf_cache; } && "on_${role[$1]}"; }; then
    rm -rf "$state/conf"
    fail "Step $1 has changed nothing. It is for ${where[$1]}." || return
  fi
  if ! { "step_${action[$1]}" && mark "done-${action[$1]}"; }; then
    rm -rf "$state/conf"
    fail "Step $1 has FAILED. Remove the cause, and repeat the step." || return
  fi
  echo "Step $1 is done on this host."
}

list_steps() {
  local n
  echo "Usage: bash $0 [--managed] STEP"
  echo "Run each step as root on all its hosts, before you begin the next. With --managed you start and stop the daemons yourself."
  for n in "${steps[@]}"; do is_undo "$n" || echo "$n. On ${where[$n]}: ${what[$n]}."; done
  test "$journal_use" = kept || echo "undo: list the steps that undo the restore, until a DataNode has started."
  echo "rehearse [HEAP_MB]: load a copy of the restored directory into an isolated NameNode. That leaves the cluster unchanged."
}

list_undo_steps() {
  local n
  test "$journal_use" != kept || fail "This restore keeps the journal and drops no edit, so it has no undo." || return
  echo "Run each of these steps as root on all its hosts, before you begin the next. They delete nothing."
  for n in "${steps[@]}"; do ! is_undo "$n" || echo "On ${where[$n]}: bash $0 $n  # ${what[$n]}"; done
  echo "$after_undo"
}

# The playbook uses --json and --role.
main() {
  managed=
  if test "${1-}" = --managed; then managed=yes && shift; fi
  if test "${1-}" = rehearse && [[ $# -le 2 && ${2-1} =~ ^[1-9][0-9]*$ ]]; then
    rehearse "${@:2}"
  elif test "$*" = undo; then
    list_undo_steps
  elif test "$*" = --json; then
    echo "$description"
  elif test "$*" = --role; then
    open_state && open_conf_cache && find_namenode && if is_first; then echo first; else echo other; fi
  elif [[ $# = 1 && $1 =~ ^(undo-)?[0-9]+$ && -n ${what[$1]-} ]]; then
    run_step "$1"
  else
    list_steps && test $# = 0
  fi
}

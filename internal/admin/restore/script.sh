# shellcheck shell=bash disable=SC2154 # the beginning of the script sets the variables
# These functions check the host, and run one step.

# Print the ID of the NameNode on this host, which is chosen as in DFSUtil.getSuffixIDs.
local_namenode() {
  local id host address
  conf dfs.ha.namenode.id && return
  for id in $(conf "dfs.ha.namenodes.$nameservice" | tr , ' '); do
    host=$(conf "dfs.namenode.rpc-address.$nameservice.$id" | sed 's|^hdfs://||; s/:[0-9]*$//; s/[][]//g')
    for address in $(getent ahosts "$host" | cut -d ' ' -f 1 | uniq); do
      if [[ $address = 127.* || $address = ::1 || " $(hostname -I) " = *" $address "* ]]; then echo "$id" && return; fi
    done
  done
  fail "the site files name no NameNode of $nameservice on this host: check PATH and HADOOP_CONF_DIR"
}

on_namenode() { local_namenode >/dev/null; }

on_first_namenode() {
  local id
  id=$(local_namenode) || return
  test "$id" = "$first_id" || fail "this is the host of $id"
}

on_other_namenode() {
  local id
  id=$(local_namenode) || return
  test "$id" != "$first_id" || fail "this is the host of $id, which has the restored directory"
}

on_journalnode() {
  use_journal "$nameservice" "$journal" "$edits_dir" || return
  test -d "${dirs[0]%/*}" || fail "there is no ${dirs[0]%/*}. If this is a JournalNode with a new disk, create that for its user"
}

on_datanode() {
  local dir
  use_datanode || return
  for dir in "${dirs[@]}"; do test ! -d "$dir" || return 0; done
  fail "there is no ${dirs[0]}. If this is a DataNode with a new disk, create that for its user"
}

on_any_host() { true; }

# control VERB DAEMON COMMAND... starts or stops a daemon, or has the operator do that.
control() {
  local output
  if test -n "$managed"; then
    echo "Now $1 the $2 on this host in your cluster manager, and then press Enter."
    read -r || fail "that was not confirmed"
    return
  fi
  output=$("${@:3}" 2>&1) || [[ $output = *'running as process'* ]] || fail "cannot $1 the $2: $output"
}

# Each step that succeeds on this host leaves a file in the directory $0.done.
is_done() { test -O "$0.done" && test -e "$0.done/$1"; }

mark_done() { mkdir -p "$0.done" && test ! -L "$0.done" && test -O "$0.done" && touch "$0.done/$1"; }

list_steps() {
  local n
  echo "Usage: bash $0 [--managed] STEP"
  echo "Run each step as root on all its hosts, before you begin the next. With --managed you start and stop the daemons yourself."
  for n in "${!what[@]}"; do echo "$n. On ${where[n]}: ${what[n]}."; done
  echo "rehearse [HEAP_MB]: load a copy of the restored directory into an isolated NameNode. That leaves the cluster unchanged."
}

run_step() {
  local later
  step=$1
  echo "Step $step, on ${where[step]}: ${what[step]}."
  for later in "${!what[@]}"; do
    if test "$later" -gt "$step" && is_done "$later"; then
      echo "Nothing was changed, because step $later has already succeeded on this host. To start over, run journalnode restore again."
      is_done "$step"
      return
    fi
  done
  "${hosts[step]}" || fail "Step $step has changed nothing, because it is for ${where[step]}." || return
  "step_$step" || fail "Step $step has FAILED. Remove the cause, and repeat the step." || return
  mark_done "$step" || fail "Step $step has succeeded, but cannot record that in $0.done: copy the script to a directory of your own." || return
  echo "Step $step is done on this host."
}

main() {
  managed=
  if test "${1-}" = --managed; then managed=yes && shift; fi
  if test "${1-}" = rehearse && [[ $# -le 2 && ${2-1} =~ ^[1-9][0-9]*$ ]]; then
    rehearse "${@:2}"
  elif [[ $# = 1 && $1 =~ ^[1-9][0-9]?$ && -n ${what[$1]-} ]]; then
    run_step "$1"
  else
    list_steps && test $# = 0
  fi
}

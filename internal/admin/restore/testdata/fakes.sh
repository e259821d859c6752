# shellcheck shell=bash disable=SC2154,SC2034,SC2317 # the script sets and reads the variables, and calls the functions
# These functions stand in for a host's programs. The site file has a key and its value on each line. A daemon runs if a file says so.
# Commands that change something are logged in $ROOT/ran.

backup_settings=$HOST/gojn-backup
sync() { :; }
sleep() { :; }
timeout() { "${@:2}"; }
journalctl() { cat "$HOST/journal.log" 2>/dev/null; }
ran() { echo "$*" >>"$ROOT/ran"; }
runs() { test -e "$HOST/runs-$1"; }
value() { sed -n "s/^$2 //p" "$1/hdfs-site.xml" | grep .; }

lock_of() { case $1 in */journal/*) runs journalnode ;; */data) runs datanode ;; *) runs namenode ;; esac && echo '7 0:0:1 '; }

is_listening() { if test "$1" = 8019; then runs zkfc; else runs namenode && test -z "${LOADING-}"; fi; }

systemctl() {
  local daemon=${2#hadoop-hdfs-}
  test "$1" != is-active || { runs "$daemon"; return; }
  ran "$1 $daemon"
  if test "$1" = stop; then rm -f "$HOST/runs-$daemon"; elif test "${CRASHES-}" != "$daemon"; then touch "$HOST/runs-$daemon"; fi
}

# Like TDP's, this hdfs ignores HADOOP_CONF_DIR. Like Hadoop's, it refuses to initialize a journal, and erases directories to bootstrap.
hdfs() {
  local conf=$2 dir
  test "$1" = --config || { echo 'hdfs has read the wrong site files' >&2 && return 1; }
  shift 2
  case $* in
  getconf*)
    echo "$*" >>"$HOST/asked"
    test "${*: -1}" != "${UNREADABLE-}" || { echo OutOfMemoryError >&2 && return 1; }
    value "$conf" "${*: -1}" && return
    case $* in
    *-D*namenode.edits.dir) echo "${3#*=}" ;;
    *namenode.*.dir) echo "file://$HOST/default" ;;
    *) echo "Configuration ${*: -1} is missing." >&2 && return 255 ;;
    esac ;;
  --daemon*) systemctl "$2" "$3" ;;
  *-getServiceState*) if test -e "$ROOT/active-${*: -1}"; then echo active; else echo standby; fi ;;
  *-transitionToActive*) ran "activate ${*: -1}" && touch "$ROOT/active-${*: -1}" ;;
  *'-report -dead') for dir in ${DEAD-}; do echo "Hostname: $dir"; done ;;
  *-report*) for dir in ${LIVE-}; do printf 'Hostname: %s\nLast Block Report: %s\n\n' "${dir%:*}" "${dir#*:}"; done ;;
  *-initializeSharedEdits*)
    ran initialize
    for dir in "$ROOT"/*/journal/ns1; do mkdir "$dir/current" && echo restored | tee "$dir/current/VERSION" >"$dir/gojn.vote" || return; done ;;
  *-bootstrapStandby*)
    ran bootstrap
    for dir in "${dirs[@]}"; do rm -rf "$dir/current" && mkdir -p "$dir/current" && echo restored >"$dir/current/VERSION"; done
    test -z "${BOOTSTRAP_FAILS-}" ;;
  fsck*-blocks) echo "0. BP-1:blk_5_${STAMP-$((generation_stamp + 1))} len=9" ;;
  *) ran "$*" ;;
  esac
}

# The responses are shaped like those of Hadoop 2.7.7 and 3.4.2.
curl() {
  local dir list=''
  runs namenode && test -z "${NO_JMX-}" || return 7
  for dir in "${dirs[@]}" ${ALSO_USES-}; do dir=${dir//\\/\\\\} && list+=",\"${dir//\"/\\\"}\":\"IMAGE_AND_EDITS\""; done
  case $* in
  *::NameDirStatuses*) list="{\"active\":{${list#,}},\"failed\":{}}" ;;
  *::JournalTransactionInfo*) list="{\"MostRecentCheckpointTxId\":\"7\",\"LastAppliedOrWrittenTxId\":\"${LOADED-$written_txid}\"}" ;;
  *::NumLiveDataNodes*) echo "    \"NumLiveDataNodes\" : $(wc -w <<<"${LIVE-}")" && return ;;
  esac
  list=${list//\\/\\\\}
  echo "    \"Attribute\" : \"${list//\"/\\\"}\""
}

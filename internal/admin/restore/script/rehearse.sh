# shellcheck shell=bash disable=SC2154,SC2016 # the beginning of the script sets $restored; inner shells expand variables
# These functions load the restored directory into a scratch NameNode. They may run beside the cluster's NameNode, and the directory contains
# the keys of delegation tokens. So the scratch NameNode shares no configuration, environment, directory or network with anybody.

rehearse() {
  local size heap needed free installation namespaces=(--net --uts --ipc --pid --fork --mount-proc)
  require_restored "$restored" || return
  size=$(du -sm --apparent-size "$restored/current" | cut -f 1)
  heap=${1:-$((512 + 6 * size))}
  needed=$((heap * 5 / 4 + 512))
  free=$(awk '/^MemAvailable:/ { print int($2 / 1024) }' /proc/meminfo)
  test "$free" -ge "$needed" || fail "the rehearsal needs $needed MiB of free memory, but this host has $free MiB" || return
  scratch=$(mktemp -d "${TMPDIR:-/var/tmp}/gojn-rehearsal.XXXXXX") || return
  trap 'rm -rf "$scratch"' EXIT
  needed=$((2 * size + 1024))
  free=$(df -Pm "$scratch" | awk 'NR == 2 { print $4 }')
  test "$free" -ge "$needed" || fail "the rehearsal needs $needed MiB in ${scratch%/*}, but $free MiB are free: set TMPDIR" || return

  echo "Loading a copy of $restored into a scratch NameNode with a heap of $heap MiB. The cluster is not touched."
  mkdir -m 700 "$scratch"/{name,conf,tmp} && cp -R "$restored/current" "$scratch/name" && write_scratch_conf "$scratch" "$heap" || return
  test ! -d "$restored/rehearsal" || cp "$restored"/rehearsal/* "$scratch/name/current" || return
  mapfile -t installation < <(find_installation)
  test "$(id -u)" = 0 || namespaces+=(--map-root-user)
  env -i "${installation[@]}" PATH="$PATH:/usr/sbin:/sbin" HOME="$scratch" TMPDIR="$scratch/tmp" unshare "${namespaces[@]}" \
    bash -c "$(declare -f fail as_comments scratch_metric load_scratch)"'; cd && load_scratch "$@"' bash \
    "$restored_txid" $((written_txid > restored_txid ? written_txid : restored_txid)) || fail 'The rehearsal has FAILED.'
}

# find_installation prints the variables that tell hdfs where Hadoop and Java are, as the environment and hadoop-env.sh set them. Without
# JAVA_HOME, Hadoop's scripts choose a JDK as they do for the real NameNode.
find_installation() {
  bash -c '. "$0/hadoop-env.sh" &>/dev/null; for name; do test -z "${!name}" || echo "$name=${!name}"; done' \
    "${HADOOP_CONF_DIR:-/etc/hadoop/conf}" JAVA_HOME BIGTOP_JAVA_MAJOR HADOOP_{HOME,PREFIX,LIBEXEC_DIR} HADOOP_{COMMON,HDFS,YARN,MAPRED}_HOME
}

# The limits are as high as Hadoop allows, because the cluster's own are not known.
write_scratch_conf() {
  {
    echo '<configuration>'
    printf '<property><name>%s</name><value>%s</value></property>\n' \
      fs.defaultFS hdfs://127.0.0.1:8020 dfs.namenode.http-address 127.0.0.1:9870 \
      hadoop.tmp.dir "$1/tmp" dfs.namenode.name.dir "file://$1/name" \
      dfs.namenode.acls.enabled true dfs.namenode.fs-limits.max-xattrs-per-inode 2147483647 \
      dfs.namenode.checkpoint.txns 1000000000000000 dfs.namenode.checkpoint.period 1000000000
    echo '</configuration>'
  } | tee "$1/conf/core-site.xml" >"$1/conf/hdfs-site.xml" &&
    printf 'log4j.%s\n' rootLogger=WARN,out appender.out=org.apache.log4j.ConsoleAppender \
      appender.out.layout=org.apache.log4j.SimpleLayout >"$1/conf/log4j.properties" &&
    printf 'export %s=%q\n' HADOOP_PID_DIR "$1/tmp" HADOOP_LOG_DIR "$1/tmp" HADOOP_HEAPSIZE "$2" HADOOP_HEAPSIZE_MAX "$2" HADOOP_OPTS \
      "-Djava.net.preferIPv4Stack=true -Djava.io.tmpdir=$1/tmp -XX:-UsePerfData -XX:+IgnoreUnrecognizedVMOptions -XX:+ExitOnOutOfMemoryError" \
      >"$1/conf/hadoop-env.sh"
}

scratch_metric() {
  (exec 3<>/dev/tcp/127.0.0.1/9870 && printf 'GET /jmx?qry=Hadoop:service=NameNode,name=FSNamesystemState HTTP/1.0\r\n\r\n' >&3 && cat <&3) \
    2>/dev/null | sed -n "s/.*\"$1\" *: *\([0-9][0-9]*\).*/\1/p" | grep .
}

# load_scratch RESTORED_TXID LAST_TXID is the first process in the namespaces, so the NameNode ends with it.
load_scratch() {
  local pid next files blocks
  trap 'exit 130' INT TERM HUP
  ip link set lo up && hostname localhost || return
  # If memory runs out, the kernel kills the scratch NameNode first. Without these capabilities root cannot change other users' files.
  echo 1000 >/proc/self/oom_score_adj
  nice setpriv --bounding-set -dac_override,-fowner,-chown,-setuid,-sys_admin hdfs --config "$PWD/conf" namenode >log 2>&1 </dev/null &
  pid=$!
  # The NameNode begins a segment when it has loaded everything.
  until next=$(compgen -G 'name/current/edits_inprogress_*') && files=$(scratch_metric FilesTotal) && blocks=$(scratch_metric BlocksTotal); do
    if ! kill -0 "$pid" 2>/dev/null; then
      grep -v $'^\tat ' log | as_comments 15
      ! grep -q OutOfMemoryError log || echo 'The heap is too small. Repeat the rehearsal with a size in MiB after the word "rehearse".' >&2
      fail 'the scratch NameNode has exited with the messages above' || return
    fi
    sleep 1
  done
  next=$((10#${next##*_}))
  test $((next - 1)) = "$2" || fail "the NameNode has loaded up to txid $((next - 1)), and not $2" || return
  echo "The NameNode has loaded the fsimage and the edits. Last txid: $1. Files and directories: $files. Blocks: $blocks."
}

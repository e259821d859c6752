# shellcheck shell=bash disable=SC2034 # Hadoop's scripts read the variables
# Makes the scripts of Hadoop 3 run gojn as the JournalNode. Link this file into $HADOOP_CONF_DIR/shellprofile.d.

# bin/hdfs calls this in place of its own case for the subcommand. The pid file, the logs and the options stay its work.
hdfs_subcommand_journalnode() {
  HADOOP_SUBCMD_SUPPORTDAEMONIZATION=true
  HADOOP_CLASSNAME=org.apache.hadoop.hdfs.qjournal.server.JournalNode
  if [[ $HADOOP_WORKER_MODE == true || $HADOOP_DAEMON_MODE == stop || $HADOOP_DAEMON_MODE == status ]]; then
    return 0
  fi

  JAVA=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/bin/java
  if [[ ! -x $JAVA ]]; then
    echo "ERROR: cannot run $JAVA: ${BASH_SOURCE[0]} must be a link into gojn's share/gojn/hadoop, not a copy" >&2
    exit 1
  fi

  # Hadoop calls renice after the start, which on Linux reaches only the node's first thread. It reports a failure then.
  if [[ $HADOOP_DAEMON_MODE == start ]]; then
    renice "$HADOOP_NICENESS" $$ >/dev/null 2>&1 || true
  fi
}

# shellcheck shell=bash disable=SC2034 # the scripts that source this file read its variables
# What each script of Hadoop 2 does first. The options grow with every script on the way, so the last of a name must count.
top=$(cd "$(dirname "$0")/.." && pwd)
level=INFO
[[ $1 == --config ]] && export HADOOP_CONF_DIR=$2 && shift 2
[[ $1 == --loglevel ]] && level=$2 && shift 2
# shellcheck source=/dev/null # the test writes that file
. "$HADOOP_CONF_DIR/hadoop-env.sh"
JAVA=$JAVA_HOME/bin/java
for property in log.dir="$HADOOP_LOG_DIR" log.file="${HADOOP_LOGFILE:-hadoop.log}" home.dir="$top" id.str="$HADOOP_IDENT_STRING" \
  root.logger="${HADOOP_ROOT_LOGGER:-$level,console}" policy.file=hadoop-policy.xml; do
  HADOOP_OPTS+=" -Dhadoop.$property"
done

# shellcheck shell=bash disable=SC2154 # the files of the script share their variables
# These functions deal with the DataNodes and their blocks, through the NameNodes.

fs=hdfs://$nameservice

report() { timeout 60 hdfs --config "$HADOOP_CONF_DIR" dfsadmin -D dfs.client.failover.max.attempts=4 -fs "$fs" -report "$@" </dev/null; }

host_names() { sed -n 's/^Hostname: //p'; }

reporting_datanodes() { report -live | awk -v RS= '!/Last Block Report: Never/' | host_names | sort -u; }

# The restored NameNodes will not know the DataNodes, so save their names if HDFS is still up.
note_datanodes() { report 2>/dev/null | host_names | as_owner "$restored" tee -a "$restored/datanodes" >/dev/null; }

# Wait until the known DataNodes have reported their blocks, and no other DataNode has appeared for 30 seconds.
await_datanodes() {
  local round live missing before='' quiet=0
  test -z "${WITHOUT_DATANODES-}" || return 0
  for round in {1..60}; do
    live=$(reporting_datanodes)
    missing=$({ cat "$restored/datanodes" 2>/dev/null; report -dead | host_names; } | sort -u | comm -23 - <(echo "$live") | xargs)
    if test -n "$live" && test "$live" = "$before"; then quiet=$((quiet + 1)); else quiet=0; fi
    if test -z "$missing" && test "$quiet" -ge 3; then return 0; fi
    echo "Waiting for the DataNodes ($round of 60). Reported: $(wc -w <<<"$live"). Missing: ${missing:-none that is known}." >&2
    before=$live
    sleep 10
  done
  echo "These DataNodes have not reported in time: ${missing:-all}. Start them, and repeat this step." >&2
  fail "If they are lost, first run: export WITHOUT_DATANODES=yes"
}

# A standby of Hadoop 3 adopts a raised generation stamp only when a block has it, and its checkpoints omit the stamp until then
# (HDFS-14941). So write one block, and check that it has that stamp.
write_one_block() {
  local stamp file=$fs/.gojn-restore-$timestamp
  if test -n "${WITHOUT_DATANODES-}" && test -z "$(reporting_datanodes)"; then
    echo "No DataNode has reported, so no block was written. Write a file before you restart a NameNode."
    return
  fi
  echo restored | hdfs_admin dfs -put -f - "$file" || fail "cannot write $file" || return
  stamp=$(hdfs_admin fsck "$file" -files -blocks 2>/dev/null | sed -n 's/.*:blk_-\{0,1\}[0-9]*_\([0-9][0-9]*\) .*/\1/p' | head -n 1)
  hdfs_admin dfs -rm -skipTrash "$file" >/dev/null || return
  test -n "$stamp" || { echo "hdfs fsck shows no block of $file, so its generation stamp was not checked." && return; }
  test "$stamp" -gt "$generation_stamp" || fail "A NameNode's restart has lost the raised generation stamp: a new block got $stamp." \
    "An append could take a dropped replica for its own. Keep the clients away, and run 'journalnode restore' again."
}

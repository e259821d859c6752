# shellcheck shell=bash
# Functions for scripts that give the NameNodes a new list of JournalNodes without 'journalnode change-nodes'. Source this file in bash.
# Set NS to the journal's name, and NODES to the hosts of the next list, separated by spaces.

# has_list ADDRESS waits until the NameNode at this HTTP address is using the JournalNodes in NODES. For HTTPS, pass a
# URL such as https://nn1:9871 and export CURL_CA_BUNDLE.
has_list() {
  local left=300 want list node
  want=$(wc -w <<<"$NODES")
  until curl -sf -m 10 --negotiate -u : "$1/jmx?qry=Hadoop:service=NameNode,name=NameNodeInfo" |
    sed -nE 's/.*QJM to \[([^]]*)\].*/\1/p' | awk -F, -v want="$want" 'NF == want { found = 1 } END { exit !found }'; do
    left=$((left - 1))
    [ "$left" -gt 0 ] || { echo "$1 does not run, or has another list"; return 1; }
    sleep 1
  done
  list=$(curl -sf -m 10 --negotiate -u : "$1/conf" | grep -o "qjournal://[^<]*/$NS")
  for node in $NODES; do
    [[ $list =~ [/\;]"$node"[.:\;/] ]] || { echo "$1 has another list: $list"; return 1; }
  done
}

# safe_mode_ends waits until the NameNodes have left safe mode. It rolls the edit log every minute, because a standby
# stays in safe mode until it has read the edits that deleted blocks.
safe_mode_ends() {
  local code=124
  while [ "$code" = 124 ]; do
    hdfs dfsadmin -rollEdits || return
    timeout 1m hdfs dfsadmin -safemode wait && code=0 || code=$?
  done
  return "$code"
}

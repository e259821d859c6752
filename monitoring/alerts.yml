# Alerts for gojn's JournalNodes. Targets must have the labels job="journalnode" and cluster, as in prometheus.yml. Each alert is
# described in docs/monitoring.md. Severity "critical" should page someone; "warning" can wait until the morning.
groups:
  - name: journalnodes
    rules:
      # The number of JournalNodes in each cluster. It comes from the nodes' configuration, because stopped pods and Java JournalNodes
      # are not scrape targets. The number of targets is used only if no node has reported its configuration for a day.
      - record: cluster:journalnode_targets:count
        expr: count by (cluster) (up{job="journalnode"})
      - record: cluster:journalnodes:count
        expr: |
          max by (cluster) (gojn_journal_configured_nodes)
          or (max by (cluster) (last_over_time(gojn_journal_configured_nodes[1d])) and cluster:journalnode_targets:count)
          or cluster:journalnode_targets:count
      # A journal is stray if, for a week, no node has reported it as needed and it has not existed on a majority of the nodes. An
      # example is a copy named ns1.bak. Stray journals need no quorum.
      - record: cluster_journal:needed:bool
        expr: |
          max by (cluster, journal) (gojn_journal_needed) == 1
          or count by (cluster, journal) (gojn_journal_needed) > bool on (cluster) group_left () floor(cluster:journalnodes:count / 2)
      # While at least half of the nodes are down, a needed journal may look stray. In that case no journal is treated as stray, unless
      # some journal of the cluster is known to be needed.
      - record: cluster_journal:stray:bool
        expr: |
          max_over_time(cluster_journal:needed:bool[7d]) == bool 0
          unless on (cluster) (2 * sum by (cluster) (1 - up{job="journalnode"}) >= cluster:journalnodes:count
            unless on (cluster) max_over_time(cluster_journal:needed:bool[7d]) == 1)
      # 1 if a target accepts a journal's edits: it is in the quorum, and no call has been running for 20 seconds.
      - record: instance_journal:receiving:bool
        expr: |
          gojn_journal_in_quorum * (gojn_journal_running_call_seconds < bool 20)
          unless on (cluster, journal) cluster_journal:stray:bool == 1
      - record: cluster_journal:receiving_journalnodes:sum
        expr: sum by (cluster, journal) (instance_journal:receiving:bool)
      # The number of nodes known not to accept edits. The first rule counts targets that are down or report this themselves. If the
      # nodes cannot query each other about a journal, it also counts targets that lack the journal. The label "by" only keeps these two
      # counts apart, so that max can take the greater. The second rule uses a node's view of its peers if that gives a higher number.
      - record: cluster_journal:out_targets:sum
        expr: |
          max by (cluster, journal) (
            label_replace(sum by (cluster, journal) (1 - instance_journal:receiving:bool)
              + on (cluster) group_left () sum by (cluster) (1 - up{job="journalnode"}), "by", "answers", "", "")
            or label_replace((cluster:journalnodes:count < cluster:journalnode_targets:count or cluster:journalnode_targets:count)
              - on (cluster) group_right () cluster_journal:receiving_journalnodes:sum
              unless on (cluster, journal) gojn_journal_configured_nodes, "by", "absence", "", ""))
      - record: cluster_journal:out_journalnodes:max
        expr: |
          max by (cluster, journal) (gojn_journal_other_nodes_out + 1 - instance_journal:receiving:bool) > cluster_journal:out_targets:sum
          or cluster_journal:out_targets:sum
      # The number of nodes that may be accepting edits: all that are not known to be out, and at least those that report accepting them.
      - record: cluster_journal:usable_journalnodes:sum
        expr: |
          (cluster:journalnodes:count - on (cluster) group_right () cluster_journal:out_journalnodes:max) > cluster_journal:receiving_journalnodes:sum
          or cluster_journal:receiving_journalnodes:sum
      # The size of a majority for each journal that is not stray. It is undefined if only one or two nodes are known and they do not
      # report the configured number of nodes, because they may be part of a larger cluster.
      - record: cluster_journal:majority:count
        expr: |
          floor((
            max by (cluster, journal) (gojn_journal_configured_nodes)
            or group by (cluster, journal) (gojn_journal_writing) * on (cluster) group_left () (cluster:journalnodes:count > 2)
          ) / 2) + 1
          unless cluster_journal:stray:bool == 1

      - alert: JournalQuorumLost
        expr: |
          cluster_journal:usable_journalnodes:sum < on (cluster) group_left () (floor(cluster:journalnodes:count / 2) + 1)
          or (sum by (cluster) (up{job="journalnode"}) == 0 and 2 * max_over_time(cluster:journalnode_targets:count[1d]) >= cluster:journalnodes:count)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: too few JournalNodes accept the edits of {{ or $labels.journal "any journal" }}'
          description: 'Only {{ $value }} JournalNodes accept edits, which is less than a majority: the active NameNode will abort at its next edit, or has already aborted.'
          runbook: docs/monitoring.md#journalquorumlost
      - alert: JournalNodesGone
        # For a cluster that is removed on purpose, silence this for a week, or add {cluster!="NAME"} before [7d].
        expr: max_over_time(cluster:journalnodes:count[7d]) unless on (cluster) cluster:journalnodes:count
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: all JournalNodes are gone'
          description: 'The cluster had {{ $value }} JournalNodes, but none is a Prometheus target any more: no NameNode can write.'
          runbook: docs/monitoring.md#journalnodesgone
      - alert: JournalWithoutSpareNode
        expr: |
          cluster_journal:usable_journalnodes:sum == on (cluster) group_left () (floor(cluster:journalnodes:count / 2) + 1)
          and on (cluster) cluster:journalnodes:count > 2
        for: 15m # time for a rolling restart, which ends with a roll of the edits
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: one more failure will abort the NameNode of {{ $labels.journal }}'
          description: 'Only {{ $value }} JournalNodes accept edits, which is a bare majority.'
          runbook: docs/monitoring.md#journalwithoutsparenode
      - alert: JournalHasNoWriter
        # Only a journal that was written within the last day counts, so that a copy such as ns1.bak pages nobody.
        expr: |
          count by (cluster, journal) (gojn_journal_writing == 0) >= cluster_journal:majority:count
          and max by (cluster, journal) (max_over_time(gojn_journal_writing[1d])) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: no NameNode is writing to {{ $labels.journal }}'
          description: '{{ $value }} JournalNodes have had no log segment open for ten minutes. Run "journalnode status" before you start a NameNode.'
          runbook: docs/monitoring.md#journalhasnowriter

      - alert: JournalHasGap
        # A rolling restart may leave a gap on every node, but never the same gap on a majority.
        expr: max by (cluster, journal) (count by (cluster, journal, first) (gojn_journal_gap_transactions)) >= cluster_journal:majority:count
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: the edit log of {{ $labels.journal }} has a gap'
          description: '{{ $value }} JournalNodes lack the same edits. Run "journalnode status" before you restart a NameNode.'
          runbook: docs/monitoring.md#journalhasgap
      - alert: JournalPurgedEditsNeeded
        expr: count by (cluster, journal) (gojn_journal_asked_for_purged > 0) >= cluster_journal:majority:count
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: a NameNode needs purged edits of {{ $labels.journal }}'
          description: 'The NameNode has requested the edits from {{ $value }} JournalNodes, and cannot become active without them. Run "journalnode status".'
          runbook: docs/monitoring.md#journalpurgededitsneeded
      - alert: JournalNodesUnknown
        expr: cluster_journal:usable_journalnodes:sum - cluster_journal:receiving_journalnodes:sum > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: the state of some JournalNodes of {{ $labels.journal }} is not known'
          description: '{{ $value }} JournalNodes are not scraped by Prometheus. If the NameNode stops writing to them, no alert may fire.'
          runbook: docs/monitoring.md#journalnodesunknown
      - alert: JournalNodeDown
        expr: up{job="journalnode"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} is not responding'
          description: 'Prometheus cannot scrape the HTTP port of the node.'
          runbook: docs/monitoring.md#journalnodedown
      - alert: JournalDegraded
        expr: gojn_journal_healthy == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Journal {{ $labels.journal }} is degraded on {{ $labels.instance }}'
          description: 'For the reason, see /health on the node or run "journalnode health".'
          runbook: docs/monitoring.md#journaldegraded
      - alert: JournalReceivesNoEdits
        expr: |
          changes(gojn_journal_last_written_txid[10m]) == 0
          and on (cluster, journal) max by (cluster, journal) (changes(gojn_journal_last_written_txid[10m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} receives no edits of {{ $labels.journal }}'
          description: 'Other nodes have received edits in the last ten minutes, but this node has not.'
          runbook: docs/monitoring.md#journalreceivesnoedits
      - alert: JournalDiskHangs
        expr: gojn_journal_running_call_seconds > 10 or gojn_disk_silent_seconds > 10 or gojn_journal_disk_failing == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of JournalNode {{ $labels.instance }} is not responding'
          description: '{{ if gt $value 1.0 }}An operation has been running for {{ $value | humanizeDuration }}.{{ else }}The disk is hung, frozen or read-only. See /health for the reason.{{ end }}'
          runbook: docs/monitoring.md#journaldiskhangs
      - alert: JournalDiskSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, journal, le) (rate(gojn_journal_call_seconds_bucket{stage="synced"}[5m]))) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of JournalNode {{ $labels.instance }} is slow'
          description: 'The slowest 1% of syncs take {{ $value | humanizeDuration }} or longer.'
          runbook: docs/monitoring.md#journaldiskslow
      - alert: JournalDiskFullSoon
        expr: gojn_disk_full_soon == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of JournalNode {{ $labels.instance }} will be full soon'
          description: '{{ $labels.directory }} has less than 5 GiB or 1,000 inodes left, or will be full within a day at the rate of the last few hours.'
          runbook: docs/monitoring.md#journaldiskfullsoon
      - alert: JournalNotPurged
        # A node that has just started does not know of earlier purges (hence min), and a restart must not resolve the alert.
        expr: min by (cluster, journal) (last_over_time(gojn_journal_purge_overdue[15m])) == 1
        for: 7h # longer than dfs.namenode.checkpoint.period
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: no checkpoint has purged {{ $labels.journal }} for days'
          description: 'Edits are filling the disks, and NameNodes will take longer and longer to start. Check the standby NameNode.'
          runbook: docs/monitoring.md#journalnotpurged
      - alert: JournalNotRolled
        expr: |
          max by (cluster, journal) (changes(gojn_journal_segments{state="finalized"}[15m])) == 0
          and max by (cluster, journal) (changes(gojn_journal_last_written_txid[1h])) > 0
        for: 90m # a SecondaryNameNode rolls once an hour
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: {{ $labels.journal }} is receiving edits, but its log is not being rolled'
          description: 'A JournalNode that restarts receives no edits until the next roll. Check the standby NameNode.'
          runbook: docs/monitoring.md#journalnotrolled
      - alert: JournalSegmentsMissing
        expr: sum by (cluster, instance, journal) (gojn_journal_segments{state=~"missing|disputed"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} lacks log segments of {{ $labels.journal }}'
          description: '{{ $value }} segments are only on other nodes, and have not been fetched for an hour.'
          runbook: docs/monitoring.md#journalsegmentsmissing
      - alert: JournalNodeCredentialsEnd
        expr: |
          gojn_certificate_end_timestamp_seconds - time() < 14 * 86400
          or gojn_ticket_end_timestamp_seconds - time() < 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The certificate or the Kerberos ticket of JournalNode {{ $labels.instance }} is expiring'
          description: '{{ if $labels.use }}Its {{ $labels.use }} certificate expires in {{ $value | humanizeDuration }}.{{ else }}The node has not obtained a new ticket from the KDC.{{ end }}'
          runbook: docs/monitoring.md#journalnodecredentialsend
      - alert: JournalNodeLoginFails
        expr: gojn_login_failing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} cannot log in to Kerberos'
          description: 'The node still serves the NameNodes, but cannot call other nodes, which a failover may need. See /health for the reason.'
          runbook: docs/monitoring.md#journalnodeloginfails
      - alert: JournalNodeHTTPKeyStale
        expr: gojn_http_key_stale == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} has an outdated HTTP keytab'
          description: 'The KDC has replaced its key, so the node sends edits to known hosts without a ticket. Install the current keytab.'
          runbook: docs/monitoring.md#journalnodehttpkeystale
      - alert: JournalDownloadsFail
        expr: gojn_downloads_failing > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} cannot download segments'
          description: '{{ $value }} other nodes are up, but downloads from them fail. A failover may depend on such a download. See /health for the reason.'
          runbook: docs/monitoring.md#journaldownloadsfail
      # The metric comes from the file of journalnode backup --metrics-file, which outlives the process. The second part of the
      # expression applies when the metric itself disappears, as when the machine is down.
      - alert: JournalBackupOld
        expr: |
          time() - gojn_backup_complete_timestamp_seconds > 900
          or (time() - max by (cluster, journal) (max_over_time(gojn_backup_complete_timestamp_seconds[1d])) > 900
            unless on (cluster, journal) gojn_backup_complete_timestamp_seconds)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The backup of {{ $labels.journal }} is old'
          description: 'The backup is corrupt, unsafe or more than 15 minutes behind. Check the "journalnode backup" process and its machine.'
          runbook: docs/monitoring.md#journalbackupold

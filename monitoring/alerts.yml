# Alerts for gojn's JournalNodes. They want the targets' labels job="journalnode" and cluster, as prometheus.yml sets them. Each alert
# has its paragraph in docs/monitoring.md. severity "critical" is for what wakes somebody; "warning" can wait until the morning.
groups:
  - name: journalnodes
    rules:
      # How many JournalNodes each cluster has, and how many of them take the edits of each journal: those that the writer has
      # not left out, or all if it has no writer, and whose disk does not hang.
      - record: cluster:journalnodes:count
        expr: count by (cluster) (up{job="journalnode"})
      - record: cluster_journal:receiving_journalnodes:sum
        expr: sum by (cluster, journal) (gojn_journal_in_quorum * (gojn_journal_running_call_seconds < bool 20))

      - alert: JournalQuorumLost
        expr: |
          cluster_journal:receiving_journalnodes:sum < on (cluster) group_left () (floor(cluster:journalnodes:count / 2) + 1)
          or sum by (cluster) (up{job="journalnode"}) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: too few JournalNodes take the edits of {{ or $labels.journal "any journal" }}'
          description: 'Only {{ $value }} JournalNodes take edits, which is no majority: the next edit stops the active NameNode, or has.'
          runbook: docs/monitoring.md#journalquorumlost
      - alert: JournalWithoutSpareNode
        expr: |
          cluster_journal:receiving_journalnodes:sum == on (cluster) group_left () (floor(cluster:journalnodes:count / 2) + 1)
          and on (cluster) cluster:journalnodes:count > 2
        for: 15m # each node of a rolling restart is without edits until the next roll, which comes every two minutes
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }}: one more fault stops the NameNode of {{ $labels.journal }}'
          description: 'Only {{ $value }} JournalNodes take edits, the smallest majority.'
          runbook: docs/monitoring.md#journalwithoutsparenode

      - alert: JournalNodeDown
        expr: up{job="journalnode"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} does not answer'
          description: 'Prometheus gets no answer from its HTTP port.'
          runbook: docs/monitoring.md#journalnodedown
      - alert: JournalDegraded
        expr: gojn_journal_healthy == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Journal {{ $labels.journal }} is degraded on {{ $labels.instance }}'
          description: '/health of the node, or "journalnode health", has the reason.'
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
          description: 'Other nodes have received edits for ten minutes, and this one none.'
          runbook: docs/monitoring.md#journalreceivesnoedits
      - alert: JournalDiskHangs
        expr: gojn_journal_running_call_seconds > 10 or gojn_disk_silent_seconds > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of JournalNode {{ $labels.instance }} does not answer'
          description: 'An operation has lasted for {{ $value | humanizeDuration }}.'
          runbook: docs/monitoring.md#journaldiskhangs
      - alert: JournalDiskSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, journal, le) (rate(gojn_journal_call_seconds_bucket{stage="synced"}[5m]))) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of JournalNode {{ $labels.instance }} is slow'
          description: 'One of a hundred syncs takes {{ $value | humanizeDuration }} or longer.'
          runbook: docs/monitoring.md#journaldiskslow
      - alert: JournalDiskFullSoon
        expr: gojn_disk_full_soon == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of JournalNode {{ $labels.instance }} will be full soon'
          description: '{{ $labels.directory }} has less than 5 GiB or 1,000 inodes left, or is full within a day at the rate of the last hours.'
          runbook: docs/monitoring.md#journaldiskfullsoon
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
          summary: 'The certificate or the Kerberos ticket of JournalNode {{ $labels.instance }} ends'
          description: '{{ if $labels.use }}Its {{ $labels.use }} certificate ends in {{ $value | humanizeDuration }}.{{ else }}It has not got a new ticket from the KDC.{{ end }}'
          runbook: docs/monitoring.md#journalnodecredentialsend
      - alert: JournalNodeLoginFails
        expr: gojn_login_failing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} cannot log in to Kerberos'
          description: 'It serves the NameNodes, but cannot ask other nodes, as a failover may need. /health has the reason.'
          runbook: docs/monitoring.md#journalnodeloginfails
      - alert: JournalDownloadsFail
        expr: gojn_downloads_failing > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'JournalNode {{ $labels.instance }} cannot download segments'
          description: '{{ $value }} other nodes are up and send it no segments, as a failover may need. /health has the reason.'
          runbook: docs/monitoring.md#journaldownloadsfail

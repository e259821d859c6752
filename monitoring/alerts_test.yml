# Unit tests of alerts.yml, for "promtool test rules". Each has a cluster c of the nodes a, b and c, one sample a minute.
rule_files:
  - alerts.yml
evaluation_interval: 1m

tests:
  - name: a rolling restart pages nobody
    interval: 1m
    input_series:
      - series: 'up{job="journalnode", cluster="c", instance="a"}'
        values: '1x5 0 1x40'
      - series: 'up{job="journalnode", cluster="c", instance="b"}'
        values: '1x8 0 1x40'
      - series: 'up{job="journalnode", cluster="c", instance="c"}'
        values: '1x11 0 1x40'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '1x5 stale 0x2 1x40'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '1x8 stale 0x2 1x40'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="c", journal="ns1"}'
        values: '1x11 stale 0x2 1x40'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '0x50'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '0x50'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="c", journal="ns1"}'
        values: '0x50'
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing"}[45m])'
        eval_time: 45m

  - name: one of three nodes is down, then another one hangs, then all are down
    interval: 1m
    input_series:
      - series: 'up{job="journalnode", cluster="c", instance="a"}'
        values: '1x60 0x20'
      - series: 'up{job="journalnode", cluster="c", instance="b"}'
        values: '1x60 0x20'
      - series: 'up{job="journalnode", cluster="c", instance="c"}'
        values: '0x80'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '1x60 stale'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '1x60 stale'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '0x60 stale'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '0x30 30+60x29 stale'
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 14m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalNodeDown", alertstate="firing", severity="warning", job="journalnode", cluster="c", instance="c"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing", severity="critical"}'
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalWithoutSpareNode", alertstate="firing", severity="critical", cluster="c", journal="ns1"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing", severity="critical"}'
        eval_time: 40m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalQuorumLost", alertstate="firing", severity="critical", cluster="c", journal="ns1"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing", alertname="JournalDiskHangs"}'
        eval_time: 40m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalDiskHangs", alertstate="firing", severity="warning", job="journalnode", cluster="c", instance="b", journal="ns1"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing", severity="critical"}'
        eval_time: 70m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalQuorumLost", alertstate="firing", severity="critical", cluster="c"}'
            value: 1

  - name: the smallest majority of five nodes is three, and a single node is not expected to have a spare
    interval: 1m
    input_series:
      - series: 'cluster:journalnodes:count{cluster="five"}'
        values: '5x40'
      - series: 'up{job="journalnode", cluster="one", instance="a"}'
        values: '1x40'
      - series: 'gojn_journal_in_quorum{cluster="one", instance="a", journal="ns1"}'
        values: '1x40'
      - series: 'gojn_journal_running_call_seconds{cluster="one", instance="a", journal="ns1"}'
        values: '0x40'
      - series: 'cluster_journal:usable_journalnodes:sum{cluster="five", journal="four"}'
        values: '4x40'
      - series: 'cluster_journal:usable_journalnodes:sum{cluster="five", journal="three"}'
        values: '3x40'
      - series: 'cluster_journal:usable_journalnodes:sum{cluster="five", journal="two"}'
        values: '2x40'
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalWithoutSpareNode", alertstate="firing", severity="critical", cluster="five", journal="three"}'
            value: 1
          - labels: 'ALERTS{alertname="JournalQuorumLost", alertstate="firing", severity="critical", cluster="five", journal="two"}'
            value: 1

  - name: problems that only raise warnings
    interval: 1m
    input_series:
      - series: 'gojn_journal_healthy{instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'gojn_journal_last_written_txid{instance="a", journal="ns1"}'
        values: '100x100'
      - series: 'gojn_journal_last_written_txid{instance="b", journal="ns1"}'
        values: '100+10x100'
      - series: 'gojn_journal_last_written_txid{instance="a", journal="idle"}'
        values: '100x100'
      - series: 'gojn_disk_silent_seconds{instance="a", directory="/edits"}'
        values: '0x50 30+60x50'
      - series: 'gojn_disk_full_soon{instance="a", directory="/edits"}'
        values: '1x100'
      - series: 'gojn_journal_segments{instance="a", journal="ns1", state="missing"}'
        values: '2x100'
      - series: 'gojn_journal_segments{instance="a", journal="ns1", state="finalized"}'
        values: '9x100'
      - series: 'gojn_certificate_end_timestamp_seconds{instance="a", use="server"}'
        values: '864000x100'
      - series: 'gojn_certificate_end_timestamp_seconds{instance="b", use="server"}'
        values: '8640000x100'
      - series: 'gojn_ticket_end_timestamp_seconds{instance="c"}'
        values: '600x100'
      - series: 'gojn_journal_call_seconds_bucket{instance="a", journal="ns1", stage="synced", le="0.5"}'
        values: '0+97x100'
      - series: 'gojn_journal_call_seconds_bucket{instance="a", journal="ns1", stage="synced", le="1"}'
        values: '0+100x100'
      - series: 'gojn_journal_call_seconds_bucket{instance="a", journal="ns1", stage="synced", le="+Inf"}'
        values: '0+100x100'
      - series: 'gojn_journal_call_seconds_bucket{instance="b", journal="ns1", stage="synced", le="0.5"}'
        values: '0+100x100'
      - series: 'gojn_journal_call_seconds_bucket{instance="b", journal="ns1", stage="synced", le="+Inf"}'
        values: '0+100x100'
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 90m
        exp_samples:
          - labels: '{alertname="JournalDegraded", instance="a"}'
            value: 1
          - labels: '{alertname="JournalReceivesNoEdits", instance="a"}'
            value: 1
          - labels: '{alertname="JournalDiskHangs", instance="a"}'
            value: 1
          - labels: '{alertname="JournalDiskSlow", instance="a"}'
            value: 1
          - labels: '{alertname="JournalDiskFullSoon", instance="a"}'
            value: 1
          - labels: '{alertname="JournalSegmentsMissing", instance="a"}'
            value: 1
          - labels: '{alertname="JournalNodeCredentialsEnd", instance="a"}'
            value: 1
          - labels: '{alertname="JournalNodeCredentialsEnd", instance="c"}'
            value: 1

  - name: a login and downloads that fail for more than a moment
    interval: 1m
    input_series:
      - series: 'gojn_login_failing{instance="a"}'
        values: '1x20'
      - series: 'gojn_http_key_stale{instance="a"}'
        values: '1x20'
      - series: 'gojn_downloads_failing{instance="b"}'
        values: '2x20'
      - series: 'gojn_login_failing{instance="c"}'
        values: '0x8 1x2'
      - series: 'gojn_downloads_failing{instance="c"}'
        values: '0x8 1x2'
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="JournalNodeLoginFails", instance="a"}'
            value: 1
          - labels: '{alertname="JournalNodeHTTPKeyStale", instance="a"}'
            value: 1
          - labels: '{alertname="JournalDownloadsFail", instance="b"}'
            value: 1

  - name: one pod after the other is Pending, so that its target vanishes, and then one is back
    interval: 1m
    input_series:
      - series: 'up{job="journalnode", cluster="c", instance="a"}'
        values: '1x5 stale'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '3x5 stale'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '1x5 stale'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '0x5 stale'
      - series: 'up{job="journalnode", cluster="c", instance="b"}'
        values: '1x30 stale'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '3x30 stale'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '1x30 stale'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '0x30 stale'
      - series: 'up{job="journalnode", cluster="c", instance="c"}'
        values: '1x40 stale _x58 1x10'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="c", instance="c", journal="ns1"}'
        values: '3x40 stale _x58 3x10'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="c", instance="c", journal="ns1"}'
        values: '1x40 stale _x58 1x10'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="c", instance="c", journal="ns1"}'
        values: '0x40 stale _x58 0x10'
      - series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="c", instance="c", journal="ns1"}'
        values: '0x5 1x24 2x9 stale _x58 2x10'
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 25m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalWithoutSpareNode", alertstate="firing", severity="critical", cluster="c", journal="ns1"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 35m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalQuorumLost", alertstate="firing", severity="critical", cluster="c", journal="ns1"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 45m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalNodesGone", alertstate="firing", severity="critical", cluster="c"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 95m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalNodesGone", alertstate="firing", severity="critical", cluster="c"}'
            value: 1
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 105m
        exp_samples:
          - labels: 'ALERTS{alertname="JournalQuorumLost", alertstate="firing", severity="critical", cluster="c", journal="ns1"}'
            value: 1

  - name: two of five nodes are removed on purpose
    interval: 1m
    input_series:
      - series: 'gojn_journal_configured_nodes{cluster="c", instance="a", journal="ns1"}'
        values: '5x10 3x50'
      - series: 'cluster_journal:usable_journalnodes:sum{cluster="c", journal="ns1"}'
        values: '5x8 3x52'
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])'
        eval_time: 60m

  - name: no checkpoint, through restarts; a node that has missed the last purge; a disk that is frozen while no call comes
    interval: 5m
    input_series:
      - series: 'gojn_journal_purge_overdue{cluster="c", instance="a", journal="ns1"}'
        values: '1x50 stale 1x50'
      - series: 'gojn_journal_purge_overdue{cluster="c", instance="b", journal="ns1"}'
        values: '1x50 stale 1x50'
      - series: 'gojn_journal_purge_overdue{cluster="c", instance="a", journal="ns2"}'
        values: '1x100'
      - series: 'gojn_journal_purge_overdue{cluster="c", instance="b", journal="ns2"}'
        values: '0x100'
      - series: 'gojn_journal_disk_failing{instance="a"}'
        values: '0x80 1x20'
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 8h
        exp_samples:
          - labels: 'ALERTS{alertname="JournalNotPurged", alertstate="firing", severity="warning", cluster="c", journal="ns1"}'
            value: 1
          - labels: 'ALERTS{alertname="JournalDiskHangs", alertstate="firing", severity="warning", instance="a"}'
            value: 1

  - name: a backup that works, one that has moved, one whose process is gone, one whose machine is gone, one that never worked
    interval: 1m
    input_series:
      - series: 'gojn_backup_complete_timestamp_seconds{cluster="c", journal="works", target="/a"}'
        values: '0+60x60'
      - series: 'gojn_backup_complete_timestamp_seconds{cluster="c", journal="moved", target="/a"}'
        values: '0+60x10 stale'
      - series: 'gojn_backup_complete_timestamp_seconds{cluster="c", journal="moved", target="/b"}'
        values: '_x11 660+60x49'
      - series: 'gojn_backup_complete_timestamp_seconds{cluster="c", journal="process", target="/a"}'
        values: '0+60x10 600x50'
      - series: 'gojn_backup_complete_timestamp_seconds{cluster="c", journal="machine", target="/a"}'
        values: '0+60x10 stale'
      - series: 'gojn_backup_complete_timestamp_seconds{cluster="c", journal="never", target="/a"}'
        values: '0x60'
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 20m
      - expr: 'count by (alertname, journal) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="JournalBackupOld", journal="process"}', value: 1}
          - {labels: '{alertname="JournalBackupOld", journal="machine"}', value: 1}
          - {labels: '{alertname="JournalBackupOld", journal="never"}', value: 1}

  - name: nodes that are not scraped page someone only if they are known to be out
    interval: 1m
    input_series:
      - series: 'up{job="journalnode", cluster="one", instance="a"}'
        values: '1x100'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="one", instance="a", journal="ns1"}'
        values: '1x100'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="one", instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="one", instance="a", journal="ns1"}'
        values: '3x100'
      - series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="one", instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'up{job="journalnode", cluster="two", instance="a"}'
        values: '1x100'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="two", instance="a", journal="ns1"}'
        values: '1x100'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="two", instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="two", instance="a", journal="ns1"}'
        values: '3x100'
      - series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="two", instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'up{job="journalnode", cluster="two", instance="b"}'
        values: '1x100'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="two", instance="b", journal="ns1"}'
        values: '1x100'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="two", instance="b", journal="ns1"}'
        values: '0x100'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="two", instance="b", journal="ns1"}'
        values: '3x100'
      - series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="two", instance="b", journal="ns1"}'
        values: '0x100'
      - series: 'up{job="journalnode", cluster="one-sees-one-out", instance="a"}'
        values: '1x100'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="one-sees-one-out", instance="a", journal="ns1"}'
        values: '1x100'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="one-sees-one-out", instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="one-sees-one-out", instance="a", journal="ns1"}'
        values: '3x100'
      - series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="one-sees-one-out", instance="a", journal="ns1"}'
        values: '1x100'
      - series: 'up{job="journalnode", cluster="full-and-one-out", instance="a"}'
        values: '1x100'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="full-and-one-out", instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="full-and-one-out", instance="a", journal="ns1"}'
        values: '0x100'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="full-and-one-out", instance="a", journal="ns1"}'
        values: '3x100'
      - series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="full-and-one-out", instance="a", journal="ns1"}'
        values: '1x100'
      - series: 'up{job="journalnode", cluster="only-target-down", instance="a"}'
        values: '1x10 0x90'
      - series: 'gojn_journal_in_quorum{job="journalnode", cluster="only-target-down", instance="a", journal="ns1"}'
        values: '1x10 stale'
      - series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="only-target-down", instance="a", journal="ns1"}'
        values: '0x10 stale'
      - series: 'gojn_journal_configured_nodes{job="journalnode", cluster="only-target-down", instance="a", journal="ns1"}'
        values: '3x10 stale'
      - series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="only-target-down", instance="a", journal="ns1"}'
        values: '0x10 stale'
    promql_expr_test:
      - expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing", severity="critical"})'
        eval_time: 90m
        exp_samples:
          - labels: '{alertname="JournalWithoutSpareNode", cluster="one-sees-one-out"}'
            value: 1
          - labels: '{alertname="JournalQuorumLost", cluster="full-and-one-out"}'
            value: 1
      - expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing", severity="warning", cluster=~"one|two|only.*"})'
        eval_time: 90m
        exp_samples:
          - labels: '{alertname="JournalNodesUnknown", cluster="one"}'
            value: 1
          - labels: '{alertname="JournalNodesUnknown", cluster="two"}'
            value: 1
          - labels: '{alertname="JournalNodeDown", cluster="only-target-down"}'
            value: 1

  - name: a log that gets edits and is not rolled, compared with one that is idle and one that is rolled each hour
    interval: 1m
    input_series:
      - series: 'gojn_journal_last_written_txid{cluster="stuck"}'
        values: '1+5x180'
      - series: 'gojn_journal_segments{cluster="stuck", state="finalized"}'
        values: '7x180'
      - series: 'gojn_journal_last_written_txid{cluster="idle"}'
        values: '9x180'
      - series: 'gojn_journal_segments{cluster="idle", state="finalized"}'
        values: '7x180'
      - series: 'gojn_journal_last_written_txid{cluster="hourly"}'
        values: '1+5x180'
      - series: 'gojn_journal_segments{cluster="hourly", state="finalized"}'
        values: '7x59 8x59 9x60'
    promql_expr_test:
      - expr: 'count by (alertname, cluster) (count_over_time(ALERTS{alertstate="firing"}[3h]))'
        eval_time: 3h
        exp_samples:
          - labels: '{alertname="JournalNotRolled", cluster="stuck"}'
            value: 1

  - name: a copy on one node raises no alert, whether or not the node can ask the others, and also while another node restarts
    interval: 1m
    input_series:
      - {series: 'up{job="journalnode", cluster="asks", instance="a"}', values: '1x60'}
      - {series: 'up{job="journalnode", cluster="asks", instance="b"}', values: '1x20 0x5 1x40'}
      - {series: 'up{job="journalnode", cluster="asks", instance="c"}', values: '1x60'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="asks", instance="a", journal="ns1.bak"}', values: '1x60'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="asks", instance="a", journal="ns1.bak"}', values: '0x60'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="asks", instance="a", journal="ns1.bak"}', values: '0x60'}
      - {series: 'gojn_journal_configured_nodes{job="journalnode", cluster="asks", instance="a", journal="ns1.bak"}', values: '3x60'}
      - {series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="asks", instance="a", journal="ns1.bak"}', values: '2x60'}
      - {series: 'up{job="journalnode", cluster="alone", instance="a"}', values: '1x60'}
      - {series: 'up{job="journalnode", cluster="alone", instance="b"}', values: '1x60'}
      - {series: 'up{job="journalnode", cluster="alone", instance="c"}', values: '1x60'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="alone", instance="a", journal="ns1.bak"}', values: '0x60'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="alone", instance="a", journal="ns1.bak"}', values: '0x60'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="alone", instance="a", journal="ns1.bak"}', values: '0x60'}
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])'
        eval_time: 1h

  - name: a journal that the configuration does not name, after most nodes go down, lose it, or were never seen
    interval: 1m
    input_series:
      - {series: 'up{job="journalnode", cluster="down", instance="a"}', values: '1x60'}
      - {series: 'up{job="journalnode", cluster="down", instance="b"}', values: '1x10 0x50'}
      - {series: 'up{job="journalnode", cluster="down", instance="c"}', values: '1x10 0x50'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="down", instance="a", journal="ns2"}', values: '1x60'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="down", instance="a", journal="ns2"}', values: '0x60'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="down", instance="a", journal="ns2"}', values: '0x60'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="down", instance="b", journal="ns2"}', values: '1x10 stale'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="down", instance="b", journal="ns2"}', values: '0x10 stale'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="down", instance="b", journal="ns2"}', values: '0x10 stale'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="down", instance="c", journal="ns2"}', values: '1x10 stale'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="down", instance="c", journal="ns2"}', values: '0x10 stale'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="down", instance="c", journal="ns2"}', values: '0x10 stale'}
      - {series: 'up{job="journalnode", cluster="lost", instance="a"}', values: '1x60'}
      - {series: 'up{job="journalnode", cluster="lost", instance="b"}', values: '1x60'}
      - {series: 'up{job="journalnode", cluster="lost", instance="c"}', values: '1x60'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="lost", instance="a", journal="ns2"}', values: '1x60'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="lost", instance="a", journal="ns2"}', values: '0x60'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="lost", instance="a", journal="ns2"}', values: '0x60'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="lost", instance="b", journal="ns2"}', values: '1x10 stale'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="lost", instance="b", journal="ns2"}', values: '0x10 stale'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="lost", instance="b", journal="ns2"}', values: '0x10 stale'}
      - {series: 'up{job="journalnode", cluster="java", instance="a"}', values: '1x60'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="java", instance="a", journal="ns2"}', values: '1x60'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="java", instance="a", journal="ns2"}', values: '0x60'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="java", instance="a", journal="ns2"}', values: '1x10 0x50'}
      - {series: 'gojn_journal_configured_nodes{job="journalnode", cluster="java", instance="a", journal="ns2"}', values: '3x60'}
      - {series: 'gojn_journal_other_nodes_out{job="journalnode", cluster="java", instance="a", journal="ns2"}', values: '0x10 2x50'}
      - {series: 'up{job="journalnode", cluster="unseen", instance="a"}', values: '1x60'}
      - {series: 'up{job="journalnode", cluster="unseen", instance="b"}', values: '0x60'}
      - {series: 'up{job="journalnode", cluster="unseen", instance="c"}', values: '0x60'}
      - {series: 'gojn_journal_in_quorum{job="journalnode", cluster="unseen", instance="a", journal="ns2"}', values: '1x60'}
      - {series: 'gojn_journal_running_call_seconds{job="journalnode", cluster="unseen", instance="a", journal="ns2"}', values: '0x60'}
      - {series: 'gojn_journal_needed{job="journalnode", cluster="unseen", instance="a", journal="ns2"}', values: '0x60'}
    promql_expr_test:
      - expr: 'count by (alertname, cluster, journal) (ALERTS{alertstate="firing", severity="critical"})'
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="JournalQuorumLost", cluster="down", journal="ns2"}', value: 1}
          - {labels: '{alertname="JournalQuorumLost", cluster="lost", journal="ns2"}', value: 1}
          - {labels: '{alertname="JournalQuorumLost", cluster="java", journal="ns2"}', value: 1}
          - {labels: '{alertname="JournalQuorumLost", cluster="unseen", journal="ns2"}', value: 1}

  - name: a slow failover is not an outage, and neither is a lone target that does not know its quorum
    interval: 1m
    input_series:
      - series: 'up{job="journalnode", cluster="c", instance="a"}'
        values: '1x40'
      - series: 'up{job="journalnode", cluster="c", instance="b"}'
        values: '1x40'
      - series: 'up{job="journalnode", cluster="c", instance="c"}'
        values: '1x40'
      - series: 'gojn_journal_writing{job="journalnode", cluster="c", instance="a", journal="ns1"}'
        values: '1x4 0x7 1x6 0x20'
      - series: 'gojn_journal_writing{job="journalnode", cluster="c", instance="b", journal="ns1"}'
        values: '1x4 0x7 1x6 0x20'
      - series: 'up{job="journalnode", cluster="mixed", instance="x"}'
        values: '1x40'
      - series: 'gojn_journal_writing{job="journalnode", cluster="mixed", instance="x", journal="ns1"}'
        values: '1 0x39'
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing"}[29m])'
        eval_time: 29m
      - expr: 'group by (alertname, cluster, severity) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - labels: '{alertname="JournalHasNoWriter", cluster="c", severity="critical"}'
            value: 1

# Each alert must wait at first, and then fire for the node "bad" alone.
rule_files: [../../docs/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'helenus_ready{instance="bad"}', values: '0x300'}
      - {series: 'helenus_ready{instance="good"}', values: '1x300'}
    alert_rule_test:
      - {alertname: HelenusNotReady, eval_time: 4m}
      - alertname: HelenusNotReady
        eval_time: 15m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node is not ready to serve clients."}}]
  - interval: 1m
    input_series:
      - {series: 'cassandra_endpoint_active{instance="bad"}', values: '0x300'}
      - {series: 'cassandra_endpoint_active{instance="good"}', values: '1x300'}
    alert_rule_test:
      - {alertname: HelenusPeerDown, eval_time: 4m}
      - alertname: HelenusPeerDown
        eval_time: 15m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node sees another node as down."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_clock_offset_seconds{instance="bad"}', values: '-2x300'}
      - {series: 'helenus_clock_offset_seconds{instance="good"}', values: '0.5x300'}
    alert_rule_test:
      - {alertname: HelenusClocksDiffer, eval_time: 4m}
      - alertname: HelenusClocksDiffer
        eval_time: 15m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "The clocks of the node and a peer differ by more than a second."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_clock_error_seconds{instance="bad"}', values: '2x300'}
      - {series: 'helenus_clock_error_seconds{instance="good"}', values: '-0.5x300'}
    alert_rule_test:
      - {alertname: HelenusClockWrong, eval_time: 4m}
      - alertname: HelenusClockWrong
        eval_time: 15m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node's clock is wrong by more than a second."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_sick{instance="bad"}', values: '1x300'}
      - {series: 'helenus_sick{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusSick, eval_time: 1m}
      - alertname: HelenusSick
        eval_time: 12m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node is sick. nodetool checkup says why."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_disk_stalled{instance="bad"}', values: '1x300'}
      - {series: 'helenus_disk_stalled{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusDiskStalled, eval_time: 0m}
      - alertname: HelenusDiskStalled
        eval_time: 11m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node's disk stalls."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_sick_peers{instance="bad"}', values: '1x300'}
      - {series: 'helenus_sick_peers{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusSickPeers, eval_time: 4m}
      - alertname: HelenusSickPeers
        eval_time: 15m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "Requests avoid other nodes that are up."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_writes_refused{instance="bad"}', values: '1x300'}
      - {series: 'helenus_writes_refused{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusWritesRefused, eval_time: 0m}
      - alertname: HelenusWritesRefused
        eval_time: 11m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node refuses writes, because its disk is full or its flushes fail."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_lost_rows_tables{instance="bad"}', values: '1x300'}
      - {series: 'helenus_lost_rows_tables{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusLostRows, eval_time: 4m}
      - alertname: HelenusLostRows
        eval_time: 15m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node has lost rows, and refuses reads of them until it has fetched them."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_compaction_slowed_tables{instance="bad"}', values: '1x300'}
      - {series: 'helenus_compaction_slowed_tables{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusWritesSlowed, eval_time: 14m}
      - alertname: HelenusWritesSlowed
        eval_time: 25m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "The node slows writes, because compaction is behind."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_certificate_ending{instance="bad"}', values: '1x300'}
      - {series: 'helenus_certificate_ending{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusCertificateEnding, eval_time: 9m}
      - alertname: HelenusCertificateEnding
        eval_time: 20m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "A certificate of the node expires soon. See nodetool checkup."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_would_start{instance="bad"}', values: '0x300'}
      - {series: 'helenus_would_start{instance="good"}', values: '1x300'}
    alert_rule_test:
      - {alertname: HelenusWouldNotStart, eval_time: 9m}
      - alertname: HelenusWouldNotStart
        eval_time: 20m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "The node would not start again. Keep it running, and see nodetool checkup."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_backup_age_seconds{instance="bad"}', values: '180000x300'}
      - {series: 'helenus_backup_age_seconds{instance="good"}', values: '90000x300'}
    alert_rule_test:
      - {alertname: HelenusBackupOld, eval_time: 9m}
      - alertname: HelenusBackupOld
        eval_time: 20m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "The last complete backup is older than two days."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_encryption_plain_files{instance="bad"}', values: '1x300'}
      - {series: 'helenus_encryption_plain_files{instance="good"}', values: '1x300'}
      - {series: 'helenus_encryption_other_key_files{instance="bad"}', values: '0x300'}
      - {series: 'helenus_encryption_other_key_files{instance="good"}', values: '0x300'}
      - {series: 'helenus_encryption_enabled{instance="bad"}', values: '1x300'}
      - {series: 'helenus_encryption_enabled{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusFilesNotReencrypted, eval_time: 239m}
      - alertname: HelenusFilesNotReencrypted
        eval_time: 250m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "Some files are plain or have an older key. See nodetool encryptionstatus."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_feed_running{instance="bad"}', values: '0x300'}
      - {series: 'helenus_feed_running{instance="good"}', values: '1x300'}
    alert_rule_test:
      - {alertname: HelenusFeedStopped, eval_time: 9m}
      - alertname: HelenusFeedStopped
        eval_time: 20m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "A change feed does not run. See nodetool feeds."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_feed_lag_milliseconds{instance="bad"}', values: '70000+1000x300'}
      - {series: 'helenus_feed_lag_milliseconds{instance="good"}', values: '900000-1000x300'}
    alert_rule_test:
      - {alertname: HelenusFeedFallsBehind, eval_time: 14m}
      - alertname: HelenusFeedFallsBehind
        eval_time: 25m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "The lag of a change feed is above a minute, and rises."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_stuck_writes{instance="bad"}', values: '1x300'}
      - {series: 'helenus_stuck_writes{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusStuckWrites, eval_time: 4m}
      - alertname: HelenusStuckWrites
        eval_time: 15m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "A committed write cannot be applied."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_transactions_unknown_total{instance="bad"}', values: '0+1x300'}
      - {series: 'helenus_transactions_unknown_total{instance="good"}', values: '7x300'}
    alert_rule_test:
      - {alertname: HelenusTransactionsUnknown, eval_time: 9m}
      - alertname: HelenusTransactionsUnknown
        eval_time: 20m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "Transactions keep ending with an unknown outcome."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_transaction_marks{instance="bad"}', values: '0+1x300'}
      - {series: 'helenus_transaction_marks{instance="good"}', values: '7x300'}
    alert_rule_test:
      - {alertname: HelenusTransactionsPileUp, eval_time: 29m}
      - alertname: HelenusTransactionsPileUp
        eval_time: 40m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "Unfinished transactions pile up."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_client_errors_total{instance="bad",code="invalid"}', values: '0+60x300'}
      - {series: 'helenus_client_errors_total{instance="good",code="unprepared"}', values: '0+60x300'}
      - {series: 'helenus_client_errors_total{instance="good",code="syntax_error"}', values: '0x3 1x300'}
    alert_rule_test:
      - {alertname: HelenusClientErrors, eval_time: 4m}
      - alertname: HelenusClientErrors
        eval_time: 10m
        exp_alerts: [{exp_labels: {instance: bad, code: invalid, severity: warning}, exp_annotations: {summary: "Clients keep getting errors. See nodetool topqueries."}}]
  - interval: 1m
    input_series:
      - {series: 'cassandra_client_request_timeouts_total{instance="bad"}', values: '0+1x300'}
      - {series: 'cassandra_client_request_timeouts_total{instance="good"}', values: '7x300'}
    alert_rule_test:
      - {alertname: HelenusTimeouts, eval_time: 9m}
      - alertname: HelenusTimeouts
        eval_time: 20m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "Requests keep timing out."}}]
  - interval: 1m
    input_series:
      - {series: 'cassandra_client_request_unavailable_exceptions_total{instance="bad"}', values: '0+1x300'}
      - {series: 'cassandra_client_request_unavailable_exceptions_total{instance="good"}', values: '7x300'}
    alert_rule_test:
      - {alertname: HelenusUnavailable, eval_time: 1m}
      - alertname: HelenusUnavailable
        eval_time: 12m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "Requests find too few live replicas."}}]
  - interval: 1m
    input_series:
      - {series: 'cassandra_storage_hints_total{instance="bad"}', values: '0+1x300'}
      - {series: 'cassandra_storage_hints_total{instance="good"}', values: '7x300'}
    alert_rule_test:
      - {alertname: HelenusStoresHints, eval_time: 14m}
      - alertname: HelenusStoresHints
        eval_time: 25m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "A replica keeps missing writes."}}]
  - interval: 1m
    input_series:
      - {series: 'cassandra_storage_exceptions_total{instance="bad"}', values: '0+1x300'}
      - {series: 'cassandra_storage_exceptions_total{instance="good"}', values: '7x300'}
    alert_rule_test:
      - {alertname: HelenusLogsErrors, eval_time: 0m}
      - alertname: HelenusLogsErrors
        eval_time: 11m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "The node has logged errors."}}]
  - interval: 1m
    input_series:
      - {series: 'cassandra_table_estimated_pending_compactions{instance="bad"}', values: '0+1x300'}
      - {series: 'cassandra_table_estimated_pending_compactions{instance="good"}', values: '7x300'}
    alert_rule_test:
      - {alertname: HelenusCompactionBehind, eval_time: 119m}
      - alertname: HelenusCompactionBehind
        eval_time: 130m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "The pending compactions of a table have risen for two hours."}}]
  - interval: 1m
    input_series:
      - {series: 'cassandra_storage_filesystem_usable_bytes{instance="bad"}', values: '7x300'}
      - {series: 'cassandra_storage_filesystem_usable_bytes{instance="good"}', values: '11x300'}
      - {series: 'cassandra_table_live_disk_space_bytes{instance="bad"}', values: '100x300'}
      - {series: 'cassandra_table_live_disk_space_bytes{instance="good"}', values: '100x300'}
    alert_rule_test:
      - {alertname: HelenusDiskTooFull, eval_time: 14m}
      - alertname: HelenusDiskTooFull
        eval_time: 25m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "The disk is nearly full, and compaction frees no more space."}}]
  - interval: 1m
    input_series:
      - {series: 'helenus_disk_unfreed{instance="bad"}', values: '1x300'}
      - {series: 'helenus_disk_unfreed{instance="good"}', values: '0x300'}
    alert_rule_test:
      - {alertname: HelenusDiskUnfreed, eval_time: 14m}
      - alertname: HelenusDiskUnfreed
        eval_time: 25m
        exp_alerts: [{exp_labels: {instance: bad, severity: warning}, exp_annotations: {summary: "Compaction frees no disk space. Remove any snapshot of the file system."}}]
  - interval: 1m
    input_series:
      - {series: 'up{instance="bad"}', values: '0x300'}
      - {series: 'up{instance="good"}', values: '1x300'}
      - {series: 'helenus_ready{instance="bad"}', values: '1'}
      - {series: 'helenus_ready{instance="good"}', values: '1x300'}
    alert_rule_test:
      - {alertname: HelenusUnreachable, eval_time: 1m}
      - alertname: HelenusUnreachable
        eval_time: 12m
        exp_alerts: [{exp_labels: {instance: bad, severity: critical}, exp_annotations: {summary: "Prometheus cannot scrape a node that it has scraped in the last day."}}]

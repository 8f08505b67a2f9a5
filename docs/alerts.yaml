# Alert rules for Prometheus, for the table "What to watch" in metrics.md. They use the default names of the metrics.
groups:
  - name: helenus
    rules:
      - alert: HelenusNotReady
        expr: helenus_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The node is not ready to serve clients."}
      - alert: HelenusPeerDown
        expr: cassandra_endpoint_active == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The node sees another node as down."}
      - alert: HelenusClocksDiffer
        expr: abs(helenus_clock_offset_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The clocks of the node and a peer differ by more than a second."}
      - alert: HelenusClockWrong
        expr: abs(helenus_clock_error_seconds) > 1
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The node's clock is wrong by more than a second."}
      - alert: HelenusSick
        expr: helenus_sick == 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The node is sick. nodetool checkup says why."}
      - alert: HelenusDiskStalled
        expr: helenus_disk_stalled == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The node's disk stalls."}
      - alert: HelenusSickPeers
        expr: helenus_sick_peers > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Requests avoid other nodes that are up."}
      - alert: HelenusWritesRefused
        expr: helenus_writes_refused == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The node refuses writes, because its disk is full or its flushes fail."}
      - alert: HelenusLostRows
        expr: helenus_lost_rows_tables > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The node has lost rows, and refuses reads of them until it has fetched them."}
      - alert: HelenusWritesSlowed
        expr: helenus_compaction_slowed_tables > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The node slows writes, because compaction is behind."}
      - alert: HelenusWouldNotStart
        expr: helenus_would_start == 0
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "The node would not start again. Keep it running, and see nodetool checkup."}
      - alert: HelenusCertificateEnding
        expr: helenus_certificate_ending == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A certificate of the node expires soon. See nodetool checkup."}
      - alert: HelenusBackupOld
        expr: helenus_backup_age_seconds > 2 * 86400
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The last complete backup is older than two days."}
      - alert: HelenusFilesNotReencrypted
        expr: helenus_encryption_plain_files + helenus_encryption_other_key_files > 0 and helenus_encryption_enabled == 1
        for: 240m
        labels: {severity: warning}
        annotations: {summary: "Some files are plain or have an older key. See nodetool encryptionstatus."}
      - alert: HelenusFeedStopped
        expr: helenus_feed_running == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A change feed does not run. See nodetool feeds."}
      - alert: HelenusFeedFallsBehind
        expr: helenus_feed_lag_milliseconds > 60000 and deriv(helenus_feed_lag_milliseconds[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The lag of a change feed is above a minute, and rises."}
      - alert: HelenusStuckWrites
        expr: helenus_stuck_writes > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "A committed write cannot be applied."}
      - alert: HelenusTransactionsUnknown
        expr: increase(helenus_transactions_unknown_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Transactions keep ending with an unknown outcome."}
      - alert: HelenusTransactionsPileUp
        expr: delta(helenus_transaction_marks[10m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "Unfinished transactions pile up."}
      - alert: HelenusTimeouts
        expr: increase(cassandra_client_request_timeouts_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Requests keep timing out."}
      - alert: HelenusUnavailable
        expr: increase(cassandra_client_request_unavailable_exceptions_total[5m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Requests find too few live replicas."}
      - alert: HelenusClientErrors
        # A driver answers the code "unprepared" by preparing its statement again, so the application sees no error.
        expr: increase(helenus_client_errors_total{code!="unprepared"}[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Clients keep getting errors. See nodetool topqueries."}
      - alert: HelenusStoresHints
        expr: increase(cassandra_storage_hints_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "A replica keeps missing writes."}
      - alert: HelenusLogsErrors
        expr: increase(cassandra_storage_exceptions_total[5m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The node has logged errors."}
      - alert: HelenusCompactionBehind
        expr: delta(cassandra_table_estimated_pending_compactions[1h]) > 0
        for: 120m
        labels: {severity: warning}
        annotations: {summary: "The pending compactions of a table have risen for two hours."}
      - alert: HelenusDiskTooFull
        # Compaction keeps about a tenth of the disk free, unless live data or snapshots need that space.
        expr: max by (job, instance) (cassandra_storage_filesystem_usable_bytes) < sum by (job, instance) (cassandra_table_live_disk_space_bytes) / 12
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The disk is nearly full, and compaction frees no more space."}
      - alert: HelenusDiskUnfreed
        expr: helenus_disk_unfreed == 1
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Compaction frees no disk space. Remove any snapshot of the file system."}
      - alert: HelenusUnreachable
        expr: up == 0 and on (job, instance) last_over_time(helenus_ready[1d])
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Prometheus cannot scrape a node that it has scraped in the last day."}

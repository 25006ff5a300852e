# Alerts for Capstan clusters. "critical": requests are failing or replicas are at risk; respond
# immediately. "warning": investigate the same day. alerts-test.yml tests each of them.
groups:
  - name: capstan
    rules:
      - alert: CapstanNodeDown
        expr: up{job="capstan"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "Start the node with the same command. If its disk is lost, replace the node."

      - alert: CapstanShardWithoutLeader
        expr: max by (cluster) (capstan_raft_leaderless_groups) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} Raft groups of {{ $labels.cluster }} have no leader"
          description: >-
            A shard without a leader accepts no writes. Start the nodes that are down. If all are up,
            check the network between them.

      - alert: CapstanReplicaStopped
        expr: capstan_raft_failed_groups > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.instance }} have stopped"
          description: "They have not recovered automatically. kv admin node list shows the cause."

      - alert: CapstanDiskRefusesWrites
        expr: capstan_disk_refusing_boolean == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
          description: "The node refuses writes with DISK_FULL until disk space is freed."

      - alert: CapstanDiskStalled
        expr: capstan_disk_stalled_boolean == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} has stalled"
          description: "Writes to the disk hang or take seconds. The node returns to service when the disk recovers."

      # The second part of the sum is the minimum reserve of a node with default settings.
      - alert: CapstanDiskNearlyFull
        expr: |
          capstan_disk_free_bytes
            < 0.1 * capstan_disk_size_bytes + clamp_max(capstan_disk_size_bytes / 4, 384 * 1024 * 1024)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          description: "Below storage-disk-reserve the node refuses writes."

      # Only the metadata leader reports the percentage, so the instance changes with an election.
      - alert: CapstanKeyspaceNearLimit
        expr: max by (cluster, keyspace) (capstan_keyspace_limit_used_percent) >= 80
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Keyspace {{ $labels.keyspace }} uses {{ $value }}% of its size limit"
          description: "Above 100% it refuses writes that add data. Delete rows, or raise --max-bytes."

      - alert: CapstanKeyspaceOverLimit
        expr: max by (cluster, keyspace) (capstan_keyspace_over_limit_boolean) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Keyspace {{ $labels.keyspace }} is over its size limit"
          description: "It refuses writes that add data until it is below 90% of the limit, or the limit is raised."

      # Only the metadata leader reports a wait, so the instance changes with an election.
      - alert: CapstanConversionStuck
        expr: max by (cluster, keyspace) (capstan_conversion_stuck_boolean) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The conversion or copy of keyspace {{ $labels.keyspace }} has failed or is waiting"
          description: "The keyspace serves unchanged. kv doctor says which it is, and what to do."

      - alert: CapstanIndexBuildStalled
        expr: capstan_index_build_idle_seconds > 600
        labels: { severity: warning }
        annotations:
          summary: "An index build in keyspace {{ $labels.keyspace }} makes no progress on {{ $labels.instance }}"
          description: "Queries fail until the index is built. Look for a shard without a leader, or a nearly full disk."

      - alert: CapstanReplicaLags
        expr: capstan_raft_applied_lag_entries > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} log entries behind"
          description: "The node's CPU or disk is too slow for the cluster's write load."

      - alert: CapstanReplicaDiffers
        expr: increase(capstan_raft_differing_replicas_total[1d]) > 0
        labels: { severity: critical }
        annotations:
          summary: "A replica on {{ $labels.instance }} differed from the others"
          description: "This should never happen. If a majority agrees, the replica is restored from a snapshot; otherwise see the node's log. Check for a failing disk."

      - alert: CapstanReplicaUnreadable
        expr: |
          capstan_raft_damaged_boolean == 1
            or increase(capstan_raft_unreadable_replicas_total[1d]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} could not read a file of STRONG rows"
          description: "Check the disk. If capstan_raft_damaged_boolean stays 1, rejoin the node with an empty directory."

      - alert: CapstanRowsLost
        expr: capstan_eventual_incomplete_boolean == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} may have lost rows of EVENTUAL keyspaces"
          description: "The node does not count toward quorums until it has rebuilt its rows from the other replicas. /ready shows the cause."

      - alert: CapstanFileDamaged
        expr: |
          capstan_eventual_damaged_boolean == 1
            or increase(capstan_eventual_file_repairs_total[1d]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} found a corrupt file of EVENTUAL rows"
          description: "The node repairs it from the other replicas, or logs why it cannot. Check the disk."

      - alert: CapstanDeletedRowSeenAgain
        expr: increase(capstan_eventual_old_rows_refused_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} was sent rows that were deleted and purged"
          description: "The node rejected them. Check whether a node was started on an old copy of its directory."

      - alert: CapstanStampConflict
        expr: increase(capstan_eventual_stamp_conflicts_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} was sent different values of a key with the same stamp"
          description: "The larger value is kept. Find the client that generates its own stamps and reuses one."

      - alert: CapstanDeletedRowsStay
        expr: max by (cluster) (capstan_eventual_purge_delay_seconds) > 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Tombstone GC in {{ $labels.cluster }} is {{ $value | humanizeDuration }} overdue"
          description: "Usually a node is down or has lost rows; start or replace it. Until then, deletes free no disk space."

      - alert: CapstanNodeOutdated
        expr: |
          capstan_cluster_known_epoch
            < on (cluster) group_left () max by (cluster) (capstan_cluster_known_epoch offset 1m)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not receiving cluster metadata updates"
          description: "Check the network between this node and the others."

      - alert: CapstanHintsPileUp
        expr: capstan_eventual_hints_rows > 100000 or capstan_eventual_hints_bytes > 100 * 1024 * 1024
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a large backlog of hints"
          description: >-
            A node is down, cannot be reached, or has a full disk. Beyond eventual-hint-rows-max and
            eventual-hint-bytes-max, rows are left to anti-entropy.

      - alert: CapstanClockSkew
        expr: capstan_clock_skew_millis > 1000 or capstan_clock_skew_millis < -1000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value }} ms"
          description: "Beyond eventual-clock-skew-max, 5 s by default, the node refuses writes. Check NTP."

      # Each API is judged separately, so that a busy one cannot hide the failures of another.
      - alert: CapstanRequestsFail
        expr: |
          sum by (cluster, keyspace, api) (rate(capstan_client_requests_total{outcome="failed"}[2m])) > 0.05
            > 0.05 * sum by (cluster, keyspace, api) (rate(capstan_client_requests_total{outcome!="redirected"}[2m]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanize }} {{ $labels.api }} requests per second are failing in keyspace {{ $labels.keyspace }}"
          description: "More than 5% of requests are failing or timing out. The dashboard shows the error codes."

      # A client that every node redirects fails at its deadline, which no node sees.
      - alert: CapstanRequestsOnlyRedirected
        expr: |
          sum by (cluster, keyspace) (rate(capstan_client_requests_total{outcome="redirected"}[2m])) > 1
            > 0.9 * sum by (cluster, keyspace) (rate(capstan_client_requests_total[2m]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Clients of keyspace {{ $labels.keyspace }} find no node that serves them"
          description: "More than 90% of responses are redirects. Check that clients can reach the leaders."

      - alert: CapstanRequestsRejected
        expr: |
          sum by (cluster, keyspace, api) (rate(capstan_client_requests_total{outcome="rejected"}[2m])) > 1
            > 0.25 * sum by (cluster, keyspace, api) (rate(capstan_client_requests_total{outcome!="redirected"}[2m]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize }} {{ $labels.api }} requests per second are rejected in keyspace {{ $labels.keyspace }}"
          description: "An application sends invalid or unauthorized requests, or writes to a full keyspace. The dashboard shows the error codes."

      # A busy node always has intents, but only a stuck one makes its leader repeat the recovery.
      - alert: CapstanTransactionsStuck
        expr: |
          capstan_transaction_pending_intents > 0
          and
          rate(capstan_transaction_recoveries_total[2m]) > 0.1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot finish some transactions, whose keys stay locked"
          description: "Another shard has no leader that this node can reach. kv admin shard list shows the leaders."

      - alert: CapstanMovesDoNotEnd
        expr: |
          min by (cluster) (min_over_time(capstan_cluster_moves_left[1h])) > 0
          and
          max by (cluster) (resets(capstan_cluster_moves_left[1h])) == 0
        labels: { severity: warning }
        annotations:
          summary: "No replica move in {{ $labels.cluster }} has finished in the last hour"
          description: "Moves wait for every node that keeps its replicas. kv admin node list shows which node is not responding."

      # cert-manager renews a 90-day certificate 30 days before it expires. Lower both thresholds
      # for certificates with shorter lives.
      - alert: CapstanCertificateExpiresSoon
        expr: capstan_tls_certificate_remaining_seconds < 21 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "The node's log names the certificate, which may be a CA's. Replace its file; no restart is needed."

      - alert: CapstanCertificateExpiryImminent
        expr: capstan_tls_certificate_remaining_seconds < 3 * 86400
        labels: { severity: critical }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within three days, or has expired"
          description: "After it expires, clients and other nodes cannot connect. Renew it now."

      - alert: CapstanCertificateReloadRejected
        expr: capstan_tls_reload_rejected_boolean == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejected its new certificate files"
          description: "The node uses the previous files until it restarts. Its log names the defect; fix that first."

      - alert: CapstanWritesStall
        expr: |
          rate(capstan_storage_write_stall_seconds_total[5m]) > 0.05
          or
          capstan_storage_write_stalled_boolean == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes on {{ $labels.instance }} wait for flushes or compactions"
          description: "Reduce the write rate, or add disk bandwidth, CPUs or nodes."

      - alert: CapstanLevelZeroFilesPileUp
        expr: capstan_storage_level_zero_files >= 16
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} level-0 files"
          description: "Writes slow down at 20. Look for a saturated disk or a corrupt file."

      - alert: CapstanCompactionFallsBehind
        expr: capstan_storage_compaction_debt_bytes > 32 * 2^30
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B to compact"
          description: "Writes slow down at 64 GiB. Reduce the write rate or storage-background-rate."

      # Scrubs and compactions miss by design, so the misses must come with lookups of rows.
      - alert: CapstanBlockCacheThrashes
        expr: |
          rate(capstan_block_cache_misses_total[5m]) > 1000
            > 0.5 * rate(capstan_block_cache_lookups_total[5m])
          and
          rate(capstan_row_cache_misses_total[5m]) > 0.1 * rate(capstan_block_cache_misses_total[5m])
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Most block lookups on {{ $labels.instance }} miss the cache"
          description: "Indexes and filters may not fit. If reads are slow, add memory or raise storage-block-cache."

      - alert: CapstanSyncsSlow
        expr: |
          rate(capstan_raft_sync_duration_seconds_sum[5m])
            / (rate(capstan_raft_sync_duration_seconds_count[5m]) > 1) > 0.05
          or
          rate(capstan_storage_sync_duration_seconds_sum[5m])
            / (rate(capstan_storage_sync_duration_seconds_count[5m]) > 1) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A log sync on {{ $labels.instance }} takes {{ $value | humanizeDuration }} on average"
          description: "Check the device and its other users, or lower storage-background-rate."

      - alert: CapstanArchiveLags
        expr: capstan_backup_archive_lag_seconds > 120 or up{job="capstan-backup"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "kv backup follow on {{ $labels.instance }} is behind or not running"
          description: >-
            Recent times cannot be restored, and become a gap once the change feed drops them. Read the
            command's output, or start it again.

      - alert: CapstanRegionCutOff
        expr: max by (cluster, from, to) (capstan_region_reachable_boolean) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Region {{ $labels.from }} of {{ $labels.cluster }} cannot reach {{ $labels.to }}"
          description: "Check the network between them. Local quorums keep serving, and replicas converge afterward."

      - alert: CapstanRegionLags
        expr: |
          max by (cluster, from, to) (capstan_region_strong_lag_seconds) > 60
          or
          max by (cluster, from, to) (capstan_region_eventual_lag_seconds) > 60
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Region {{ $labels.to }} is {{ $value | humanizeDuration }} behind {{ $labels.from }}"
          description: "Look for a node that is down or full, or for a saturated link."

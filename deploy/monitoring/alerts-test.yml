# Tests of alerts.yml: promtool test rules alerts-test.yml. In each, one node or cluster is healthy
# and one is not. Only the latter may fire the alert, and only after the alert's "for" duration.
rule_files:
  - alerts.yml
evaluation_interval: 1m

tests:
  - name: CapstanNodeDown
    interval: 1m
    input_series:
      - { series: 'up{job="capstan", instance="well"}', values: "1x10" }
      - { series: 'up{job="capstan", instance="ill"}', values: "1 1 1 0x7" }
      - { series: 'up{job="other", instance="other"}', values: "0x10" }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 3m, exp_samples: [{ value: 0 }] }
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="CapstanNodeDown", instance="ill"}', value: 1 }]

  - name: CapstanShardWithoutLeader, and a slow election
    interval: 1m
    input_series:
      - { series: 'capstan_raft_leaderless_groups{cluster="well", instance="n1"}', values: "0 0 1 0x10" }
      - { series: 'capstan_raft_leaderless_groups{cluster="well", instance="n2"}', values: "0x13" }
      - { series: 'capstan_raft_leaderless_groups{cluster="ill", instance="n1"}', values: "0 0 2x11" }
      - { series: 'capstan_raft_leaderless_groups{cluster="ill", instance="n2"}', values: "0x13" }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 2m, exp_samples: [{ value: 0 }] }
      - expr: sum by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="CapstanShardWithoutLeader", cluster="ill"}', value: 1 }]

  - name: CapstanReplicaStopped
    interval: 1m
    input_series:
      - { series: 'capstan_raft_failed_groups{instance="well"}', values: "0 0 1 1 0x10" }
      - { series: 'capstan_raft_failed_groups{instance="ill"}', values: "0 0 1x10" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="CapstanReplicaStopped", instance="ill"}', value: 1 }]

  - name: CapstanDiskRefusesWrites
    interval: 1m
    input_series:
      - { series: 'capstan_disk_refusing_boolean{instance="well"}', values: "0x10" }
      - { series: 'capstan_disk_refusing_boolean{instance="ill"}', values: "1x10" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="CapstanDiskRefusesWrites", instance="ill"}', value: 1 }]

  # The reserve is 25% of a 1 GB disk and 5% of a 1 TB disk.
  - name: CapstanDiskNearlyFull
    interval: 1m
    input_series:
      - { series: 'capstan_disk_size_bytes{instance="small, well"}', values: "1e9x20" }
      - { series: 'capstan_disk_free_bytes{instance="small, well"}', values: "4e8x20" }
      - { series: 'capstan_disk_size_bytes{instance="small, ill"}', values: "1e9x20" }
      - { series: 'capstan_disk_free_bytes{instance="small, ill"}', values: "3e8x20" }
      - { series: 'capstan_disk_size_bytes{instance="large, well"}', values: "1e12x20" }
      - { series: 'capstan_disk_free_bytes{instance="large, well"}', values: "11e10x20" }
      - { series: 'capstan_disk_size_bytes{instance="large, ill"}', values: "1e12x20" }
      - { series: 'capstan_disk_free_bytes{instance="large, ill"}', values: "9e10x20" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CapstanDiskNearlyFull", instance="small, ill"}', value: 1 }
          - { labels: '{alertname="CapstanDiskNearlyFull", instance="large, ill"}', value: 1 }

  - name: CapstanKeyspaceNearLimit, across a change of the metadata leader
    interval: 1m
    input_series:
      - { series: 'capstan_keyspace_limit_used_percent{instance="n1", keyspace="well"}', values: "79x10" }
      - { series: 'capstan_keyspace_limit_used_percent{instance="n1", keyspace="ill"}', values: "80x3 stale" }
      - { series: 'capstan_keyspace_limit_used_percent{instance="n2", keyspace="ill"}', values: "_x4 81x6" }
    promql_expr_test:
      - expr: sum by (alertname, keyspace) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="CapstanKeyspaceNearLimit", keyspace="ill"}', value: 1 }]

  - name: CapstanKeyspaceOverLimit
    interval: 1m
    input_series:
      - { series: 'capstan_keyspace_over_limit_boolean{instance="n1", keyspace="well"}', values: "0x10" }
      - { series: 'capstan_keyspace_over_limit_boolean{instance="n1", keyspace="ill"}', values: "0 1x10" }
      - { series: 'capstan_keyspace_over_limit_boolean{instance="n2", keyspace="ill"}', values: "0 1x10" }
    promql_expr_test:
      - expr: sum by (alertname, keyspace) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="CapstanKeyspaceOverLimit", keyspace="ill"}', value: 1 }]

  - name: CapstanConversionStuck, across a change of the metadata leader, and CapstanIndexBuildStalled
    interval: 1m
    input_series:
      - { series: 'capstan_conversion_stuck_boolean{instance="n1", keyspace="well"}', values: "1x9 0 1x9" }
      - { series: 'capstan_conversion_stuck_boolean{instance="n1", keyspace="ill"}', values: "1x9 0x10" }
      - { series: 'capstan_conversion_stuck_boolean{instance="n2", keyspace="ill"}', values: "0x9 1x10" }
      - { series: 'capstan_index_build_idle_seconds{instance="n1", keyspace="well"}', values: "0x12 0+60x7" }
      - { series: 'capstan_index_build_idle_seconds{instance="n1", keyspace="ill"}', values: "0+60x20" }
    promql_expr_test:
      - expr: sum by (alertname, keyspace) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - { labels: '{alertname="CapstanConversionStuck", keyspace="ill"}', value: 1 }
          - { labels: '{alertname="CapstanIndexBuildStalled", keyspace="ill"}', value: 1 }

  - name: CapstanReplicaLags
    interval: 1m
    input_series:
      - { series: 'capstan_raft_applied_lag_entries{instance="well"}', values: "20 5000 10x10" }
      - { series: 'capstan_raft_applied_lag_entries{instance="ill"}', values: "20 5000x10" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="CapstanReplicaLags", instance="ill"}', value: 1 }]

  - name: CapstanReplicaDiffers, for a day
    interval: 1m
    input_series:
      - { series: 'capstan_raft_differing_replicas_total{instance="well"}', values: "0x1600" }
      - { series: 'capstan_raft_differing_replicas_total{instance="ill"}', values: "0x10 1x1600" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12h
        exp_samples: [{ labels: '{alertname="CapstanReplicaDiffers", instance="ill"}', value: 1 }]
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 25h, exp_samples: [{ value: 0 }] }

  - name: CapstanRowsLost
    interval: 1m
    input_series:
      - { series: 'capstan_eventual_incomplete_boolean{instance="well"}', values: "1x10 0x20" }
      - { series: 'capstan_eventual_incomplete_boolean{instance="ill"}', values: "1x30" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="CapstanRowsLost", instance="ill"}', value: 1 }]

  - name: CapstanFileDamaged, until a day after the repair
    interval: 1m
    input_series:
      - { series: 'capstan_eventual_damaged_boolean{instance="well"}', values: "0x1600" }
      - { series: 'capstan_eventual_file_repairs_total{instance="well"}', values: "0x1600" }
      - { series: 'capstan_eventual_damaged_boolean{instance="ill"}', values: "1x10 0x1600" }
      - { series: 'capstan_eventual_file_repairs_total{instance="ill"}', values: "0x10 1x1600" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="CapstanFileDamaged", instance="ill"}', value: 1 }]
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12h
        exp_samples: [{ labels: '{alertname="CapstanFileDamaged", instance="ill"}', value: 1 }]
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 25h, exp_samples: [{ value: 0 }] }

  - name: CapstanDeletedRowSeenAgain, for an hour
    interval: 1m
    input_series:
      - { series: 'capstan_eventual_old_rows_refused_total{instance="well"}', values: "3x100" }
      - { series: 'capstan_eventual_old_rows_refused_total{instance="ill"}', values: "0x10 1x90" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{alertname="CapstanDeletedRowSeenAgain", instance="ill"}', value: 1 }]
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 90m, exp_samples: [{ value: 0 }] }

  - name: CapstanStampConflict, for an hour
    interval: 1m
    input_series:
      - { series: 'capstan_eventual_stamp_conflicts_total{instance="well"}', values: "3x100" }
      - { series: 'capstan_eventual_stamp_conflicts_total{instance="ill"}', values: "0x10 1x90" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{alertname="CapstanStampConflict", instance="ill"}', value: 1 }]
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 90m, exp_samples: [{ value: 0 }] }

  - name: CapstanNodeOutdated
    interval: 1m
    input_series:
      - { series: 'capstan_cluster_known_epoch{cluster="a", instance="well"}', values: "7x5 8x10" }
      - { series: 'capstan_cluster_known_epoch{cluster="a", instance="ill"}', values: "7x15" }
      - { series: 'capstan_cluster_known_epoch{cluster="b", instance="of another cluster"}', values: "3x15" }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 8m, exp_samples: [{ value: 0 }] }
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{ labels: '{alertname="CapstanNodeOutdated", instance="ill"}', value: 1 }]

  - name: CapstanHintsPileUp
    interval: 1m
    input_series:
      - { series: 'capstan_eventual_hints_rows{instance="well"}', values: "500x10" }
      - { series: 'capstan_eventual_hints_bytes{instance="well"}', values: "50000x10" }
      - { series: 'capstan_eventual_hints_rows{instance="many rows"}', values: "200000x10" }
      - { series: 'capstan_eventual_hints_bytes{instance="many rows"}', values: "20000000x10" }
      - { series: 'capstan_eventual_hints_rows{instance="large rows"}', values: "500x10" }
      - { series: 'capstan_eventual_hints_bytes{instance="large rows"}', values: "200000000x10" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="CapstanHintsPileUp", instance="many rows"}', value: 1 }
          - { labels: '{alertname="CapstanHintsPileUp", instance="large rows"}', value: 1 }

  - name: CapstanDeletedRowsStay
    interval: 1m
    input_series:
      - { series: 'capstan_eventual_purge_delay_seconds{cluster="well"}', values: "30x20" }
      - { series: 'capstan_eventual_purge_delay_seconds{cluster="stalled"}', values: "3700+60x20" }
    promql_expr_test:
      - expr: sum by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CapstanDeletedRowsStay", cluster="stalled"}', value: 1 }

  - name: CapstanClockSkew
    interval: 1m
    input_series:
      - { series: 'capstan_clock_skew_millis{instance="well"}', values: "-40x10" }
      - { series: 'capstan_clock_skew_millis{instance="behind"}', values: "-1500x10" }
      - { series: 'capstan_clock_skew_millis{instance="ahead"}', values: "1500x10" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="CapstanClockSkew", instance="behind"}', value: 1 }
          - { labels: '{alertname="CapstanClockSkew", instance="ahead"}', value: 1 }

  # Redirects, a few rejections, a 1% failure rate and one burst of failures must not fire the alert.
  - name: CapstanRequestsFail
    interval: 1m
    input_series:
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="ok"}', values: "0+6000x20" }
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="failed"}', values: "0+60x20" }
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="redirected"}', values: "0+12000x20" }
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="rejected"}', values: "0+600x20" }
      - { series: 'capstan_client_requests_total{keyspace="tenth", api="http", outcome="ok"}', values: "0+5400x20" }
      - { series: 'capstan_client_requests_total{keyspace="tenth", api="http", outcome="failed"}', values: "0+600x20" }
      - { series: 'capstan_client_requests_total{keyspace="uploads", api="pipeline", outcome="ok"}', values: "0+60000x20" }
      - { series: 'capstan_client_requests_total{keyspace="uploads", api="http", outcome="failed"}', values: "0+60x20" }
      - { series: 'capstan_client_requests_total{keyspace="burst", api="http", outcome="failed"}', values: "0x10 900x10" }
    promql_expr_test:
      - expr: sum by (alertname, keyspace) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CapstanRequestsFail", keyspace="tenth"}', value: 1 }
          - { labels: '{alertname="CapstanRequestsFail", keyspace="uploads"}', value: 1 }

  - name: CapstanRequestsOnlyRedirected
    interval: 1m
    input_series:
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="ok"}', values: "0+600x20" }
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="redirected"}', values: "0+1200x20" }
      - { series: 'capstan_client_requests_total{keyspace="ill", api="http", outcome="redirected"}', values: "0+1200x20" }
    promql_expr_test:
      - expr: sum by (alertname, keyspace) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CapstanRequestsOnlyRedirected", keyspace="ill"}', value: 1 }

  - name: CapstanRequestsRejected
    interval: 1m
    input_series:
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="ok"}', values: "0+5400x20" }
      - { series: 'capstan_client_requests_total{keyspace="well", api="http", outcome="rejected"}', values: "0+600x20" }
      - { series: 'capstan_client_requests_total{keyspace="ill", api="http", outcome="rejected"}', values: "0+600x20" }
    promql_expr_test:
      - expr: sum by (alertname, keyspace) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="CapstanRequestsRejected", keyspace="ill"}', value: 1 }

  - name: CapstanReplicaUnreadable
    interval: 1m
    input_series:
      - { series: 'capstan_raft_damaged_boolean{instance="well"}', values: "0x20" }
      - { series: 'capstan_raft_unreadable_replicas_total{instance="well"}', values: "0x20" }
      - { series: 'capstan_raft_damaged_boolean{instance="corrupt"}', values: "1x20" }
      - { series: 'capstan_raft_unreadable_replicas_total{instance="repaired"}', values: "0x5 1x15" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CapstanReplicaUnreadable", instance="corrupt"}', value: 1 }
          - { labels: '{alertname="CapstanReplicaUnreadable", instance="repaired"}', value: 1 }

  - name: CapstanDiskStalled
    interval: 1m
    input_series:
      - { series: 'capstan_disk_stalled_boolean{instance="well"}', values: "0 0 0 1 0" }
      - { series: 'capstan_disk_stalled_boolean{instance="ill"}', values: "0 0 1 1 1" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="CapstanDiskStalled", instance="ill"}', value: 1 }

  - name: CapstanTransactionsStuck
    interval: 1m
    input_series:
      - { series: 'capstan_transaction_pending_intents{instance="busy"}', values: "50x10" }
      - { series: 'capstan_transaction_recoveries_total{instance="busy"}', values: "0+1x10" }
      - { series: 'capstan_transaction_pending_intents{instance="failover"}', values: "50x10" }
      - { series: 'capstan_transaction_recoveries_total{instance="failover"}', values: "0x3 500x6" }
      - { series: 'capstan_transaction_pending_intents{instance="no locks"}', values: "0x10" }
      - { series: 'capstan_transaction_recoveries_total{instance="no locks"}', values: "0+20x10" }
      - { series: 'capstan_transaction_pending_intents{instance="stuck"}', values: "1x10" }
      - { series: 'capstan_transaction_recoveries_total{instance="stuck"}', values: "0+20x10" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="CapstanTransactionsStuck", instance="stuck"}', value: 1 }]

  - name: CapstanMovesDoNotEnd
    interval: 1m
    input_series:
      - { series: 'capstan_cluster_moves_left{cluster="slow", instance="n1"}', values: "0x10 40-1x39 0x80" }
      - { series: 'capstan_cluster_moves_left{cluster="slow and large", instance="n1"}', values: "0x10 40x50 39x70" }
      - { series: 'capstan_cluster_moves_left{cluster="ill", instance="n1"}', values: "0x10 40-1x10 29x110" }
    promql_expr_test:
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 60m, exp_samples: [{ value: 0 }] }
      - expr: sum by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples: [{ labels: '{alertname="CapstanMovesDoNotEnd", cluster="ill"}', value: 1 }]

  - name: CapstanCertificateExpiresSoon and CapstanCertificateExpiryImminent
    interval: 1m
    input_series:
      - { series: 'capstan_tls_certificate_remaining_seconds{instance="plaintext"}', values: "_x18 +Inf +Inf +Inf" }
      - { series: 'capstan_tls_certificate_remaining_seconds{instance="30 days"}', values: "2592000-60x20" }
      - { series: 'capstan_tls_certificate_remaining_seconds{instance="20 days"}', values: "1728000-60x20" }
      - { series: 'capstan_tls_certificate_remaining_seconds{instance="expired"}', values: "600-60x20" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="CapstanCertificateExpiresSoon", instance="20 days"}', value: 1 }
          - { labels: '{alertname="CapstanCertificateExpiresSoon", instance="expired"}', value: 1 }
          - { labels: '{alertname="CapstanCertificateExpiryImminent", instance="expired"}', value: 1 }

  # A healthy node can see a new certificate just before its new key.
  - name: CapstanCertificateReloadRejected
    interval: 1m
    input_series:
      - { series: 'capstan_tls_reload_rejected_boolean{instance="well"}', values: "0x9 1" }
      - { series: 'capstan_tls_reload_rejected_boolean{instance="ill"}', values: "0 1x9" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="CapstanCertificateReloadRejected", instance="ill"}', value: 1 }]

  - name: CapstanWritesStall
    interval: 1m
    input_series:
      - { series: 'capstan_storage_write_stall_seconds_total{instance="burst"}', values: "0x30 60x10" }
      - { series: 'capstan_storage_write_stall_seconds_total{instance="ill"}', values: "0+10x40" }
      - { series: 'capstan_storage_write_stalled_boolean{instance="ill and stopped"}', values: "1x40" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="CapstanWritesStall", instance="ill"}', value: 1 }
          - { labels: '{alertname="CapstanWritesStall", instance="ill and stopped"}', value: 1 }

  - name: CapstanLevelZeroFilesPileUp
    interval: 1m
    input_series:
      - { series: 'capstan_storage_level_zero_files{instance="burst"}', values: "4x35 18x5" }
      - { series: 'capstan_storage_level_zero_files{instance="ill"}', values: "18x40" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="CapstanLevelZeroFilesPileUp", instance="ill"}', value: 1 }

  - name: CapstanCompactionFallsBehind
    interval: 1m
    input_series:
      - { series: 'capstan_storage_compaction_debt_bytes{instance="well"}', values: "2e9x40" }
      - { series: 'capstan_storage_compaction_debt_bytes{instance="ill"}', values: "4e10x40" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="CapstanCompactionFallsBehind", instance="ill"}', value: 1 }

  - name: CapstanBlockCacheThrashes
    interval: 1m
    input_series:
      - { series: 'capstan_block_cache_misses_total{instance="well"}', values: "0+200000x40" }
      - { series: 'capstan_block_cache_lookups_total{instance="well"}', values: "0+900000x40" }
      - { series: 'capstan_row_cache_misses_total{instance="well"}', values: "0+200000x40" }
      - { series: 'capstan_block_cache_misses_total{instance="scrubbing"}', values: "0+600000x40" }
      - { series: 'capstan_block_cache_lookups_total{instance="scrubbing"}', values: "0+700000x40" }
      - { series: 'capstan_row_cache_misses_total{instance="scrubbing"}', values: "0+100x40" }
      - { series: 'capstan_block_cache_misses_total{instance="ill"}', values: "0+600000x40" }
      - { series: 'capstan_block_cache_lookups_total{instance="ill"}', values: "0+900000x40" }
      - { series: 'capstan_row_cache_misses_total{instance="ill"}', values: "0+200000x40" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="CapstanBlockCacheThrashes", instance="ill"}', value: 1 }

  - name: CapstanSyncsSlow
    interval: 1m
    input_series:
      - { series: 'capstan_raft_sync_duration_seconds_sum{instance="well"}', values: "0+30x40" }
      - { series: 'capstan_raft_sync_duration_seconds_count{instance="well"}', values: "0+30000x40" }
      - { series: 'capstan_raft_sync_duration_seconds_sum{instance="idle"}', values: "0+1x40" }
      - { series: 'capstan_raft_sync_duration_seconds_count{instance="idle"}', values: "0+2x40" }
      - { series: 'capstan_raft_sync_duration_seconds_sum{instance="ill"}', values: "0+30x40" }
      - { series: 'capstan_raft_sync_duration_seconds_count{instance="ill"}', values: "0+300x40" }
      - { series: 'capstan_storage_sync_duration_seconds_sum{instance="ill too"}', values: "0+30x40" }
      - { series: 'capstan_storage_sync_duration_seconds_count{instance="ill too"}', values: "0+300x40" }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="CapstanSyncsSlow", instance="ill"}', value: 1 }
          - { labels: '{alertname="CapstanSyncsSlow", instance="ill too"}', value: 1 }

  - name: CapstanArchiveLags, also if the follower is dead
    interval: 1m
    input_series:
      - { series: 'up{job="capstan-backup", instance="well"}', values: "1 1 0 0 1x10" }
      - { series: 'capstan_backup_archive_lag_seconds{instance="well"}', values: "5 5 stale _ 130 5x9" }
      - { series: 'up{job="capstan-backup", instance="ill"}', values: "1x14" }
      - { series: 'capstan_backup_archive_lag_seconds{instance="ill"}', values: "5+60x14" }
      - { series: 'up{job="capstan-backup", instance="dead"}', values: "1 1 0x12" }
      - { series: 'capstan_backup_archive_lag_seconds{instance="dead"}', values: "5 5 stale" }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 6m, exp_samples: [{ value: 0 }] }
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="CapstanArchiveLags", instance="ill"}', value: 1 }
          - { labels: '{alertname="CapstanArchiveLags", instance="dead"}', value: 1 }

  - name: CapstanRegionCutOff, but not for one isolated node, and CapstanRegionLags
    interval: 1m
    input_series:
      - { series: 'capstan_region_reachable_boolean{instance="a", from="eu", to="us"}', values: "1x15" }
      - { series: 'capstan_region_reachable_boolean{instance="b", from="eu", to="us"}', values: "0x15" }
      - { series: 'capstan_region_reachable_boolean{instance="a", from="eu", to="ap"}', values: "1 0x14" }
      - { series: 'capstan_region_strong_lag_seconds{instance="a", from="eu", to="us"}', values: "0.1x15" }
      - { series: 'capstan_region_strong_lag_seconds{instance="a", from="eu", to="ap"}', values: "0+60x15" }
      - { series: 'capstan_region_eventual_lag_seconds{instance="a", from="eu", to="sa"}', values: "0+60x15" }
    promql_expr_test:
      - expr: sum by (alertname, to) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="CapstanRegionCutOff", to="ap"}', value: 1 }
          - { labels: '{alertname="CapstanRegionLags", to="ap"}', value: 1 }
          - { labels: '{alertname="CapstanRegionLags", to="sa"}', value: 1 }

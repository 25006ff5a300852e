package io.capstan.server.observability.metrics;

/** The catalog of all metrics, which are named {@code capstan_<area>_<what>_<unit>}. */
public enum Metric {
  CLIENT_REQUESTS(
      "capstan_client_requests_total",
      Kind.COUNTER,
      Labels.OUTCOME,
      "requests that clients sent to this node, each counted once with the outcome that its client saw"),
  REQUEST_DURATION(
      "capstan_request_duration_seconds",
      Kind.TIMER,
      Labels.REQUEST,
      "time from receiving an operation to its outcome, whether it succeeded or failed"),
  REQUEST_REFUSED(
      "capstan_request_refused_total",
      Kind.COUNTER,
      Labels.REQUEST,
      "client requests that failed or were rejected, and definitely did not take effect"),
  REQUEST_UNKNOWN(
      "capstan_request_unknown_total",
      Kind.COUNTER,
      Labels.REQUEST,
      "client requests that failed but may have taken effect"),
  REQUEST_IN_FLIGHT(
      "capstan_request_in_flight_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "total request size of all unanswered operations"),
  REQUEST_LIMIT(
      "capstan_request_limit_operations",
      Kind.GAUGE,
      Labels.NONE,
      "the node's limit on concurrent operations, which drops below 65,536 while"
          + " operations take longer than the setting limit-latency"),
  REQUEST_COALESCED(
      "capstan_request_coalesced_total",
      Kind.COUNTER,
      Labels.NONE,
      "gets at level STRONG that shared the lookup of another get of the same key;"
          + " gets that the client packed together do not count"),
  REQUEST_FORWARDED(
      "capstan_request_forwarded_total",
      Kind.COUNTER,
      Labels.NONE,
      "attempts of unary gRPC, HTTP and etcd requests that this node forwarded to another"),
  REQUEST_RELAYED(
      "capstan_request_relayed_total",
      Kind.COUNTER,
      Labels.NONE,
      "operations that this node relayed because their slices had migrated to another shard"),
  REQUEST_HOTTEST_KEY(
      "capstan_request_hottest_key_rate",
      Kind.GAUGE,
      Labels.NONE,
      "requests per second for the most requested key of the last 5 s; to see the"
          + " key, run kv admin hot"),
  REQUEST_OVER_RATE(
      "capstan_request_over_rate_total",
      Kind.COUNTER,
      Labels.NONE,
      "operations that were refused because of a keyspace's max-rate, or the settings"
          + " limit-key-rate and limit-keyspace-rates"),

  BATCH_OPERATIONS(
      "capstan_batch_size_operations",
      Kind.SUMMARY,
      Labels.NONE,
      "operations per log entry; if it stays near 1 under load, batching does not work"),
  BATCH_BYTES("capstan_batch_size_bytes", Kind.SUMMARY, Labels.NONE, "size of a log entry"),
  BATCH_QUEUED(
      "capstan_batch_queued_operations",
      Kind.GAUGE,
      Labels.NONE,
      "writes that wait for a log entry, in all shards"),

  READ_ROUNDS(
      "capstan_read_rounds_total",
      Kind.COUNTER,
      Labels.NONE,
      "term checks: rounds in which a leader asks a majority to confirm it for STRONG reads"),
  READ_ROUNDS_FAILED(
      "capstan_read_rounds_failed_total",
      Kind.COUNTER,
      Labels.NONE,
      "term checks that no majority confirmed in time"),
  READ_ROUND_READS(
      "capstan_read_round_reads",
      Kind.SUMMARY,
      Labels.NONE,
      "STRONG reads that share one term check"),

  RAFT_ENTRIES(
      "capstan_raft_applied_entries_total",
      Kind.COUNTER,
      Labels.NONE,
      "log entries applied by this node's replicas"),
  RAFT_EXPIRED_ROWS(
      "capstan_raft_expired_rows_total",
      Kind.COUNTER,
      Labels.NONE,
      "expired STRONG rows that this node's replicas have deleted, also when they replay their logs"),
  RAFT_LEADER(
      "capstan_raft_leader_groups", Kind.GAUGE, Labels.NONE, "Raft groups that this node leads"),
  RAFT_LEADERLESS(
      "capstan_raft_leaderless_groups",
      Kind.GAUGE,
      Labels.NONE,
      "Raft groups of this node's replicas whose leader is not known; alert if it stays above 0"),
  RAFT_FAILED(
      "capstan_raft_failed_groups",
      Kind.GAUGE,
      Labels.NONE,
      "Raft groups whose replica on this node has stopped; alert if it stays above 0"),
  RAFT_LAG(
      "capstan_raft_applied_lag_entries",
      Kind.GAUGE,
      Labels.NONE,
      "log entries committed but not yet applied on this node, in the shard that lags most"),
  RAFT_TIME_AHEAD(
      "capstan_raft_time_ahead_seconds",
      Kind.GAUGE,
      Labels.NONE,
      "how far the time of a STRONG shard is ahead of the clocks, for the shard"
          + " that is furthest ahead. TTLs and leases are paused for that long, unless you"
          + " run kv admin clock --reset"),
  RAFT_LOG(
      "capstan_raft_log_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "disk space that the Raft logs of this node's shards take"),
  RAFT_COPYING(
      "capstan_raft_copying_shards",
      Kind.GAUGE,
      Labels.NONE,
      "shards for which this node is fetching a snapshot from another node"),
  CLUSTER_EPOCH(
      "capstan_cluster_known_epoch",
      Kind.GAUGE,
      Labels.NONE,
      "epoch of the cluster metadata known to this node; increases with every change"),
  MOVES_LEFT(
      "capstan_cluster_moves_left",
      Kind.GAUGE,
      Labels.NONE,
      "Raft groups and slices that have not reached their planned placement"),
  MIGRATIONS_LEFT(
      "capstan_cluster_migrations_left",
      Kind.GAUGE,
      Labels.NONE,
      "unfinished migrations of slices between STRONG shards"),
  MIGRATION_BYTES(
      "capstan_migration_copied_bytes_total",
      Kind.COUNTER,
      Labels.NONE,
      "bytes that this node has sent to other shards in splits and merges"),
  MIGRATION_ATTEMPTS(
      "capstan_migration_attempts_total",
      Kind.COUNTER,
      Labels.NONE,
      "attempts to migrate slices that this node has started; a failure or a new leader causes another"),
  TRANSACTION_COMMITS(
      "capstan_transaction_commits_total",
      Kind.COUNTER,
      Labels.NONE,
      "successful transactions, including batches and multi-gets across shards, that this node coordinated"),
  TRANSACTION_CONFLICTS(
      "capstan_transaction_conflicts_total",
      Kind.COUNTER,
      Labels.NONE,
      "transactions that had no effect because a condition failed, usually because a row changed after it was read"),
  TRANSACTION_ABORTS(
      "capstan_transaction_aborts_total",
      Kind.COUNTER,
      Labels.NONE,
      "attempts to commit across shards that were aborted because of a lock or an error"),
  TRANSACTION_LOCK_WAITS(
      "capstan_transaction_lock_waits_total",
      Kind.COUNTER,
      Labels.NONE,
      "times that a request waited for the locks of a transaction"),
  TRANSACTION_RESERVATIONS(
      "capstan_transaction_reservations_total",
      Kind.COUNTER,
      Labels.NONE,
      "reservations granted, one per shard. A transaction reserves contended rows"
          + " with a locking read, so that competing transactions take turns"),
  TRANSACTION_EXPIRED_RESERVATIONS(
      "capstan_transaction_expired_reservations_total",
      Kind.COUNTER,
      Labels.NONE,
      "reservations that expired because their transactions were slow or their clients had failed"),
  TRANSACTION_QUEUED_READS(
      "capstan_transaction_queued_reads",
      Kind.GAUGE,
      Labels.NONE,
      "transactions' locking reads that are waiting for their turn on contended" + " rows"),
  TRANSACTION_RECOVERIES(
      "capstan_transaction_recoveries_total",
      Kind.COUNTER,
      Labels.NONE,
      "attempts to finish or abort a transaction that its coordinator left unfinished"),
  TRANSACTION_INTENTS(
      "capstan_transaction_pending_intents",
      Kind.GAUGE,
      Labels.NONE,
      "prepared transactions that hold locks on this node's replicas"),
  SNAPSHOT_READ_PINS(
      "capstan_snapshot_read_pins",
      Kind.GAUGE,
      Labels.NONE,
      "point-in-time views of shards that this node keeps open for snapshot reads"
          + " and held snapshots"),
  SNAPSHOT_READ_PAUSES(
      "capstan_snapshot_read_pauses_total",
      Kind.COUNTER,
      Labels.NONE,
      "times that a snapshot read delayed a log entry, because its rows kept changing in several shards"),
  SNAPSHOT_READ_LOCAL(
      "capstan_snapshot_read_local_total",
      Kind.COUNTER,
      Labels.NONE,
      "snapshot reads that this node served from its own replicas, instead of the shards' leaders"),
  COPIED(
      "capstan_cluster_copied_bytes_total",
      Kind.COUNTER,
      Labels.NONE,
      "bytes that this node has received in snapshot and slice transfers"),
  RAFT_DIFFERENCES(
      "capstan_raft_differing_replicas_total",
      Kind.COUNTER,
      Labels.NONE,
      "comparisons in which this node's replica of a shard differed from the others; alert on any"),
  RAFT_UNREADABLE(
      "capstan_raft_unreadable_replicas_total",
      Kind.COUNTER,
      Labels.NONE,
      "comparisons in which this node could not read its replica of a shard; alert on any"),
  RAFT_DAMAGED(
      "capstan_raft_damaged_boolean",
      Kind.GAUGE,
      Labels.NONE,
      "1 while the STRONG store has a file that has failed its checksum, else 0"),
  SESSIONS(
      "capstan_session_open_sessions",
      Kind.GAUGE,
      Labels.NONE,
      "client sessions remembered for retries, in all shards"),
  WATCHES_WAITING(
      "capstan_watch_waiting_requests",
      Kind.GAUGE,
      Labels.NONE,
      "watch requests waiting for a change in STRONG shards; many watches can share one request"),

  WATCH_CHANGES(
      "capstan_watch_sent_changes_total",
      Kind.COUNTER,
      Labels.NONE,
      "changes sent to watching clients; one client fetches a change once for all its equal watches"),
  WATCH_COMPACTED(
      "capstan_watch_compacted_requests_total",
      Kind.COUNTER,
      Labels.NONE,
      "watch requests that failed because the history or change feed no longer has"
          + " the changes that they asked for"),
  WATCH_MEMORY_PAUSES(
      "capstan_watch_memory_pauses_total",
      Kind.COUNTER,
      Labels.NONE,
      "pauses of about 100 ms before a gRPC or HTTP watch reads a shard or replica again,"
          + " because the node has no memory for its changes"),
  FEED_RETAINED(
      "capstan_feed_retained_bytes",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "uncompressed size of the change feed in this node's largest shard, which `--feed-bytes` limits"),
  FEED_AGE(
      "capstan_feed_oldest_age_seconds",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "age of the oldest change that this node's shards retain"),
  INDEX_BUILD_IDLE(
      "capstan_index_build_idle_seconds",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "time for which scrapes have found no progress of an index build in one of this node's replicas"),
  CONVERSION_STUCK(
      "capstan_conversion_stuck_boolean",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "1 if the keyspace's conversion or copy has failed or is waiting, else 0; only the metadata leader reports a wait"),
  LEASE_GRANTS(
      "capstan_lease_grants_total",
      Kind.COUNTER,
      Labels.NONE,
      "successful requests to grant a lease"),
  LEASE_RENEWALS(
      "capstan_lease_renewals_total",
      Kind.COUNTER,
      Labels.NONE,
      "successful requests to renew a lease"),
  LEASE_LATE_RENEWALS(
      "capstan_lease_late_renewals_total",
      Kind.COUNTER,
      Labels.NONE,
      "requests to renew a lease that had already ended, and with it any lock that it held"),
  LEASE_REVOCATIONS(
      "capstan_lease_revocations_total",
      Kind.COUNTER,
      Labels.NONE,
      "successful requests to revoke a lease"),
  LEASE_EXPIRATIONS(
      "capstan_lease_expirations_total",
      Kind.COUNTER,
      Labels.NONE,
      "leases that expired; each replica counts them, also when it replays its log"),
  ETCD_CALLS(
      "capstan_etcd_calls_total",
      Kind.COUNTER,
      Labels.METHOD_AND_CODE,
      "completed calls and streams of the etcd API"),
  ETCD_DURATION(
      "capstan_etcd_call_duration_seconds",
      Kind.TIMER,
      Labels.METHOD,
      "duration of unary calls of the etcd API; Lock and Campaign include their wait"),
  ETCD_OPEN_CALLS(
      "capstan_etcd_open_calls",
      Kind.GAUGE,
      Labels.NONE,
      "calls and streams of the etcd API that are in progress"),
  ETCD_WATCHERS(
      "capstan_etcd_open_watchers",
      Kind.GAUGE,
      Labels.NONE,
      "watchers on all Watch streams of the etcd API"),
  TUNNELS_OPEN(
      "capstan_tunnel_open_connections",
      Kind.GAUGE,
      Labels.NONE,
      "connections that the node relays for clients"),
  TUNNELS_REFUSED(
      "capstan_tunnel_refused_connections_total",
      Kind.COUNTER,
      Labels.NONE,
      "connections that the node refused to relay for a client, because the node or"
          + " the user had too many"),
  FRAMES_DROPPED(
      "capstan_request_dropped_frames_total",
      Kind.COUNTER,
      Labels.NONE,
      "frames of client streams that were dropped because they were duplicates, or"
          + " too old to be checked for that"),

  ACCESS_REFUSED(
      "capstan_access_refused_total",
      Kind.COUNTER,
      Labels.NONE,
      "calls refused for their certificate, token or role; audit.log has them"),

  PEER_HELLO_FAILURES(
      "capstan_peer_hello_failures_total",
      Kind.COUNTER,
      Labels.NONE,
      "failed or refused handshakes (Hello) with other nodes"),

  EVENTUAL_REACHABLE(
      "capstan_eventual_reachable_peers",
      Kind.GAUGE,
      Labels.NONE,
      "other nodes whose replicas answer this node"),
  EVENTUAL_HINTS(
      "capstan_eventual_hints_rows",
      Kind.GAUGE,
      Labels.NONE,
      "hints: rows kept for replicas that could not store them"),
  EVENTUAL_HINTS_BYTES(
      "capstan_eventual_hints_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "size of the hints, counting keys and values"),
  EVENTUAL_HINTS_DROPPED(
      "capstan_eventual_hints_dropped_total",
      Kind.COUNTER,
      Labels.NONE,
      "rows for an unreachable replica that could not be kept as hints;"
          + " anti-entropy copies them later"),
  EVENTUAL_INCOMPLETE(
      "capstan_eventual_incomplete_boolean",
      Kind.GAUGE,
      Labels.NONE,
      "1 while this node may lack rows that it acknowledged and is excluded from quorums, else 0"),
  EVENTUAL_DAMAGED(
      "capstan_eventual_damaged_boolean",
      Kind.GAUGE,
      Labels.NONE,
      "1 while a file of EVENTUAL rows has failed its checksum and awaits repair, else 0"),
  EVENTUAL_FILE_REPAIRS(
      "capstan_eventual_file_repairs_total",
      Kind.COUNTER,
      Labels.NONE,
      "repairs in which this node replaced corrupt files by copying their readable rows"),
  EVENTUAL_STAMP_CONFLICTS(
      "capstan_eventual_stamp_conflicts_total",
      Kind.COUNTER,
      Labels.NONE,
      "rows that arrived with the stamp of a different row, which only a faulty client sends"),
  EVENTUAL_READS_CONFIRMED(
      "capstan_eventual_reads_confirmed_total",
      Kind.COUNTER,
      Labels.NONE,
      "rows of this node's quorum gets that another replica confirmed by comparing"
          + " a hash, without reading the row"),
  EVENTUAL_READS_UNCONFIRMED(
      "capstan_eventual_reads_unconfirmed_total",
      Kind.COUNTER,
      Labels.NONE,
      "rows of this node's quorum gets that another replica had to read, because it"
          + " could not confirm them by a hash"),
  EVENTUAL_TREE_BYTES(
      "capstan_eventual_tree_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "size of the leaves of all Merkle trees, the hashes by which anti-entropy"
          + " finds rows that differ"),
  EVENTUAL_COMPARED_ROWS(
      "capstan_eventual_compared_rows_total",
      Kind.COUNTER,
      Labels.NONE,
      "missing or outdated rows that anti-entropy found and repaired"),
  EVENTUAL_COMPARED_BYTES(
      "capstan_eventual_compared_bytes_total",
      Kind.COUNTER,
      Labels.NONE,
      "size of this node's anti-entropy and rebuild messages, including copied rows; each message"
          + " is counted by the requesting node"),
  EVENTUAL_COMPARISONS_FAILED(
      "capstan_eventual_comparisons_failed_total",
      Kind.COUNTER,
      Labels.NONE,
      "slices that could not be compared with another node and will be retried"),
  EVENTUAL_UNCOMPARED_SLICES(
      "capstan_eventual_uncompared_slices",
      Kind.GAUGE,
      Labels.PEER,
      "slices that are due for anti-entropy with the peer, counted once per"
          + " keyspace. Only the node with the lower ID reports a pair, and only after it"
          + " has reached the peer"),
  EVENTUAL_AGREEMENT_AGE(
      "capstan_eventual_agreement_age_seconds",
      Kind.GAUGE,
      Labels.PEER,
      "the longest time that a slice has gone without a comparison with the peer, since this node"
          + " first reached it; normally up to eventual-compare-interval"),
  EVENTUAL_DELETED_ROWS(
      "capstan_eventual_deleted_rows", Kind.GAUGE, Labels.NONE, "tombstones on this node"),
  EVENTUAL_UNINDEXED_SLICES(
      "capstan_eventual_unindexed_slices",
      Kind.GAUGE,
      Labels.NONE,
      "slices whose indexes this node has yet to build, summed over the keyspaces"),
  EVENTUAL_INDEX_BUILDS(
      "capstan_eventual_index_builds_total",
      Kind.COUNTER,
      Labels.NONE,
      "slices whose indexes this node has built from their rows"),
  EVENTUAL_PURGED_ROWS(
      "capstan_eventual_purged_rows_total",
      Kind.COUNTER,
      Labels.NONE,
      "tombstones and expired rows removed by tombstone GC"),
  EVENTUAL_PURGE_DELAY(
      "capstan_eventual_purge_delay_seconds",
      Kind.GAUGE,
      Labels.NONE,
      "how long the oldest garbage (a tombstone, an expired row or a CRDT's"
          + " obsolete bookkeeping) has been eligible for removal. A node that is down"
          + " blocks the removal in its slices"),
  EVENTUAL_OLD_ROWS_REFUSED(
      "capstan_eventual_old_rows_refused_total",
      Kind.COUNTER,
      Labels.NONE,
      "late rows refused because they could have resurrected deleted data"),
  EVENTUAL_FOLD_FAILURES(
      "capstan_eventual_fold_failures_total",
      Kind.COUNTER,
      Labels.NONE,
      "attempts to fold a CRDT (to discard its obsolete bookkeeping) that failed"
          + " and will be retried"),
  EVENTUAL_STALENESS(
      "capstan_eventual_staleness_seconds",
      Kind.TIMER,
      Labels.KEYSPACE,
      "age of the latest write that a get missed, for gets that were checked against all replicas;"
          + " 0 if it returned the latest row"),
  EVENTUAL_CONFLICTS(
      "capstan_eventual_conflicts_total",
      Kind.COUNTER,
      Labels.NONE,
      "writes overwritten by a concurrent write and recorded in the conflict journal"),
  EVENTUAL_CONFLICTS_EVICTED(
      "capstan_eventual_conflicts_evicted_total",
      Kind.COUNTER,
      Labels.NONE,
      "overwritten writes that were evicted from the full conflict journal; alert"
          + " on this if you must not lose any of them"),
  CLOCK_SKEW(
      "capstan_clock_skew_millis",
      Kind.GAUGE,
      Labels.NONE,
      "how far this node's clock is ahead of most nodes' clocks; negative if behind"),
  STAMP_SKEW(
      "capstan_stamp_skew_millis",
      Kind.GAUGE,
      Labels.NONE,
      "how far the last write's timestamp was ahead of this node's clock; negative if behind"),
  CLOCK_SKEW_REFUSED(
      "capstan_clock_skew_refused_total",
      Kind.COUNTER,
      Labels.NONE,
      "requests refused because their timestamp or this node's clock was too far off"),

  ROW_CACHE_LOOKUPS(
      "capstan_row_cache_lookups_total",
      Kind.COUNTER,
      Labels.NONE,
      "lookups in the row cache, by reads and by writes that need the previous row"),
  ROW_CACHE_MISSES(
      "capstan_row_cache_misses_total",
      Kind.COUNTER,
      Labels.NONE,
      "lookups in the row cache that had to read RocksDB"),
  ROW_CACHE_BYTES(
      "capstan_row_cache_used_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "approximate heap usage of the row cache; see storage-row-cache"),

  BLOCK_CACHE_LOOKUPS(
      "capstan_block_cache_lookups_total",
      Kind.COUNTER,
      Labels.NONE,
      "lookups of data, index and filter blocks in RocksDB's block cache"),
  BLOCK_CACHE_MISSES(
      "capstan_block_cache_misses_total",
      Kind.COUNTER,
      Labels.NONE,
      "lookups in the block cache that had to read the page cache or the disk"),
  STORAGE_MEMORY_USED(
      "capstan_storage_memory_used_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "memory of RocksDB's block cache and memtables, outside the heap"),
  STORAGE_MEMORY_MAX(
      "capstan_storage_memory_max_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "memory that RocksDB's block cache and memtables may use"),
  STORAGE_STALL_TIME(
      "capstan_storage_write_stall_seconds_total",
      Kind.COUNTER,
      Labels.NONE,
      "time that writes waited for flushes or compactions, counted when each wait ends"),
  STORAGE_STALLED(
      "capstan_storage_write_stalled_boolean",
      Kind.GAUGE,
      Labels.NONE,
      "1 while RocksDB delays or stops writes, else 0"),
  STORAGE_LEVEL_ZERO(
      "capstan_storage_level_zero_files",
      Kind.GAUGE,
      Labels.NONE,
      "number of RocksDB level-0 files in the STRONG or the EVENTUAL store,"
          + " whichever has more; writes slow down at 20 and stop at 36"),
  STORAGE_COMPACTION_DEBT(
      "capstan_storage_compaction_debt_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "estimated bytes that compaction has to rewrite; writes slow down at 64 GiB in one store"),
  STORAGE_COMPACTED(
      "capstan_storage_compaction_written_bytes_total",
      Kind.COUNTER,
      Labels.NONE,
      "bytes that compactions have written"),
  STORAGE_SYNC(
      "capstan_storage_sync_duration_seconds",
      Kind.TIMER,
      Labels.NONE,
      "time to sync the write-ahead log of EVENTUAL rows or of the metadata"),
  RAFT_SYNC(
      "capstan_raft_sync_duration_seconds",
      Kind.TIMER,
      Labels.NONE,
      "time to write and sync a batch of Raft log entries"),
  DISK_FREE("capstan_disk_free_bytes", Kind.GAUGE, Labels.NONE, "free space on the node's disk"),
  DISK_TOTAL("capstan_disk_size_bytes", Kind.GAUGE, Labels.NONE, "size of the node's disk"),
  DISK_RECLAIMABLE(
      "capstan_disk_reclaimable_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "estimated space of deleted data that awaits compaction, including dropped keyspaces and hints"),
  KEYSPACE_ROWS(
      "capstan_keyspace_live_rows",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "live rows in this node's replicas of the keyspace, as of the previous scrape; absent if unknown"),
  KEYSPACE_BYTES(
      "capstan_keyspace_logical_bytes",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "size of the keys and values of those rows, before compression; absent if unknown"),
  KEYSPACE_LIVE(
      "capstan_keyspace_live_bytes",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "estimated space of the keyspace on this node, without its reclaimable bytes"),
  KEYSPACE_RECLAIMABLE(
      "capstan_keyspace_reclaimable_bytes",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "estimated space of the keyspace's deleted data that awaits compaction on this node"),
  KEYSPACE_LIMIT_USED(
      "capstan_keyspace_limit_used_percent",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "size of the keyspace as a percentage of its max-bytes; only the metadata leader reports it"),
  KEYSPACE_OVER_LIMIT(
      "capstan_keyspace_over_limit_boolean",
      Kind.GAUGE,
      Labels.KEYSPACE,
      "1 while the keyspace is over its max-bytes, and refuses writes that add data"),
  SHARD_LIVE(
      "capstan_shard_live_bytes",
      Kind.GAUGE,
      Labels.SHARD,
      "estimated size of this node's replica of the STRONG shard, without deleted rows"),
  SHARD_REQUESTS(
      "capstan_shard_request_rate",
      Kind.GAUGE,
      Labels.SHARD,
      "keys of the STRONG shard read or written per second through this node, in the last 5 s"),
  DISK_STALLED(
      "capstan_disk_stalled_boolean",
      Kind.GAUGE,
      Labels.NONE,
      "1 while the disk is stalled, from the time that a write has taken 2 s until"
          + " the disk has recovered, else 0"),
  DISK_REFUSING(
      "capstan_disk_refusing_boolean",
      Kind.GAUGE,
      Labels.NONE,
      "1 while writes are refused because the disk is too full, else 0"),

  TLS_REMAINING(
      "capstan_tls_certificate_remaining_seconds",
      Kind.GAUGE,
      Labels.NONE,
      "time until the node's certificate or one of its issuers expires; +Inf without TLS"),
  TLS_RELOAD_REJECTED(
      "capstan_tls_reload_rejected_boolean",
      Kind.GAUGE,
      Labels.NONE,
      "1 while the certificate files on disk are unusable and the previous ones are in use, else 0"),

  BUILD_INFO(
      "capstan_node_build_info",
      Kind.GAUGE,
      Labels.BUILD,
      "always 1; the labels identify the build that the node runs"),

  PROCESS_CPU(
      "capstan_process_cpu_seconds_total",
      Kind.COUNTER,
      Labels.NONE,
      "CPU time that the node has used"),
  PROCESS_CPUS(
      "capstan_process_available_cpus", Kind.GAUGE, Labels.NONE, "CPUs that the node may use"),
  PROCESS_RESIDENT(
      "capstan_process_resident_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "resident memory of the node, including RocksDB's; NaN except on Linux"),
  MACHINE_CPU(
      "capstan_machine_cpu_ratio",
      Kind.GAUGE,
      Labels.NONE,
      "share of the machine's CPUs, or of the container's quota, that all processes used in the last 5 s"),
  HEAP_LIVE(
      "capstan_jvm_heap_live_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "heap memory that was still in use after the latest garbage collection"),
  JVM_HEAP_USED("capstan_jvm_heap_used_bytes", Kind.GAUGE, Labels.NONE, "used heap memory"),
  JVM_HEAP_MAX("capstan_jvm_heap_max_bytes", Kind.GAUGE, Labels.NONE, "maximum heap size"),
  JVM_DIRECT_USED(
      "capstan_jvm_direct_used_bytes",
      Kind.GAUGE,
      Labels.NONE,
      "memory in direct buffers, which the network and the Raft logs use"),
  JVM_THREADS("capstan_jvm_live_threads", Kind.GAUGE, Labels.NONE, "live threads"),
  JVM_GC(
      "capstan_jvm_gc_seconds_total",
      Kind.COUNTER,
      Labels.NONE,
      "time spent in garbage collection, by all collectors"),
  JVM_COMPILATION(
      "capstan_jvm_compilation_seconds_total",
      Kind.COUNTER,
      Labels.NONE,
      "time spent in JIT compilation; requests are slower while it grows quickly after a start"),
  REGION_REACHABLE(
      "capstan_region_reachable_boolean",
      Kind.GAUGE,
      Labels.REGIONS,
      "1 if a node of the other region has responded in the last 7 s, else 0"),
  REGION_ROUND_TRIP(
      "capstan_region_round_trip_seconds",
      Kind.GAUGE,
      Labels.REGIONS,
      "round trip to the other region's nearest node; 0 if it is unreachable"),
  REGION_STRONG_LAG(
      "capstan_region_strong_lag_seconds",
      Kind.GAUGE,
      Labels.REGIONS,
      "time that the other region's slowest follower takes to acknowledge this node's entries"),
  REGION_EVENTUAL_LAG(
      "capstan_region_eventual_lag_seconds",
      Kind.GAUGE,
      Labels.REGIONS,
      "time for which a replica in the other region may have lacked this node's EVENTUAL writes"),
  REGION_TRAFFIC(
      "capstan_region_traffic_bytes_total",
      Kind.COUNTER,
      Labels.TRAFFIC,
      "bytes of messages between regions, on the connections that this node opened;"
          + " the label kind is replica, raft, bulk or other");

  public enum Kind {
    /** A monotonic count that is 0 when the node starts. */
    COUNTER,
    /** A value sampled at scrape time. */
    GAUGE,
    /** A distribution of durations: buckets, count, sum, and a recent {@code …_max}. */
    TIMER,
    /** A distribution of sizes: count, sum, and a recent {@code …_max}. */
    SUMMARY
  }

  public enum Labels {
    NONE,
    /** The operation, level and keyspace labels. */
    REQUEST,
    KEYSPACE,
    SHARD,
    /** The peer label, which names another member of the cluster. */
    PEER,
    /** The api, keyspace, outcome and code labels. */
    OUTCOME,
    /** The method label, which names a gRPC method. */
    METHOD,
    /** The method label and the gRPC status code. */
    METHOD_AND_CODE,
    /** The release, version and commit labels. */
    BUILD,
    /** The from and to labels, which name regions. */
    REGIONS,
    /** The from, to and kind labels. */
    TRAFFIC
  }

  private final String fullName;
  private final Kind kind;
  private final Labels labels;
  private final String doc;

  Metric(String fullName, Kind kind, Labels labels, String doc) {
    this.fullName = fullName;
    this.kind = kind;
    this.labels = labels;
    this.doc = doc;
  }

  public String fullName() {
    return fullName;
  }

  public Kind kind() {
    return kind;
  }

  public Labels labels() {
    return labels;
  }

  public String doc() {
    return doc;
  }
}

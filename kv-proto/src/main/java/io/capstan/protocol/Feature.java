package io.capstan.protocol;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.GetClusterResponse;

/**
 * A capability that an earlier release lacks, with the metadata format that introduced it. An
 * upgraded cluster enables it with {@code kv admin upgrade --finish}, which rules out a downgrade.
 *
 * <p>A cluster records its format from format 9 on, and 0 until then. The features of formats 2 to
 * 8 are therefore checked against each node's downgrade guard and its peers' handshakes instead.
 *
 * <p>A released format never gains a feature. {@code UpgradesPageTest} generates the restrictions
 * in {@code docs/operations/upgrade-from-release-N.md} from these constants.
 */
public enum Feature {
  EXTENDED_WRITES(
      2,
      "a write that release 1 lacks",
      "`touch`, `getset`, `getdel`, `outcome`, `incr --ttl`, `cas --equals`, `cas --present` and `del --prefix` are refused."),
  LOG_COMPACTION(
      2,
      "Raft log compaction",
      "Raft logs are not compacted, so they use increasing disk space and memory. Release 1 does not start if a log exceeds its own `raft-log-bytes-max` of 8 GiB."),
  HASH_TAGS(2, "a keyspace with hash tags"),
  REPLICA_MOVES(3, "moving replicas or removing members"),
  ADDRESS_CHANGES(4, "changing a member's address"),
  USERS(5, "changing users"),
  TOMBSTONE_GC(6, "tombstone GC", "Tombstones in EVENTUAL keyspaces are not garbage-collected."),
  REGISTERS(6, "a keyspace with linearizable registers"),
  CONFLICT_JOURNALS(6, "a conflict journal"),
  SIBLINGS(7, "a keyspace with siblings"),
  HISTORY(8, "a keyspace with history"),

  CLUSTER_FORMAT(9, "a cluster-wide format", "Nodes of releases 1 and 2 can still connect."),
  TRANSACTIONS(
      9,
      "a transaction",
      "Transactions are refused, and a batch that spans shards fails with `CROSS_SHARD`. A STRONG multi-get reads each shard separately."),
  IDEMPOTENCY_KEYS(
      9,
      "an idempotency key",
      "Writes with an idempotency key are refused. A node that still runs release 1 or 2 ignores the key, so send none."),
  FORWARDING(
      9,
      "forwarding",
      "Nodes forward only anonymous reads and anonymous etcd writes. [HTTP](../clients/http.md) and plain gRPC clients must send other requests to the node that the error names."),
  COMPACT_SESSION_TOKENS(
      9,
      "a compact session token",
      "The session tokens of HTTP and plain gRPC clients are larger in EVENTUAL keyspaces."),
  RESHARDING(
      9,
      "splitting or merging shards",
      "Splits, merges and changes to the shard policy are refused, and the cluster does not grow automatically."),
  PINS(9, "pinning a keyspace"),
  REPLICATION_CHANGES(9, "changing the replication factor"),
  REJOIN(9, "rejoining with an empty disk", "`kv admin node rejoin` is refused."),
  TIME_RESET(9, "resetting shard time", "`kv admin clock --reset` is refused."),
  KEYSPACE_REPLACEMENT(9, "replacing a keyspace", "`kv backup restore --replace` is refused."),
  VERSION_FLOORS(
      9,
      "raising versions",
      "A restore does not raise versions and revisions, and prints a warning to that effect."),
  BACKUP_ROLE(9, "the backup role"),
  TOKEN_OVERLAP(
      9,
      "a token overlap",
      "`kv user token --overlap` is refused, and so is restoring a user whose tokens still overlap."),
  ATOMIC_GRANT_REVOCATION(
      9,
      "revoking grants atomically",
      "Dropping a keyspace revokes its grants in separate steps, which can [undo a concurrent change](#precautions) to a user."),
  LEADER_AGE(
      9,
      "the leader's age in shard log entries",
      "Time without a leader counts against leases, and one user's sessions can evict another's."),
  LARGE_HISTORY_WRITES(
      9,
      "a large history write",
      "The [etcd API](../clients/etcd.md) limits a value to 1 MiB and a delete to 10,000 keys."),
  CRDT_STATES(
      9,
      "an atomic update of a CRDT",
      "Siblings, sets, maps and counters work [as in release 2](#crdt-clients-of-release-2), and counters cannot be deleted."),
  PARTIAL_TOMBSTONE_GC(
      9,
      "tombstone GC of some slices",
      "Tombstone GC covers all slices or none, so one unavailable node stops it."),
  EXPIRY_MARKS(
      9,
      "discarding expired values early",
      "Expired values in EVENTUAL keyspaces use disk space until tombstone GC removes their rows."),

  KEEP_EXPIRY(
      10,
      "a write that keeps the expiry",
      "Writes that [keep the expiry](../guide/expiry.md) are refused. `Keyspace.update` sends the remaining TTL instead, so each update can delay the expiry by its own latency, and detaches the row's lease."),
  SNAPSHOT_READS(
      10,
      "a snapshot read",
      "Held snapshots are refused, and a STRONG scan page reads each shard separately. A STRONG multi-get of changing rows locks them."),
  CHANGE_FEEDS(10, "a change feed"),
  RANGE_LOCKS(10, "a range read in a transaction"),
  BOUNDED_INCREMENTS(10, "a bounded increment"),
  /** Needs no check of its own: {@link #REPEATED_EXPIRY} puts every entry in log format 3. */
  COMMIT_TIMES(
      10, "a commit time", "A transaction's rows can get different expiry times from equal TTLs."),
  BACKUP_CUTS(
      10,
      "a backup of one instant",
      "A backup pauses writes across shards, and captures each shard at a different instant."),
  LOCKING_READS(
      10,
      "a locking read",
      "Transactions and `Keyspace.update` back off after a conflict instead of queueing."),
  EVENTUAL_HASH_TAGS(10, "an EVENTUAL keyspace with hash tags"),
  REPEATED_EXPIRY(
      10,
      "expiring a row again",
      "If a transaction, split or merge stores a row just as it expires, a restarted replica can delete it earlier than the others, and the consistency check can report a difference."),
  IDEMPOTENCY_COPIES(
      10,
      "copying a transaction's idempotency key",
      "A transaction's idempotency key is forgotten when the keyspace of its first step is dropped or replaced, even if it wrote to other keyspaces."),
  ROW_INDEXES(
      10,
      "indexing EVENTUAL rows",
      "EVENTUAL rows have no [indexes](../internals/storage.md#indexes-of-eventual-rows), so tombstone GC and repair read whole slices, and short scans are slower. Each node builds them in the background afterward."),
  RESUMED_MIGRATIONS(
      10,
      "resuming a split or merge",
      "A split or merge starts its copy over when the source's leader changes."),
  SHARD_RECOVERY(10, "recovering single shards"),
  SLICE_INGESTION(
      10,
      "copying slices as files",
      "Rebuilds and moves of EVENTUAL rows write each row individually, which is slower."),
  LOADS(
      10,
      "ingesting the files of a restore",
      "`kv backup restore` writes each row with a put, which is several times slower."),
  SHARED_CHECKPOINTS(
      10,
      "sharing checkpoints while a node is down",
      "If no node holds all shards, [release 2's `kv backup create`](#earlier-backup-tools) needs all nodes after a write across shards."),
  UNSETTLED_SCAN_TIMES(
      10,
      "a session token that records unsettled rows of scans",
      "An EVENTUAL write whose idempotency key is older than its session token needs all replicas."),
  FENCED_REPLACEMENT(
      10,
      "replacing keyspaces together",
      "`kv backup restore --replace` swaps keyspaces one at a time, and a node that has not learned of a swap can briefly serve the old keyspace."),
  REGIONS(
      10,
      "a region",
      "Regions, leader preferences and local quorums are refused. A node that still runs release 1, 2 or 3 reads a local quorum as `majority`, so plain gRPC clients must send none."),
  FOLLOWER_READS(10, "a STRONG read at a follower", "Only leaders serve STRONG reads."),
  PACKED_PUTS(10, "a pack of puts in a shard's log", "Concurrent STRONG puts use more CPU."),

  FEED_MINIMUMS(
      11,
      "a minimum for a change feed",
      "If `ensure` lengthens a change feed while someone else does, the shorter of the two retentions can win."),
  SHARED_EXPIRING_CHECKS(
      11,
      "sharing the lock of a row with a TTL",
      "Transactions across shards that read the same row with a TTL take turns on it. That is much slower, and with many callers some fail with `UNAVAILABLE`."),
  COMBINED_INCREMENTS(
      11,
      "combining batches of increments",
      "Batches that increment the same rows across shards commit one at a time, which is much slower."),
  PROVISIONAL_SNAPSHOTS(
      11,
      "a provisional snapshot",
      "A call that takes a snapshot and times out can leave it held until its lifetime ends, or until `kv admin snapshot release`."),
  KEYSPACE_LIMITS(
      11,
      "a limit on a keyspace's size or rate",
      "The keyspace options `--max-bytes` and `--max-rate` are refused."),
  HTTP_CLIENT_LIBRARIES(
      11,
      "merging session tokens, naming an incarnation or running a consumer over HTTP",
      "HTTP requests with several session tokens or an incarnation are refused, and so are `POST /v1/session` and named consumers over HTTP. The Python and TypeScript libraries send a session's calls one at a time, and can apply a retried write again if its keyspace was replaced."),
  INDEXES(
      11,
      "a secondary index",
      "Secondary indexes cannot be created, and a restore leaves out those of its backup."),
  PREVIOUS_VALUES(
      11,
      "a change feed with previous values",
      "The keyspace option `--feed-previous` is refused."),
  FENCES(11, "a read-only keyspace", "The keyspace option `--read-only` is refused."),
  CONVERSIONS(
      11,
      "converting, copying or renaming a keyspace",
      "`kv keyspace convert`, `copy` and `rename` are refused.");

  /** The latest metadata format, in which new clusters start. */
  public static final byte LATEST_FORMAT = 11;

  private final byte format;
  private final String description;
  private final String restriction;

  Feature(int format, String description) {
    this(
        format,
        description,
        Character.toUpperCase(description.charAt(0)) + description.substring(1) + " is refused.");
  }

  Feature(int format, String description, String restriction) {
    this.format = (byte) format;
    this.description = description;
    this.restriction = restriction;
  }

  public byte format() {
    return format;
  }

  /** Returns the behavior of a cluster without the feature, in Markdown. */
  String restriction() {
    return restriction;
  }

  /** Returns the latest release that lacks the feature. */
  int lastReleaseWithout() {
    return switch (format) {
      case 2, 3, 4, 5, 6, 7, 8 -> 1;
      case 9 -> 2;
      case 10 -> 3;
      case 11 -> 4;
      default -> throw new AssertionError("no release has format " + format);
    };
  }

  /** Returns true if a cluster, node or log entry of the given metadata format has the feature. */
  public boolean isIn(int metadataFormat) {
    return metadataFormat >= format;
  }

  /** Returns true if a cluster, as a client sees it, has enabled the feature. */
  public boolean isIn(GetClusterResponse cluster) {
    return isIn(cluster.getFormat());
  }

  /** Returns the VERSION_UNSUPPORTED error for a request that needs the feature too early. */
  public CapstanException refusal() {
    return CapstanException.of(
        Failure.VERSION_UNSUPPORTED,
        "%s is not available while the cluster can be downgraded to release %d; upgrade all nodes, then run kv admin upgrade --finish"
            .formatted(description, lastReleaseWithout()));
  }
}

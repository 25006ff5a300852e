package io.capstan.server.membership;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataRecord;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.UserChange;
import io.capstan.server.replication.LogApplier;
import io.capstan.server.replication.LogPosition;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.transport.FormatRanges;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * The state machine of the metadata group. One row holds the entire state and its log position.
 *
 * <p>The row is a sealed record, and each log entry starts with a format byte. Thread safety: see
 * {@link LogApplier}.
 */
public final class MetadataApplier implements LogApplier {
  static final byte FORMAT = 1;

  /**
   * The format that adds hash tags. A release 1 replica would apply such commands differently, so
   * the format byte makes it halt instead. Newer fields are ignored in format 1 entries, which a
   * release 1 replica may have logged.
   */
  static final byte FORMAT_OF_HASH_TAGS = 2;

  /** The format that adds membership changes and replica moves. */
  static final byte FORMAT_OF_MOVES = 3;

  /** The format that adds address changes. */
  static final byte FORMAT_OF_ADDRESSES = 4;

  /** The format that adds users. */
  public static final byte FORMAT_OF_USERS = 5;

  /** The format that adds tombstone GC. */
  static final byte FORMAT_OF_PURGES = 6;

  /** The format that adds linearizable registers. The option is ignored in earlier formats. */
  static final byte FORMAT_OF_REGISTERS = 6;

  /** The format that adds conflict journals. */
  static final byte FORMAT_OF_CONFLICTS = 6;

  /** The format that adds siblings. The option is ignored in earlier formats. */
  static final byte FORMAT_OF_SIBLINGS = 7;

  /** The format that adds keyspaces with history. The option is ignored in earlier formats. */
  static final byte FORMAT_OF_HISTORY = 8;

  /** The first format after release 2, entered cluster-wide ({@link ClusterState#hasFormat9}). */
  public static final byte FORMAT_OF_RECOVERY = 9;

  /** The latest command format that this release supports. */
  public static final byte FORMAT_MAX = FormatRanges.METADATA_MAX;

  /** Key of the cluster state applied from the local metadata log. */
  private static final byte[] ROW =
      new RowKey(RowKey.Kind.METADATA, 0, 0, ByteString.EMPTY).toBytes();

  /** Key of the cluster state last received from a peer rather than applied from the log. */
  private static final byte[] RECEIVED =
      new RowKey(RowKey.Kind.METADATA, 0, 0, ByteString.copyFromUtf8("told")).toBytes();

  private final RowStore store;
  private final Consumer<ClusterMetadata> published;
  private ClusterMetadata state = ClusterMetadata.getDefaultInstance();
  private volatile LogPosition recorded = LogPosition.NOTHING;

  /** Creates a state machine over the STRONG row store. It also publishes the state it restores. */
  public MetadataApplier(RowStore store, Consumer<ClusterMetadata> published) {
    this.store = store;
    this.published = published;
  }

  @Override
  public String name() {
    return "the metadata";
  }

  @Override
  public LogPosition restore() {
    publish(read(store, RECEIVED));
    MetadataRecord record = read(store, ROW);
    // A record without a log index was received from a peer before this node had a replica.
    if (record.getIndex() >= 0) {
      state = record.getMetadata();
      recorded = new LogPosition(record.getTerm(), record.getIndex());
    }
    publish(record);
    return recorded;
  }

  private void publish(MetadataRecord record) {
    if (record.hasMetadata()) {
      published.accept(record.getMetadata());
    }
  }

  private static MetadataRecord read(RowStore store, byte[] key) {
    byte[] row = store.get(key);
    return row == null
        ? MetadataRecord.newBuilder().setIndex(LogPosition.NOTHING.index()).build()
        : RecordCodec.decode(key, row, MetadataRecord.parser());
  }

  @Override
  public MetadataResult apply(LogPosition position, ByteBuffer entry) {
    byte format = format(entry, position);
    MetadataCommand command;
    try {
      command = withKnownOptions(format, withKnownKinds(format, MetadataCommand.parseFrom(entry)));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("metadata entry " + position + " is corrupt", e);
    }
    MetadataResult result = MetadataTransition.apply(state, command);
    keep(store, ROW, position, result.getMetadata());
    state = result.getMetadata();
    recorded = position;
    published.accept(state);
    return result;
  }

  @Override
  public void advance(LogPosition position) {
    // The row keeps the position of the last command. Replaying the entries after it has no effect.
  }

  @Override
  public LogPosition recorded() {
    return recorded;
  }

  /** Returns a snapshot of the local replica, or empty bytes if this node has no replica. */
  public static ByteString replica(RowStore store) {
    byte[] row = store.get(ROW);
    return row == null || record(row).getIndex() < 0 ? ByteString.EMPTY : ByteString.copyFrom(row);
  }

  /** Decodes a snapshot returned by {@link #replica}, including its log position. */
  static MetadataRecord record(byte[] replica) {
    return RecordCodec.decode(ROW, replica, MetadataRecord.parser());
  }

  /** Removes the local replica's state, retaining it as if it had been received from a peer. */
  public static void leave(RowStore store) {
    MetadataRecord record = read(store, ROW);
    if (record.getMetadata().getEpoch() > read(store, RECEIVED).getMetadata().getEpoch()) {
      storeReceived(store, record.getMetadata());
    }
    store.write(new RowStore.Batch().delete(ROW));
    store.flush();
  }

  /** Durably stores a state as applied from the log at the given position. */
  public static void keep(RowStore store, LogPosition position, ClusterMetadata metadata) {
    keep(store, ROW, position, metadata);
    // No Raft log can replay this state, and only table files report their corruption.
    store.flush();
  }

  /** Durably stores a state received from a peer. */
  static void storeReceived(RowStore store, ClusterMetadata metadata) {
    keep(store, RECEIVED, LogPosition.NOTHING, metadata);
  }

  private static void keep(
      RowStore store, byte[] key, LogPosition position, ClusterMetadata metadata) {
    MetadataRecord record =
        MetadataRecord.newBuilder()
            .setTerm(position.term())
            .setIndex(position.index())
            .setMetadata(metadata)
            .build();
    // After a crash, the node verifies its peers against this state.
    store.putDurably(key, RecordCodec.encode(key, record));
  }

  private static byte format(ByteBuffer entry, LogPosition position) {
    byte format = entry.get();
    if (format < FORMAT || format > FORMAT_MAX) {
      throw new IllegalStateException(
          "metadata entry %s has format %d, this release reads formats %d to %d"
              .formatted(position, format, FORMAT, FORMAT_MAX));
    }
    return format;
  }

  private static MetadataCommand withKnownOptions(byte format, MetadataCommand command) {
    if (format < FORMAT_OF_CONFLICTS && command.getAlterKeyspace().hasConflictJournal()) {
      AlterKeyspaceRequest without =
          command.getAlterKeyspace().toBuilder().clearConflictJournal().build();
      return command.toBuilder().setAlterKeyspace(without).build();
    }
    if (format != FORMAT || !command.getCreateKeyspace().getHashTags()) {
      return command;
    }
    CreateKeyspaceRequest untagged =
        command.getCreateKeyspace().toBuilder().clearHashTags().build();
    return command.toBuilder().setCreateKeyspace(untagged).build();
  }

  private static MetadataCommand withKnownKinds(byte format, MetadataCommand command) {
    if (format < FORMAT_OF_RECOVERY && command.getAlterKeyspace().getPin()) {
      return command.toBuilder()
          .setAlterKeyspace(command.getAlterKeyspace().toBuilder().clearPin())
          .build();
    }
    if (!command.hasCreateKeyspace()) {
      return command;
    }
    CreateKeyspaceRequest.Builder known = command.getCreateKeyspace().toBuilder();
    if (format < FORMAT_OF_REGISTERS) {
      known.clearLinearizableRegister();
    }
    if (format < FORMAT_OF_SIBLINGS) {
      known.clearSiblings();
    }
    if (format < FORMAT_OF_RECOVERY) {
      known.clearPinned();
    }
    if (format < FORMAT_OF_HISTORY) {
      known.clearHistory();
    }
    return command.toBuilder().setCreateKeyspace(known).build();
  }

  static byte[] entry(MetadataCommand command) {
    ByteBuffer entry = ByteBuffer.allocate(1 + command.getSerializedSize());
    return entry.put(formatOf(command)).put(command.toByteArray()).array();
  }

  /** Returns true if the command changes the shards, pins a keyspace or sets the replication. */
  static boolean rescales(MetadataCommand command) {
    return command.hasChangeShards()
        || command.getCreateKeyspace().getPinned()
        || command.getAlterKeyspace().getPin()
        || command.getPlanReplicas().getReplication() != 0;
  }

  private static byte formatOf(MetadataCommand command) {
    if (rescales(command)) {
      return FORMAT_OF_RECOVERY;
    }
    return switch (command.getKindCase()) {
      case PLAN_REPLICAS, REPORT_VOTERS, REMOVE_NODE, ADVANCE_SLICES -> FORMAT_OF_MOVES;
      case MOVE_NODE -> FORMAT_OF_ADDRESSES;
      case CHANGE_USER -> formatOf(command.getChangeUser());
      case REMOVE_USER -> FORMAT_OF_USERS;
      case PURGE_DELETED ->
          command.getPurgeDeleted().getPartialCount() == 0 ? FORMAT_OF_PURGES : FORMAT_OF_RECOVERY;
      case CREATE_KEYSPACE -> formatOf(command.getCreateKeyspace());
      case ALTER_KEYSPACE ->
          command.getAlterKeyspace().hasConflictJournal() ? FORMAT_OF_CONFLICTS : FORMAT;
      case RAISE_FORMAT, REPLACE_KEYSPACE, ALLOW_REJOIN, REJOIN_NODE, CHANGE_SHARDS ->
          FORMAT_OF_RECOVERY;
      case BOOTSTRAP -> command.getBootstrap().getFormat() == 0 ? FORMAT : FORMAT_OF_RECOVERY;
      case ADD_NODE, DROP_KEYSPACE, KIND_NOT_SET -> FORMAT;
    };
  }

  private static byte formatOf(UserChange change) {
    boolean overlaps = change.hasOverlap() || change.getRestoredPreviousTokensCount() > 0;
    return overlaps ? FORMAT_OF_RECOVERY : FORMAT_OF_USERS;
  }

  private static byte formatOf(CreateKeyspaceRequest request) {
    if (request.hasHistory()) {
      return FORMAT_OF_HISTORY;
    }
    if (request.getSiblings()) {
      return FORMAT_OF_SIBLINGS;
    }
    if (request.getLinearizableRegister()) {
      return FORMAT_OF_REGISTERS;
    }
    if (request.getOptions().getConflictJournal() != 0) {
      return FORMAT_OF_CONFLICTS;
    }
    return request.getHashTags() ? FORMAT_OF_HASH_TAGS : FORMAT;
  }
}

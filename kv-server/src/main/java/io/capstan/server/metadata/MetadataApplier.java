package io.capstan.server.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataRecord;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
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

  /** Returns a state machine over a copy of the local replica, which leaves the store unchanged. */
  public static MetadataApplier inMemory(RowStore store, Consumer<ClusterMetadata> published) {
    var copy = new MemoryRowStore();
    copy.putDurably(ROW, RecordCodec.encode(ROW, read(store, ROW)));
    return new MetadataApplier(copy, published);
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
      command = MetadataFormats.asOf(format, MetadataCommand.parseFrom(entry));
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
    if (format < FORMAT || format > Feature.LATEST_FORMAT) {
      throw new IllegalStateException(
          "metadata entry %s has format %d, this release reads formats %d to %d"
              .formatted(position, format, FORMAT, Feature.LATEST_FORMAT));
    }
    return format;
  }

  static byte[] entry(MetadataCommand command) {
    ByteBuffer entry = ByteBuffer.allocate(1 + command.getSerializedSize());
    return entry.put(MetadataFormats.of(command)).put(command.toByteArray()).array();
  }
}

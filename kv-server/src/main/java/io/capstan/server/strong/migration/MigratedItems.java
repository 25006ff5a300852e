package io.capstan.server.strong.migration;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.IdempotencyRecord;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.MigrationStep.Item;
import io.capstan.log.v1.SessionRecord;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.IdempotencyTable;
import io.capstan.server.core.Row;
import io.capstan.server.core.SessionKey;
import io.capstan.server.core.SessionState;
import io.capstan.server.core.ShardTime;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOrigin.Predecessor;
import io.capstan.v1.Migration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The conversion of a source's stored entries to the items of a migration.
 *
 * @param keyspaces returns the keyspace with an incarnation, unless it is pinned or dropped
 * @param predecessors the dropped keyspaces whose idempotency records remain, by incarnation
 */
record MigratedItems(
    Migration migration,
    IntFunction<Optional<Keyspace>> keyspaces,
    Map<Integer, Predecessor> predecessors,
    ShardTime time) {
  /** An outcome has at most about 20 KiB, so that a chunk fits in a log entry. */
  private static final int OUTCOMES_PER_CHUNK = 32;

  /** Returns the item for a row or an idempotency record, or empty if it does not migrate. */
  Optional<Item> of(RowKey key, Function<byte[], byte @Nullable []> values) {
    Optional<Keyspace> migrating = keyspaces.apply(key.keyspaceIncarnation());
    Predecessor replaced = predecessors.get(key.keyspaceIncarnation());
    boolean migrates = replaced == null ? migrating.isPresent() : !replaced.getPinned();
    Optional<Item.Builder> item =
        key.kind() == RowKey.Kind.ROW
            ? migrating.flatMap(keyspace -> row(keyspace, key, values))
            : idempotency(key, migrates, values)
                .map(found -> found.setOutlivesDrop(replaced != null));
    return item.map(found -> found.setKeyspaceIncarnation(key.keyspaceIncarnation()).build());
  }

  private Optional<Item.Builder> row(
      Keyspace keyspace, RowKey key, Function<byte[], byte @Nullable []> values) {
    if (!SliceRanges.keyFilter(migration.getSlices(), keyspace.getHashTags()).test(key.rest())) {
      return Optional.empty();
    }
    Item.Builder item = Item.newBuilder().setKey(key.rest());
    byte[] diskKey = key.toBytes();
    byte[] value = values.apply(diskKey);
    if (value == null) {
      return Optional.of(item.setAbsent(true));
    }
    Row row = RowCodec.decode(diskKey, value);
    item.getRowBuilder()
        .setFlags(row.flags())
        .setExpiryMillis(row.expiryMillis() == 0 ? 0 : Math.max(1, time.toWall(row.expiryMillis())))
        .setVersion(ByteString.copyFrom(row.version().toBytes()))
        .setPayload(row.payload());
    return Optional.of(item);
  }

  /** A record without a slice belongs to a range deletion, and both shards need it. */
  private Optional<Item.Builder> idempotency(
      RowKey key, boolean keyspaceMigrates, Function<byte[], byte @Nullable []> values) {
    byte[] diskKey = key.toBytes();
    return IdempotencyTable.idOf(key.rest())
        .flatMap(id ->
            Optional.ofNullable(values.apply(diskKey))
                .map(value -> RecordCodec.decode(diskKey, value, IdempotencyRecord.parser()))
                .filter(found -> keyspaceMigrates || found.getCopy())
                .filter(found ->
                    !found.hasSlice()
                        || SliceRanges.contains(migration.getSlices(), found.getSlice()))
                .map(found -> Item.newBuilder().setKey(id).setIdempotency(found.toByteString())));
  }

  /** Returns the chunks of a stored session, or none if it covers no migrating slice. */
  List<Item> ofSession(Entry stored) {
    SessionRecord row =
        SessionState.withoutRuns(
            RecordCodec.decode(stored.key(), stored.value(), SessionRecord.parser()));
    int covered =
        BitSet.valueOf(row.getUnknownSlices().toByteArray())
            .nextClearBit(migration.getSlices().getFirst());
    if (!SliceRanges.contains(migration.getSlices(), covered)) {
      return List.of();
    }
    MigrationStep.Session.Builder chunk = atTarget(ShardKeys.sessionOf(stored.key()));
    List<Item> chunks = new ArrayList<>();
    for (int from = 0; !chunk.getLast(); from += OUTCOMES_PER_CHUNK) {
      int to = Math.min(row.getRememberedCount(), from + OUTCOMES_PER_CHUNK);
      var outcomes =
          row.toBuilder()
              .clearRemembered()
              .addAllRemembered(row.getRememberedList().subList(from, to));
      chunk
          .setRecord(outcomes.build().toByteString())
          .setFirst(from == 0)
          .setLast(to == row.getRememberedCount());
      chunks.add(Item.newBuilder().setSession(chunk).build());
    }
    return Collections.unmodifiableList(chunks);
  }

  private MigrationStep.Session.Builder atTarget(SessionKey key) {
    int opener = key.shard() == SessionKey.OWN ? migration.getSource() : key.shard();
    MigrationStep.Session.Builder session = MigrationStep.Session.newBuilder().setId(key.id());
    return opener == migration.getTarget() ? session : session.setShard(opener);
  }
}

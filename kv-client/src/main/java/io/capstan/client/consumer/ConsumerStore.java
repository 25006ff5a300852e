package io.capstan.client.consumer;

import io.capstan.client.CapstanClient;
import io.capstan.client.Expected;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.TransactionContext;
import io.capstan.client.Value;
import io.capstan.consumer.Assignment;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerCursors;
import io.capstan.consumer.ConsumerGaps;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.EffectKeyspaces;
import io.capstan.error.CapstanException;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.KeyRange;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The keyspace that stores consumers, in the format of {@link ConsumerRecord}. Immutable; calls
 * block.
 *
 * <p>Each slice's cursor is in exactly one row. Only transactions move it, and an instance advances
 * its row only from the value that it last saw. An evicted instance or a delayed write therefore
 * cannot commit a change twice. Heartbeats, and thus clocks, decide only when slices move.
 */
public final class ConsumerStore {
  public static final String DEFAULT_KEYSPACE = ConsumerId.DEFAULT_STORE;

  private final CapstanClient client;
  private final Keyspace rows;

  public ConsumerStore(CapstanClient client, String keyspace) {
    this.client = client;
    this.rows = client.keyspace(keyspace).with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
  }

  public String keyspace() {
    return rows.name();
  }

  public FailureStore failures(ConsumerId id) {
    return new FailureStore(client, this, id);
  }

  Keyspace rows() {
    return rows;
  }

  public boolean exists() {
    return ConsumerFeed.await(client.cluster()).keyspace(keyspace()).isPresent();
  }

  /** Returns the consumers in key order. */
  public List<ConsumerId> list() {
    List<ConsumerId> ids = new ArrayList<>();
    rows.scan(ScanRange.prefix(new byte[] {'{'}).keysOnly(true))
        .forEachRemaining(row -> ConsumerId.ofRecordKey(row.key()).ifPresent(ids::add));
    return ids;
  }

  /** Returns a consumer's state, or throws if some of its rows were lost or overwritten. */
  public Optional<ConsumerState> read(ConsumerId id) {
    ScanRange range = ScanRange.prefix(id.recordKey());
    Optional<ConsumerState> state = decode(id, rows.scan(range));
    if (state.isPresent()
        && !state.get().isIntact()) { // the pages of a scan may have straddled a move
      state = decode(id, client.transactAndGet(tx -> tx.scan(keyspace(), range)).iterator());
    }
    if (state.isPresent() && !state.get().isIntact()) {
      throw ConsumerGaps.lostRows(id, keyspace());
    }
    return state;
  }

  /** Decodes a consumer's rows, which are in key order. Returns empty if it has no record. */
  public static Optional<ConsumerState> decode(ConsumerId id, Iterator<Row> rows) {
    return ConsumerState.decode(id, rows, Row::key, Row::value);
  }

  /** Returns a consumer's record, even if its other rows are not intact. */
  public Optional<ConsumerRecord> record(ConsumerId id) {
    return rows.get(id.recordKey()).value().map(row -> ConsumerState.decodeRecord(id, row.bytes()));
  }

  /** Creates a consumer unless it exists. */
  public void create(ConsumerId id, KeyRange keys, StartPosition start) {
    if (record(id).isEmpty()) {
      ConsumerRecord record = ConsumerFeed.newRecord(client, id, keys, start);
      client.transact(tx -> {
        if (tx.get(keyspace(), id.recordKey()).isEmpty()) {
          replace(tx, id, record);
        }
      });
    }
  }

  /** Creates or repositions a consumer. Its instances lose their slices, and claim them again. */
  public void reset(ConsumerId id, KeyRange keys, StartPosition start) {
    ConsumerRecord record = ConsumerFeed.newRecord(client, id, keys, start);
    client.transact(tx -> {
      replace(tx, id, start == StartPosition.NOW ? withoutRewind(tx, id, record) : record);
      deletePrefix(tx, EffectKeyspaces.key(id, ""));
    });
    rows.deleteRange(ScanRange.prefix(Backlog.prefix(id)));
  }

  /** Advances a new record past the changes that instances have handled since it was made. */
  private ConsumerRecord withoutRewind(
      TransactionContext tx, ConsumerId id, ConsumerRecord record) {
    List<Row> stored = tx.scan(keyspace(), ScanRange.prefix(id.recordKey()));
    try {
      return decode(id, stored.iterator()).map(state -> state.advance(record)).orElse(record);
    } catch (CapstanException unreadable) {
      return record; // a reset also repairs overwritten rows
    }
  }

  /** Deletes a consumer, and returns false if it did not exist. Heartbeats are left to expire. */
  public boolean delete(ConsumerId id) {
    boolean deleted =
        client.transactAndGet(tx -> {
          boolean existed = tx.get(keyspace(), id.recordKey()).isPresent();
          deleteProgress(tx, id);
          deletePrefix(tx, EffectKeyspaces.key(id, ""));
          tx.delete(keyspace(), id.recordKey());
          return existed;
        });
    rows.deleteRange(ScanRange.prefix(Backlog.prefix(id)));
    return deleted;
  }

  /** Returns the backlog of a record, which is empty unless the consumer was restored. */
  Backlog backlog(ConsumerId id, ConsumerRecord record) {
    return new Backlog(id, record.getBacklog(), key -> rows.get(key).value().map(Value::bytes));
  }

  /** Deletes a consumer's backlog if all its slices have left it. */
  public void deleteHandledBacklog(ConsumerState seen) {
    if (!seen.record().hasBacklog() || Backlog.isIn(seen.bookmark())) {
      return;
    }
    ConsumerId id = seen.id();
    long backlog = seen.record().getBacklog().getId();
    rows.deleteRange(ScanRange.prefix(Backlog.prefix(id, backlog)));
    client.transact(tx ->
        tx.get(keyspace(), id.recordKey())
            .map(stored -> ConsumerState.decodeRecord(id, stored))
            .filter(record -> record.getBacklog().getId() == backlog)
            .ifPresent(
                record -> write(tx, id.recordKey(), Backlog.withoutBacklog(record).toByteArray())));
  }

  /** Records that a consumer's transactions write a keyspace. */
  public void addEffectKeyspace(ConsumerId id, String keyspace) {
    rows.put(EffectKeyspaces.key(id, keyspace), new byte[0]);
  }

  void replace(TransactionContext tx, ConsumerId id, ConsumerRecord record) {
    deleteProgress(tx, id);
    tx.put(keyspace(), id.recordKey(), record.toByteArray());
  }

  private void deleteProgress(TransactionContext tx, ConsumerId id) {
    deletePrefix(tx, id.shareKey(""));
    deletePrefix(tx, id.failurePrefix());
  }

  private void deletePrefix(TransactionContext tx, byte[] prefix) {
    tx.scan(keyspace(), ScanRange.prefix(prefix)).forEach(row -> tx.delete(keyspace(), row.key()));
  }

  public void heartbeat(ConsumerId id, String instance, Duration ttl) {
    rows.put(id.heartbeatKey(instance), new byte[0], ttl);
  }

  /** Advances an instance's bookmark, or returns false if the stored one is not {@code from}. */
  public boolean advance(ConsumerId id, String instance, FeedBookmark from, FeedBookmark to) {
    return rows.compareAndSet(
            id.shareKey(instance), Expected.value(from.toByteArray()), to.toByteArray())
        .value()
        .applied();
  }

  /**
   * Evicts expired instances, releases an instance's slices outside its target, and claims the free
   * ones inside. This reads no live peer's bookmark, and so does not conflict with its commits.
   *
   * @param seen a recent state, which may be stale
   * @param keys the instance's keys. It gets no slices if a reset has changed them, because it
   *     could otherwise store its progress past changes that it has filtered out
   * @return empty if the consumer was deleted
   */
  public Optional<Assignment> rebalance(ConsumerState seen, String instance, KeyRange keys) {
    ConsumerId id = seen.id();
    return client.transactAndGet(tx -> {
      List<String> evicted =
          seen.expired().stream()
              .limit(ConsumerState.EVICTIONS_MAX)
              .filter(other ->
                  !other.equals(instance) && tx.get(keyspace(), id.heartbeatKey(other)).isEmpty())
              .toList();
      return assign(
          tx,
          id,
          instance,
          record -> record.getKeys().equals(keys) ? seen.target(instance) : SliceRanges.NONE,
          evicted);
    });
  }

  /** Releases an instance's slices, and removes its heartbeat. */
  public void leave(ConsumerId id, String instance) {
    client.transact(tx -> {
      var unused = assign(tx, id, instance, record -> SliceRanges.NONE, List.of());
      tx.delete(keyspace(), id.heartbeatKey(instance));
      tx.delete(keyspace(), id.errorKey(instance));
    });
  }

  private Optional<Assignment> assign(
      TransactionContext tx,
      ConsumerId id,
      String instance,
      Function<ConsumerRecord, SliceRange> targetOf,
      List<String> evicted) {
    Optional<byte[]> stored =
        tx.getAll(keyspace(), List.of(id.recordKey(), id.shareKey(instance))).get(0);
    if (stored.isEmpty()) {
      return Optional.empty();
    }
    ConsumerRecord record = ConsumerState.decodeRecord(id, stored.get());
    FeedBookmark free = withShare(tx, id, instance, record.getUnassigned());
    for (String other : evicted) {
      free = withShare(tx, id, other, free);
      write(tx, id.shareKey(other), null);
    }
    SliceRange target = targetOf.apply(record);
    FeedBookmark share = FeedBookmarks.within(free, target);
    write(tx, id.shareKey(instance), share.getCursorsCount() == 0 ? null : share.toByteArray());
    write(
        tx,
        id.recordKey(),
        record.toBuilder()
            .setUnassigned(ConsumerCursors.outside(free, target))
            .build()
            .toByteArray());
    return Optional.of(new Assignment(record, share));
  }

  private FeedBookmark withShare(
      TransactionContext tx, ConsumerId id, String instance, FeedBookmark others) {
    return tx.get(keyspace(), id.shareKey(instance))
        .map(value ->
            FeedBookmarks.update(others, ConsumerState.parse(id, FeedBookmark.parser(), value)))
        .orElse(others);
  }

  /** Puts or deletes a row, unless that would not change it. */
  private void write(TransactionContext tx, byte[] key, byte @Nullable [] value) {
    if (Arrays.equals(tx.get(keyspace(), key).orElse(null), value)) {
      return;
    }
    if (value == null) {
      tx.delete(keyspace(), key);
    } else {
      tx.put(keyspace(), key, value);
    }
  }
}

package io.capstan.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Expected;
import io.capstan.client.Keyspace;
import io.capstan.client.TransactionContext;
import io.capstan.consumer.Assignment;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.FailedChange;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The stored failures of one consumer, and the two ways past a failed change. Immutable; calls
 * block.
 *
 * <p>A failure is stored only while the bookmark is just before its change, and cursors move only
 * forward between resets. Moving that slice's cursor past the change therefore skips nothing else.
 */
public final class FailureStore {
  private static final int SKIP_ATTEMPTS = 10;

  private final CapstanClient client;
  private final ConsumerStore store;
  private final ConsumerId id;
  private final String keyspace;

  FailureStore(CapstanClient client, ConsumerStore store, ConsumerId id) {
    this.client = client;
    this.store = store;
    this.id = id;
    this.keyspace = store.keyspace();
  }

  /**
   * Stores the failure of the first change after an instance's bookmark.
   *
   * @param counts true if this attempt counts toward a dead letter
   * @return the failure with the attempts of all instances, or empty if the bookmark has changed
   */
  public Optional<FailedChange> record(
      String instance, Assignment stored, FailedChange failed, boolean counts) {
    byte[] key = id.failureKey(failed.slice());
    return client.transactAndGet(tx -> {
      if (!hasShare(tx, instance, stored.share())) {
        return Optional.empty();
      }
      int earlier =
          tx.get(keyspace, key)
              .flatMap(FailedChange::decode)
              .filter(same -> same.belongsTo(stored.definition()) && same.id().equals(failed.id()))
              .map(FailedChange::attempts)
              .orElse(0);
      FailedChange counted = failed.withAttempts(earlier + (counts ? 1 : 0));
      tx.put(keyspace, key, counted.stored().toByteArray());
      return Optional.of(counted);
    });
  }

  /**
   * Writes a dead letter and advances an instance's bookmark, atomically. Returns false if the
   * stored bookmark is not {@code from}.
   */
  public boolean setAside(String instance, FeedBookmark from, FeedBookmark to, DeadLetter letter) {
    return client.transactAndGet(tx -> {
      if (!hasShare(tx, instance, from)) {
        return false;
      }
      letter.write(tx);
      tx.put(keyspace, id.shareKey(instance), to.toByteArray());
      tx.delete(keyspace, id.failureKey(letter.failed().slice()));
      return true;
    });
  }

  private boolean hasShare(TransactionContext tx, String instance, FeedBookmark share) {
    return Arrays.equals(tx.get(keyspace, id.shareKey(instance)).orElse(null), share.toByteArray());
  }

  /** Skips the failing change with the given id, or returns empty if there is none. */
  public Optional<FailedChange> skip(String change) {
    for (int attempt = 0; attempt < SKIP_ATTEMPTS; attempt++) {
      Optional<ConsumerState> state = store.read(id);
      Optional<FailedChange> found =
          state.stream()
              .flatMap(read -> read.failing().stream())
              .filter(failed -> failed.id().equals(change))
              .findFirst();
      if (found.isEmpty()) {
        return found;
      }
      Optional<String> owner = state.orElseThrow().owner(found.get().slice());
      if (client.transactAndGet(tx -> skip(tx, found.get(), owner))) {
        return found;
      }
    }
    throw CapstanException.of(
        Failure.TRANSACTION_CONFLICT,
        "the keys of %s keep moving between instances, so nothing was skipped; try again"
            .formatted(id));
  }

  /**
   * Returns false if the slice has moved or advanced. This reads no other instance's bookmark, and
   * so does not conflict with its commits.
   */
  private boolean skip(TransactionContext tx, FailedChange failed, Optional<String> owner) {
    byte[] key = owner.map(id::shareKey).orElse(id.recordKey());
    Optional<byte[]> definition = tx.get(keyspace, id.recordKey());
    Optional<byte[]> row = tx.get(keyspace, key);
    if (definition.isEmpty() || row.isEmpty()) {
      return false;
    }
    ConsumerRecord record = ConsumerState.decodeRecord(id, definition.get());
    FeedBookmark bookmark =
        owner.isPresent()
            ? ConsumerState.parse(id, FeedBookmark.parser(), row.get())
            : record.getUnassigned();
    if (!failed.isNext(record, bookmark)) {
      return false;
    }
    FeedBookmark next = failed.skippedIn(bookmark);
    tx.put(
        keyspace,
        key,
        owner.isPresent()
            ? next.toByteArray()
            : record.toBuilder().setUnassigned(next).build().toByteArray());
    tx.delete(keyspace, id.failureKey(failed.slice()));
    return true;
  }

  /**
   * Stores or removes an instance's failure that concerns no change, and removes obsolete failures.
   *
   * @param seen a recent state, which may be stale
   */
  public void refresh(ConsumerState seen, String instance, @Nullable String error, Duration ttl) {
    Keyspace rows = client.keyspace(keyspace);
    if (error != null) {
      rows.put(id.errorKey(instance), error.getBytes(UTF_8), ttl);
    } else if (seen.errors().containsKey(instance)) {
      rows.delete(id.errorKey(instance));
    }
    List<FailedChange> failing = seen.failing();
    for (FailedChange failed : seen.recorded()) {
      if (!failing.contains(failed)) {
        var unused =
            rows.compareAndDelete(
                id.failureKey(failed.slice()), Expected.value(failed.stored().toByteArray()));
      }
    }
  }
}

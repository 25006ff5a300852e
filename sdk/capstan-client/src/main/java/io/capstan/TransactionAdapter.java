package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.Value;
import io.capstan.internal.sdk.recipe.LockRows;
import io.capstan.internal.sdk.recipe.RowHold;
import io.capstan.internal.sdk.request.KeyText;
import io.capstan.runtime.Futures;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The conversions between one attempt's typed calls and the low-level client, which the blocking
 * and asynchronous contexts share. Thread-safe.
 */
final class TransactionAdapter {
  private record EncodedKey(String keyspace, ByteString bytes) {}

  /** The method {@code require} of either low-level context. */
  interface Requirer {
    void require(
        String keyspace,
        int incarnation,
        byte[] key,
        byte[] version,
        Supplier<RuntimeException> failure);
  }

  private final Transactions runner;
  private final Map<EncodedKey, Object> incremented = new ConcurrentHashMap<>();
  private final Set<String> written = ConcurrentHashMap.newKeySet();
  private final Set<Hold> required = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Throwable failedWrite;

  TransactionAdapter(Transactions runner) {
    this.runner = runner;
  }

  <K, V> AsyncKeyspace<K, V> admit(Keyspace<K, V> keyspace) {
    return runner.admit(keyspace.async());
  }

  <K, V> AsyncKeyspace<K, V> admit(RowRange<K, V> range) {
    return runner.admit(range.keyspace());
  }

  /** Runs a write. Its failure, which a codec may cause, prevents the commit. */
  <K, V> void write(Keyspace<K, V> keyspace, Consumer<AsyncKeyspace<K, V>> write) {
    essential(() -> write.accept(admit(keyspace)));
    written.add(keyspace.name());
  }

  /** Adds a hold's check to the commit. A failure to do so prevents the commit. */
  void require(Hold hold, Requirer raw) {
    essential(() -> {
      runner.admit(hold);
      RowHold held = hold.rows();
      if (held.isReleased()) {
        throw hold.lost();
      }
      LockRows rows = held.rows();
      raw.require(
          rows.keyspace(), rows.incarnation(), rows.holderKey(), held.version(), hold::lost);
      required.add(hold);
    });
  }

  /**
   * Returns a settled outcome, or fails if the commit was not applied and a required hold is lost.
   * The outcome names any one failed step, so this asks the cluster about each hold.
   */
  private CompletableFuture<WriteOutcome> unlessLost(WriteOutcome settled) {
    if (settled.isApplied()) {
      return CompletableFuture.completedFuture(settled);
    }
    return CompletableFuture.allOf(
            required.stream()
                .map(TransactionAdapter::failIfLost)
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(current -> settled);
  }

  private static CompletableFuture<?> failIfLost(Hold hold) {
    return hold.rows()
        .isCurrent()
        .exceptionally(unreachable -> true) // the next transaction finds out
        .thenAccept(current -> {
          if (!current) {
            throw hold.lost();
          }
        })
        .toCompletableFuture();
  }

  /** Runs a call without which the transaction must not commit. */
  private void essential(Runnable call) {
    try {
      call.run();
    } catch (io.capstan.error.CapstanException e) {
      CapstanException failure = translate(e);
      failedWrite = failure;
      throw failure;
    } catch (Throwable e) {
      failedWrite = e;
      throw e;
    }
  }

  Set<String> writtenKeyspaces() {
    return written;
  }

  /** Encodes the key of an increment, and remembers it for an {@link OutOfBoundsException}. */
  <K> byte[] incrementedKey(AsyncKeyspace<K, ?> rows, K key) {
    byte[] bytes = rows.key(key);
    incremented.put(new EncodedKey(rows.name(), ByteString.copyFrom(bytes)), key);
    return bytes;
  }

  /** Returns the body's result, or throws if the body ignored a failed write. */
  <T> T complete(T result) {
    Throwable ignored = failedWrite;
    if (ignored != null) {
      throw new IllegalStateException(
          "the transaction wrote nothing, because one of its calls failed; do not ignore "
              + ignored,
          ignored);
    }
    return result;
  }

  Throwable translateAny(Throwable thrown) {
    Throwable cause = Futures.unwrap(thrown);
    return cause instanceof io.capstan.error.CapstanException failure ? translate(failure) : cause;
  }

  CapstanException translate(io.capstan.error.CapstanException failure) {
    if (!(failure instanceof io.capstan.client.OutOfBoundsException bound)) {
      return Failures.of(
          failure, Transactions.VERB, runner.pendingWrite(failure, this::unlessLost));
    }
    Object key =
        incremented.getOrDefault(
            new EncodedKey(bound.keyspace(), ByteString.copyFrom(bound.key())), bound.key());
    String message =
        "increment of %s/%s: %s"
            .formatted(bound.keyspace(), KeyText.printed(key), bound.getMessage());
    return new OutOfBoundsException(message, bound, bound.keyspace(), key, bound.value());
  }

  static <K, V> Map<K, V> decode(
      AsyncKeyspace<K, V> rows, List<K> keys, List<Optional<byte[]>> values) {
    Map<K, V> found = new LinkedHashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      K key = keys.get(i);
      values.get(i).ifPresent(bytes -> found.put(key, rows.decodedValue(key, bytes)));
    }
    return found;
  }

  static <K, V> Entry<K, V> entry(AsyncKeyspace<K, V> rows, K key, Value row) {
    return new Entry<>(
        key, rows.decodedValue(key, row.bytes()), new Version(row.version()), row.expiresAt());
  }
}

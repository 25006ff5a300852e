package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.v1.Put;
import io.capstan.v1.Transact;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One attempt of an optimistic transaction. Thread-safe; calls run one at a time. */
final class TransactionAttempt implements TransactionContext {
  private final TransactionCalls calls;
  private final TransactionBuffer buffer = new TransactionBuffer();
  private final Map<String, Integer> incarnations = new HashMap<>();
  private final @Nullable Thread owner;
  private @Nullable Throwable failedCall;
  private boolean ended;
  private boolean isRetry;

  /** Creates an attempt that only {@code owner} may use, or any thread if it is null. */
  TransactionAttempt(TransactionCalls calls, @Nullable Thread owner) {
    this.owner = owner;
    this.calls = calls;
  }

  @Override
  public synchronized List<Optional<byte[]>> getAll(String keyspace, List<byte[]> keys) {
    requireOpen();
    List<TransactionKey> wanted = keys.stream().map(key -> resolve(keyspace, key)).toList();
    List<TransactionKey> missing = buffer.missing(wanted);
    if (missing.size() == 1 && owner != null && !isRetry) {
      // A body can run again, so a stale row costs only a retry.
      buffer.addUnconfirmed(missing.get(0), calls.readUnconfirmed(missing.get(0)));
    } else if (!missing.isEmpty()) {
      buffer.addSnapshot(calls.readSnapshot(missing));
    }
    return wanted.stream().map(key -> buffer.read(key).map(ByteString::toByteArray)).toList();
  }

  @Override
  public void put(String keyspace, byte[] key, byte[] value, Duration ttl) {
    write(
        keyspace,
        key,
        row ->
            row.newStep().setPut(Operations.putOf(row.bytes(), ByteString.copyFrom(value), ttl)));
  }

  @Override
  public void putKeepingExpiry(String keyspace, byte[] key, byte[] value, Duration ttl) {
    write(
        keyspace,
        key,
        row -> {
          calls.require(Feature.KEEP_EXPIRY);
          Put put = Operations.putKeepingExpiry(row.bytes(), ByteString.copyFrom(value), ttl);
          return row.newStep().setPut(buffer.afterOwnWrite(row, put));
        });
  }

  @Override
  public void delete(String keyspace, byte[] key) {
    write(keyspace, key, row -> row.newStep().setDelete(Operations.deleteOf(row.bytes())));
  }

  private synchronized void write(
      String keyspace, byte[] key, Function<TransactionKey, Transact.Step.Builder> step) {
    requireOpen();
    try {
      TransactionKey row = resolve(keyspace, key);
      buffer.write(row, step.apply(row).build());
    } catch (Throwable e) {
      failedCall = e;
      throw e;
    }
  }

  /** Throws if a commit could apply only some of the writes that the caller intended. */
  synchronized void requireComplete() {
    if (failedCall != null) {
      throw new IllegalStateException(
          "the transaction wrote nothing, because one of its calls failed; do not ignore "
              + failedCall,
          failedCall);
    }
  }

  private TransactionKey resolve(String keyspace, byte[] key) {
    calls.requireTimeLeft();
    return new TransactionKey(
        keyspace,
        incarnations.computeIfAbsent(keyspace, calls::incarnation),
        ByteString.copyFrom(key));
  }

  /** Ends the attempt. Returns a key that changed after it was read, or empty if it committed. */
  synchronized Optional<TransactionKey> commit() {
    requireOpen();
    end();
    requireComplete();
    return buffer.hasWrites() ? calls.execute(buffer.checksAndWrites()) : validate();
  }

  /** Returns a key that changed after it was read, or empty if the reads are consistent. */
  synchronized Optional<TransactionKey> validate() {
    return buffer.readsOneSnapshot() ? Optional.empty() : calls.execute(buffer.checks());
  }

  synchronized void end() {
    ended = true;
  }

  /**
   * Returns a new attempt that has prefetched this one's read set. A reader gets a snapshot, which
   * cannot conflict. A writer is validated anyway, so it gets parallel reads, which never lock.
   */
  synchronized TransactionAttempt next() {
    TransactionAttempt next = new TransactionAttempt(calls, owner);
    next.isRetry = true;
    next.incarnations.putAll(incarnations);
    if (buffer.hasWrites() || !next.prefetchSnapshot(buffer.readSet())) {
      calls.readEach(buffer.readSet()).forEach(next.buffer::addSnapshot);
    }
    return next;
  }

  /** Returns false if the rows are too large for one response. */
  private boolean prefetchSnapshot(List<TransactionKey> keys) {
    try {
      buffer.addSnapshot(calls.readSnapshot(keys));
      return true;
    } catch (CapstanException e) {
      if (e.failure() != Failure.LIMIT_EXCEEDED) {
        throw e;
      }
      return false;
    }
  }

  private void requireOpen() {
    if (ended) {
      throw new IllegalStateException(
          "the transaction has ended; use it only inside its body, or before commit or close");
    }
    if (owner != null && !owner.equals(Thread.currentThread())) {
      var misuse =
          new IllegalStateException(
              "a transaction can be used only on the thread that runs its body; use getAll to read rows in parallel");
      failedCall = misuse;
      throw misuse;
    }
  }
}

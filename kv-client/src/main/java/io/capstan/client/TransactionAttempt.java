package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** One attempt of an optimistic transaction. Thread-safe; calls run one at a time. */
final class TransactionAttempt implements TransactionContext {
  private final TransactionCalls calls;
  private final TransactionBuffer buffer = new TransactionBuffer();
  private final Map<String, Integer> incarnations = new HashMap<>();
  private boolean ended;

  TransactionAttempt(TransactionCalls calls) {
    this.calls = calls;
  }

  @Override
  public synchronized List<Optional<byte[]>> getAll(String keyspace, List<byte[]> keys) {
    requireOpen();
    List<TransactionKey> wanted = keys.stream().map(key -> resolve(keyspace, key)).toList();
    List<TransactionKey> missing = buffer.missing(wanted);
    if (!missing.isEmpty()) {
      buffer.addSnapshot(calls.readSnapshot(missing));
    }
    return wanted.stream().map(key -> buffer.read(key).map(ByteString::toByteArray)).toList();
  }

  @Override
  public synchronized void put(String keyspace, byte[] key, byte[] value, Duration ttl) {
    requireOpen();
    TransactionKey row = resolve(keyspace, key);
    buffer.write(
        row,
        row.newStep()
            .setPut(Operations.putOf(row.bytes(), ByteString.copyFrom(value), ttl))
            .build());
  }

  @Override
  public synchronized void delete(String keyspace, byte[] key) {
    requireOpen();
    TransactionKey row = resolve(keyspace, key);
    buffer.write(row, row.newStep().setDelete(Operations.deleteOf(row.bytes())).build());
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
    TransactionAttempt next = new TransactionAttempt(calls);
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
  }
}

package io.capstan.internal.sdk.recipe;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.BatchOutcome;
import io.capstan.client.Expected;
import io.capstan.client.Level;
import io.capstan.client.Transactions;
import io.capstan.client.Value;
import io.capstan.client.WriteOp;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The requests on the two rows of a lock or election, in one incarnation of a keyspace without
 * history. The libraries of all languages share this format. Immutable.
 *
 * <p>The <em>holder</em> row has an acquisition's random id, followed by an election's value. Only
 * an acquisition writes it, so its version is the fencing token. The <em>liveness</em> row has the
 * id and the TTL, and every renewal writes it.
 */
public final class LockRows {
  /** The length of an acquisition's id, in hexadecimal digits. */
  static final int ID_LENGTH = 32;

  /** The current holder's token, and the value that it published. */
  public record Holder(long token, ByteString value) {}

  private final AsyncKeyspace keyspace;
  private final Transactions transactions;
  private final int incarnation;
  private final byte[] holder;
  private final byte[] alive;

  /** Creates the requests for the rows whose keys start with {@code prefix}. */
  public LockRows(
      AsyncKeyspace keyspace, Transactions transactions, int incarnation, ByteString prefix) {
    this.keyspace =
        keyspace
            .with(keyspace.options().withLevel(Level.STRONG).withReceipt(false))
            .boundTo(incarnation);
    this.transactions = transactions.with(keyspace.options());
    this.incarnation = incarnation;
    this.holder = prefix.concat(ByteString.copyFromUtf8("/capstan.holder")).toByteArray();
    this.alive = prefix.concat(ByteString.copyFromUtf8("/capstan.alive")).toByteArray();
  }

  public String keyspace() {
    return keyspace.name();
  }

  public int incarnation() {
    return incarnation;
  }

  public byte[] holderKey() {
    return holder.clone();
  }

  /** Returns true if the lock has no live holder. */
  public CompletionStage<Boolean> isFree() {
    return keyspace.get(alive).thenApply(row -> row.value().isEmpty());
  }

  /** Returns the live holder, from both rows at one instant. */
  public CompletionStage<Optional<Holder>> holder() {
    return keyspace
        .batchGet(List.of(alive, holder))
        .thenApply(rows -> rows.value().get(0).flatMap(live -> rows.value().get(1)))
        .thenApply(row -> row.filter(found -> found.bytes().length >= ID_LENGTH))
        .thenApply(row -> row.map(LockRows::holder));
  }

  private static Holder holder(Value row) {
    return new Holder(token(row.version()), ByteString.copyFrom(row.bytes()).substring(ID_LENGTH));
  }

  static long token(byte[] version) {
    return ((LogVersion) Version.parse(version)).number();
  }

  /** Writes both rows if the lock is free, and then returns the holder row's version. */
  CompletionStage<Optional<byte[]>> acquire(byte[] id, ByteString value, Duration ttl) {
    return keyspace
        .batchWrite(
            List.of(
                WriteOp.compareAndSet(alive, Expected.absent(), id, ttl),
                WriteOp.put(holder, ByteString.copyFrom(id).concat(value).toByteArray())))
        .thenApply(answer -> acquired(answer.value()));
  }

  /** Retries an acquisition of unknown outcome, with the result of {@link #acquire}. */
  CompletionStage<Optional<byte[]>> settle(UnknownWrite acquisition) {
    return keyspace
        .retry(acquisition)
        .thenApply(answer -> acquired(((WriteResult.Batch) answer.value()).outcome()));
  }

  private static Optional<byte[]> acquired(BatchOutcome outcome) {
    return outcome.applied()
        ? Optional.of(((WriteResult.Put) outcome.results().get(1)).version())
        : Optional.empty();
  }

  /**
   * Restarts the TTL, or returns false if the lock is lost. It compares the liveness row's id,
   * because a renewal whose response was lost has changed that row's version.
   */
  CompletionStage<Boolean> renew(byte[] id, byte[] version, Duration ttl) {
    return falseIfLost(
        RawFailures.forgetIfUnknown(
            transactions.callAsync(
                tx -> {
                  tx.require(keyspace(), incarnation, holder, version, LockRows::takenOver);
                  return tx.get(keyspace(), alive)
                      .thenApply(stored -> {
                        boolean ours = Arrays.equals(stored.orElse(null), id);
                        if (ours) {
                          tx.put(keyspace(), alive, id, ttl);
                        }
                        return ours;
                      });
                },
                Runnable::run)));
  }

  private static RuntimeException takenOver() {
    return CapstanException.of(Failure.LEASE_UNKNOWN, "the lock has another holder");
  }

  /** Deletes both rows if the holder row still has {@code version}, and returns whether it did. */
  CompletionStage<Boolean> release(byte[] version) {
    List<WriteOp> deletes =
        List.of(WriteOp.compareAndDelete(holder, Expected.version(version)), WriteOp.delete(alive));
    return falseIfLost(
        RawFailures.forgetIfUnknown(keyspace.batchWrite(deletes))
            .thenApply(answer -> answer.value().applied()));
  }

  /** Returns true if the holder row still has {@code version}. */
  CompletionStage<Boolean> hasVersion(byte[] version) {
    return falseIfLost(
        keyspace
            .get(holder)
            .thenApply(
                row -> Arrays.equals(row.value().map(Value::version).orElse(null), version)));
  }

  private static CompletionStage<Boolean> falseIfLost(CompletionStage<Boolean> request) {
    return request.exceptionallyCompose(thrown ->
        switch (CapstanException.from(thrown).failure()) {
          case LEASE_UNKNOWN, KEYSPACE_GONE, KEYSPACE_UNKNOWN -> completedFuture(false);
          default -> failedFuture(thrown);
        });
  }
}

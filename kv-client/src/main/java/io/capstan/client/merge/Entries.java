package io.capstan.client.merge;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CrdtRow;
import io.capstan.client.Value;
import io.capstan.client.WriteResult;
import io.capstan.limits.Limits;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.v1.CrdtRead;
import io.capstan.v1.CrdtRemoval;
import io.capstan.v1.CrdtValue;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The siblings, set elements or map fields of one key (crdts.md Q10). Each read or update is one
 * request, unless the cluster predates atomic CRDTs and needs {@link Parts}. Immutable.
 */
record Entries(AsyncKeyspace rows, CrdtKey key) {
  Entries(AsyncKeyspace rows, byte[] key, PartKey.Kind kind) {
    this(rows, new CrdtKey(ByteString.copyFrom(key), kind));
  }

  /** Runs the first function if the cluster supports atomic CRDTs, and otherwise the second. */
  <T> CompletionStage<T> either(
      Function<CrdtRow, CompletionStage<T>> atomic, Function<Parts, CompletionStage<T>> inParts) {
    CrdtRow crdt = rows.crdt(key);
    return crdt.isSupported()
        .thenCompose(supported -> {
          Limits.checkKey(key.key().size());
          return supported ? atomic.apply(crdt) : inParts.apply(new Parts(rows));
        });
  }

  /** Reads all entries, newest first. */
  CompletionStage<Answer<List<Parts.Part>>> read() {
    return read(CrdtRead.getDefaultInstance(), key.prefix());
  }

  /** Reads the entries of one element or field, newest first. */
  CompletionStage<Answer<List<Parts.Part>>> read(ByteString name) {
    return read(
        CrdtRead.newBuilder().setName(name).build(), PartKey.prefix(key.key(), key.kind(), name));
  }

  private CompletionStage<Answer<List<Parts.Part>>> read(CrdtRead read, ByteString prefix) {
    return either(
        crdt ->
            crdt.read(read)
                .thenCompose(answer ->
                    answer.value().getTooLarge()
                        ? new Parts(rows).read(key.key(), prefix)
                        : CompletableFuture.completedFuture(
                            new Answer<>(
                                answer.value().getEntriesList().stream().map(this::part).toList(),
                                answer.receipts()))),
        parts -> parts.read(key.key(), prefix));
  }

  private Parts.Part part(CrdtValue.Entry entry) {
    Optional<Instant> expiry =
        Optional.of(entry.getExpiresAtMillis())
            .filter(millis -> millis != 0)
            .map(Instant::ofEpochMilli);
    return new Parts.Part(
        new PartKey(key.key(), key.kind(), entry.getName(), entry.getId()),
        new Value(entry.getValue().toByteArray(), entry.getVersion().toByteArray(), expiry));
  }

  /** Adds an entry that replaces the entries in {@code seen}. */
  CompletionStage<Answer<WriteResult.Put>> replace(
      ByteString name, byte[] value, Duration ttl, List<PartKey> seen) {
    return either(
        crdt -> crdt.add(name, ByteString.copyFrom(value), ttl, ids(seen)),
        parts -> parts.replace(key.key(), key.kind(), name, value, ttl, seen));
  }

  CompletionStage<Void> remove(List<PartKey> seen) {
    return seen.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : either(
            crdt ->
                crdt.remove(CrdtRemoval.newBuilder().addAllIds(ids(seen)).build())
                    .thenAccept(done -> {}),
            parts -> parts.remove(seen));
  }

  private static List<Long> ids(List<PartKey> parts) {
    return parts.stream().map(PartKey::id).toList();
  }
}

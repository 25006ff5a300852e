package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.CacheFreshness.Mark;
import io.capstan.client.CachedRows.Entry;
import io.capstan.client.CachedRows.Fill;
import io.capstan.client.session.HeldToken;
import io.capstan.client.util.Stages;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * One get or batch get through a near cache. It is answered from the entries, by a fill of its own,
 * or else by the request that it would have sent without a cache. Immutable.
 */
final class CachedRead {
  /** A fill needs the leader, which is probably unreachable if the feed is staler than this. */
  private static final long FILL_STALENESS_MAX_MILLIS = 3L * CachePollWait.MILLIS_MAX;

  /** The longest wait for a fill, after which the read asks any replica. */
  private static final long FILL_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The maximum lead of shard time over the cluster's clock (state-machine.md R9). */
  private static final long CLOCK_ALLOWANCE_MILLIS = 500;

  private final NearCache cache;
  private final Wiring wiring;
  private final CachedRows rows;
  private final AsyncKeyspace caller;
  private final List<ByteString> keys;
  private final Mark called;
  private final Mark proof;

  CachedRead(
      NearCache cache, Wiring wiring, CachedRows rows, AsyncKeyspace caller, List<byte[]> keys) {
    this.cache = cache;
    this.wiring = wiring;
    this.rows = rows;
    this.caller = caller;
    this.keys = new ArrayList<>(keys.size());
    for (byte[] key : keys) {
      this.keys.add(ByteString.copyFrom(key));
    }
    this.called = rows.now();
    this.proof = rows.proof(this.keys);
  }

  CompletionStage<Answer<List<Optional<Value>>>> start(long boundMillis) {
    long staleness = proof.ageMillis(called);
    if (staleness > boundMillis) {
      return bypass();
    }
    rows.invalidateDeleted(keys, proof);
    List<CompletableFuture<Entry>> found = new ArrayList<>(keys.size());
    for (ByteString key : keys) {
      CompletableFuture<Entry> entry = rows.get(key);
      if (entry == null || !entry.isDone() || entry.isCompletedExceptionally()) {
        return staleness > FILL_STALENESS_MAX_MILLIS + CachePollWait.travelMillis(wiring.locality())
            ? bypass()
            : load();
      }
      found.add(entry);
    }
    return CompletableFuture.completedFuture(found).thenCompose(this::serve);
  }

  /** Sends a fill, unless other reads are already filling all missing keys. */
  private CompletionStage<Answer<List<Optional<Value>>>> load() {
    List<CompletableFuture<Entry>> own = new ArrayList<>();
    List<CompletableFuture<Entry>> shared = new ArrayList<>();
    for (ByteString key : keys) {
      CompletableFuture<Entry> entry = new CompletableFuture<>();
      own.add(entry);
      CompletableFuture<Entry> existing = rows.putIfAbsent(key, entry);
      if (existing != null) {
        shared.add(existing);
      }
    }
    if (shared.size() == keys.size()) {
      return inTime(Stages.allOf(shared))
          .thenCompose(done -> done.isPresent() ? serve(shared) : bypass());
    }
    return inTime(fill(own))
        .thenCompose(done ->
            done.isPresent()
                ? answer(own, done.get().receipts().stream().map(this::asAsked).toList(), false)
                : bypass());
  }

  /** Reads all keys, so that the response is consistent, in a session that records their floors. */
  private CompletionStage<Answer<List<Optional<Value>>>> fill(
      List<CompletableFuture<Entry>> entries) {
    Session session = new Session(new HeldToken(Optional.empty()));
    AsyncKeyspace strong = caller.with(caller.options().withLevel(Level.STRONG)).in(session);
    return fetch(strong.confinedTo(rows.incarnation(), caller.deadline()))
        .whenComplete((answer, failure) -> {
          if (failure != null) {
            entries.forEach(entry -> entry.cancel(false));
            return;
          }
          Fill fill = new Fill(session.token(), wiring.ticker().nanos());
          for (int i = 0; i < entries.size(); i++) {
            entries.get(i).complete(new Entry(answer.value().get(i), fill));
          }
        });
  }

  /** Returns a fill's result, or empty if it fails or is slow. */
  private <T> CompletionStage<Optional<T>> inTime(CompletionStage<T> fill) {
    if (wiring.locality().hasDistantRegion()) {
      // The fill needs another region, so it continues in the background while a local replica
      // answers.
      return CompletableFuture.completedFuture(Optional.empty());
    }
    Duration wait = Duration.ofNanos(Math.min(FILL_WAIT_NANOS, caller.deadline().toNanos() / 4));
    CompletableFuture<Optional<T>> result =
        fill.handle((value, failure) -> Optional.ofNullable(value)).toCompletableFuture();
    return wiring.timeouts().completeAfter(wait, result, Optional.empty());
  }

  /**
   * Answers from completed entries, unless they could show part of a transaction. A fill can be
   * ahead of the feed, so rows of different fills are combined only once the feed has passed them.
   */
  private CompletionStage<Answer<List<Optional<Value>>>> serve(
      List<CompletableFuture<Entry>> entries) {
    Fill first = entries.get(0).join().fill();
    boolean oneFill = true;
    boolean passed = true;
    for (CompletableFuture<Entry> done : entries) {
      Entry entry = done.join();
      if (entry.row().flatMap(Value::expiresAt).filter(this::mayHavePassed).isPresent()) {
        return bypass();
      }
      oneFill &= entry.fill().equals(first);
      passed &= proof.nanos() - entry.fill().endNanos > 0;
    }
    return oneFill || passed
        ? answer(entries, caller.options().receipt() ? List.of(receipt(entries)) : List.of(), true)
        : bypass();
  }

  /** Returns true if the cluster must decide about an expiry, whose event can come seconds late. */
  private boolean mayHavePassed(Instant expiry) {
    InstantSource cluster = wiring.time().knownOrMeasure();
    return cluster == null || cluster.millis() + CLOCK_ALLOWANCE_MILLIS >= expiry.toEpochMilli();
  }

  /** Returns the rows, after recording in the caller's session that it has seen them. */
  private CompletionStage<Answer<List<Optional<Value>>>> answer(
      List<CompletableFuture<Entry>> entries, List<Receipt> receipts, boolean hit) {
    HeldToken session = caller.session().orElse(wiring.token());
    List<Optional<Value>> values = new ArrayList<>(entries.size());
    for (CompletableFuture<Entry> entry : entries) {
      session.mergeIfHigher(entry.join().fill().floors);
      values.add(entry.join().copy());
    }
    cache.count(hit);
    return CompletableFuture.completedFuture(new Answer<>(values, receipts));
  }

  private CompletionStage<Answer<List<Optional<Value>>>> bypass() {
    cache.count(false);
    long leftNanos = Math.max(1, caller.deadline().minus(elapsed()).toNanos());
    return fetch(caller.confinedTo(0, Duration.ofNanos(leftNanos)));
  }

  private CompletionStage<Answer<List<Optional<Value>>>> fetch(AsyncKeyspace view) {
    return keys.size() == 1
        ? view.getFromCluster(keys.get(0).toByteArray())
            .thenApply(answer -> new Answer<>(List.of(answer.value()), answer.receipts()))
        : view.reads().batchGet(keys.stream().map(ByteString::toByteArray).toList());
  }

  private Receipt receipt(List<CompletableFuture<Entry>> entries) {
    Level.Kind asked = caller.options().level().kind();
    var served =
        io.capstan.v1.Receipt.newBuilder()
            .setLevelAsked(asked.proto())
            .setLevelGiven((asked == Level.Kind.BOUNDED ? asked : Level.Kind.EVENTUAL).proto())
            .setServedBy("near cache")
            .setStalenessBoundMillis(proof.ageMillis(called));
    if (entries.size() == 1) {
      entries
          .get(0)
          .join()
          .row()
          .ifPresent(row -> served.setVersion(ByteString.copyFrom(row.version())));
    }
    return new Receipt(served.build(), 0, "", elapsed());
  }

  private Receipt asAsked(Receipt fill) {
    var served = fill.served().toBuilder().setLevelAsked(caller.options().level().kind().proto());
    return new Receipt(served.build(), fill.attempts(), fill.nodeAddress(), fill.elapsed());
  }

  private Duration elapsed() {
    return Duration.ofNanos(wiring.ticker().nanos() - called.nanos());
  }
}

package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.KeySlices;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.scheduling.KeyspaceScheduler;
import io.capstan.session.SessionToken;
import io.capstan.session.SettledScope;
import io.capstan.v1.BatchGetResult;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Receipt;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Gets and batch gets in EVENTUAL keyspaces. Thread-safe. */
public final class EventualReads {
  private static final int READS_AT_ONCE = 16;

  /** The estimated size of a row's version, expiry and field encoding. */
  private static final int ROW_OVERHEAD_BYTES = 64;

  private final SliceQuorums quorum;
  private final ClockSkew skew;
  private final Registers registers;
  private final StalenessChecks checks;
  private final KeyspaceScheduler workers;

  /**
   * Creates the read path. Batch reads continue on {@code workers}, because the threads that
   * receive replica responses must not read from disk.
   */
  public EventualReads(
      SliceQuorums quorum, ClockSkew skew, StalenessChecks checks, KeyspaceScheduler workers) {
    this.quorum = quorum;
    this.skew = skew;
    this.registers = new Registers(quorum, skew);
    this.checks = checks;
    this.workers = workers;
  }

  /** The result of a quorum read of one key. */
  private record Seen(
      ReplicaKey key, Level level, int needed, SettledScope scope, ReadResult result) {
    Optional<Row> row() {
      return result.row();
    }

    /**
     * Returns the row if it is visible to the client. A STRONG read has already evaluated expiry,
     * before its write-back to a majority.
     */
    Optional<Row> shown(ClockSkew.Judge expiry) {
      return row().filter(level == Level.LEVEL_STRONG ? row -> !row.isDeleted() : expiry::isLive);
    }

    Optional<Stamp> stamp() {
      return row().map(LastWriteWins::stamp);
    }

    StalenessChecks.Shown shownAt(EventualContext context, long millis) {
      return new StalenessChecks.Shown(
          context.keyspace().getName(), key, stamp().orElse(null), millis);
    }

    int bytes() {
      return ROW_OVERHEAD_BYTES + row().map(row -> row.payload().size()).orElse(0);
    }
  }

  public CompletionStage<OperationResponse> get(EventualContext context) {
    Level level = level(context);
    RequestSpans.noteLevel(context.request().span(), level);
    if (context.request().operation().getGet().getStampOnly()) {
      return registers.latestStamp(context);
    }
    ByteString key = context.request().operation().getGet().getKey();
    OptionalLong compared = level == Level.LEVEL_STRONG ? OptionalLong.empty() : checks.begin();
    return read(context, level, context.session(), key)
        .thenApply(seen -> {
          compared.ifPresent(
              atMillis -> checks.compare(seen.shownAt(context, atMillis), seen.bytes()));
          GetResult result = result(seen, skew.expiryCheck());
          return response(
              context, level, List.of(seen), Outcome.newBuilder().setGet(result).build());
        });
  }

  /** Reads several keys independently. The result is not a consistent snapshot. */
  public CompletionStage<OperationResponse> batchGet(EventualContext context) {
    Level level = level(context);
    RequestSpans.noteLevel(context.request().span(), level);
    SessionToken session = context.session();
    List<ByteString> keys = context.request().operation().getBatchGet().getKeysList();
    return readFrom(
            keys,
            new ArrayList<>(),
            key -> read(context, level, session, key),
            workers.of(context.incarnation()))
        .thenApply(rows -> {
          var results = BatchGetResult.newBuilder();
          ClockSkew.Judge expiry = skew.expiryCheck();
          rows.forEach(row -> results.addResults(result(row, expiry)));
          return response(context, level, rows, Outcome.newBuilder().setBatchGet(results).build());
        });
  }

  /**
   * Reads the remaining keys a few at a time. Fails as soon as the response exceeds the size limit,
   * which bounds the memory of a batch.
   */
  private CompletionStage<List<Seen>> readFrom(
      List<ByteString> keys,
      List<Seen> before,
      Function<ByteString, CompletionStage<Seen>> read,
      Executor scheduler) {
    Limits.checkAnswer(before.stream().mapToLong(Seen::bytes).sum());
    if (before.size() == keys.size()) {
      return CompletableFuture.completedFuture(before);
    }
    int to = Math.min(keys.size(), before.size() + READS_AT_ONCE);
    CompletionStage<List<Seen>> all = CompletableFuture.completedFuture(new ArrayList<>(before));
    for (ByteString key : keys.subList(before.size(), to)) {
      all =
          all.thenCombine(
              read.apply(key),
              (rows, row) -> {
                rows.add(row);
                return rows;
              });
    }
    return all.thenComposeAsync(rows -> readFrom(keys, rows, read, scheduler), scheduler);
  }

  private CompletionStage<Seen> read(
      EventualContext context, Level level, SessionToken session, ByteString userKey) {
    ReplicaKey key = context.key(userKey);
    RequestQuorum rules = RequestQuorum.ofRead(context, level, session);
    QuorumRule needed = rules.read(key.slice());
    SessionFloor floor = floor(context, level, session, key);
    if (context.request().operation().hasGet()) {
      RequestSpans.noteQuorum(context.request().span(), key.slice(), needed.size());
    }
    return context
        .reading(quorum)
        .read(
            key, needed, rules.settled(needed.replicas()), floor, context.request().deadlineNanos())
        .thenCompose(result -> settledEverywhere(context, rules, key, result))
        .thenCompose(result ->
            level == Level.LEVEL_STRONG
                ? registers.confirmed(context, key, result)
                : CompletableFuture.completedFuture(result))
        .thenApply(result -> new Seen(key, level, needed.size(), rules.scope(), result));
  }

  /** Settles a row that is settled in the read set in the other set of a moving slice too. */
  private CompletionStage<ReadResult> settledEverywhere(
      EventualContext context, RequestQuorum rules, ReplicaKey key, ReadResult result) {
    List<List<String>> sets = context.replicaSets(key.slice());
    if (sets.size() == 1 || !result.settled() || result.row().isEmpty()) {
      return CompletableFuture.completedFuture(result);
    }

    List<QuorumRule> settled = sets.stream().map(rules::settled).toList();
    return WriteBack.of(context, key, result.row().get(), settled, result.holders())
        .run(quorum)
        .thenApply(result::withSettled);
  }

  /**
   * Returns the consistency level at which the read is served.
   *
   * @throws CapstanException LEVEL_UNSUPPORTED for STRONG, unless the keyspace has linearizable
   *     registers
   */
  public static Level level(EventualContext context) {
    Level requested = context.header().getLevel();
    Level defaultLevel = context.keyspace().getOptions().getDefaultLevel();
    Level level = requested == Level.LEVEL_UNSPECIFIED ? defaultLevel : requested;
    if (level == Level.LEVEL_STRONG && !context.keyspace().getLinearizableRegister()) {
      throw CapstanException.of(
          Failure.LEVEL_UNSUPPORTED,
          "keyspace '%s' is EVENTUAL and does not support STRONG reads. Calls such as update and lock need a STRONG keyspace; a plain read can use level session or bounded"
              .formatted(context.keyspace().getName()));
    }
    return level == Level.LEVEL_UNSPECIFIED ? Level.LEVEL_SESSION : level;
  }

  private static GetResult result(Seen seen, ClockSkew.Judge expiry) {
    Row row = seen.shown(expiry).orElse(null);
    return row == null
        ? GetResult.getDefaultInstance()
        : GetResult.newBuilder()
            .setFound(true)
            .setValue(row.payload())
            .setVersion(EventualContext.bytes(LastWriteWins.stamp(row)))
            .setExpiresAtMillis(row.expiryMillis())
            .build();
  }

  private static OperationResponse response(
      EventualContext context, Level given, List<Seen> rows, Outcome outcome) {
    SessionToken seen = context.state().newSession();
    SessionToken unsettled = seen;
    Set<String> replicas = new TreeSet<>();
    for (Seen row : rows) {
      replicas.addAll(row.result().answered());
      if (row.stamp().isPresent()) {
        SessionToken added = context.seen(row.key().key(), row.stamp().get());
        seen = seen.merge(added);
        unsettled = row.result().settled() ? unsettled : unsettled.merge(added);
      }
    }
    var header = OutcomeHeader.newBuilder();
    if (!seen.isEmpty()) {
      context.setSessionTokens(header, rows.get(0).scope(), seen, unsettled);
    }
    if (context.header().getWantReceipt()) {
      header.setReceipt(receipt(context, given, rows, replicas));
    }
    return new OperationResponse(header.build(), outcome);
  }

  private static Receipt receipt(
      EventualContext context, Level given, List<Seen> rows, Set<String> replicas) {
    Seen first = rows.get(0);
    var receipt = receipt(context, given, first.key().slice(), replicas, first.needed());
    if (rows.size() == 1) {
      first.stamp().ifPresent(stamp -> receipt.setVersion(EventualContext.bytes(stamp)));
    }
    return receipt.build();
  }

  /** Returns the receipt of a read, without a version. */
  static Receipt.Builder receipt(
      EventualContext context, Level given, int slice, Set<String> replicas, int needed) {
    var receipt = context.receipt(slice, replicas, needed).setLevelGiven(given);
    if (given == Level.LEVEL_BOUNDED || given == Level.LEVEL_STRONG) {
      receipt.setStalenessBoundMillis(0);
    }
    return receipt;
  }

  /** Returns the oldest version of a key that a read at this level may return. */
  public static SessionFloor floor(
      EventualContext context, Level level, SessionToken session, ReplicaKey key) {
    return level == Level.LEVEL_SESSION
        ? new SessionFloor(
                session.exact(
                    context.incarnation(), KeySlices.sessionHash(context.incarnation(), key.key())),
                session.evictedIn(context.incarnation()))
            .since(context.gcHorizonMillis(key.slice()))
        : SessionFloor.NONE;
  }
}

package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Completion;
import io.capstan.client.retry.Request;
import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.client.util.Stages;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.limits.Limits;
import io.capstan.protocol.Feature;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.KeySlices;
import io.capstan.v1.GetResult;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Scan;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Scatter-gather reads: sends one request per shard and combines the responses. Immutable. */
final class ShardedReads {
  private final Requests requests;
  private final OperationHeader header;
  private final long deadlineNanos;
  private final Optional<HeldToken> session;

  ShardedReads(
      Requests requests, OperationHeader header, long deadlineNanos, Optional<HeldToken> session) {
    this.requests = requests;
    this.session = session;
    this.header = header;
    this.deadlineNanos = deadlineNanos;
  }

  ShardedReads traced(String traceparent) {
    if (header.getTraceparent().equals(traceparent)) {
      return this;
    }
    OperationHeader traced = header.toBuilder().setTraceparent(traceparent).build();
    return new ShardedReads(requests, traced, deadlineNanos, session);
  }

  CompletionStage<Answer<List<Optional<Value>>>> batchGet(List<byte[]> keys) {
    List<ByteString> keyBytes = keys.stream().map(ByteString::copyFrom).toList();
    try {
      Limits.checkBatch(keyBytes.size());
      keyBytes.forEach(key -> Limits.checkKey(key.size()));
    } catch (CapstanException e) {
      return CompletableFuture.failedFuture(e);
    }
    long end = requests.endAfter(deadlineNanos);
    return requests
        .viewWith(header.getKeyspace(), deadlineNanos)
        .thenCompose(view -> batchGet(view, keyBytes, end));
  }

  private CompletionStage<Answer<List<Optional<Value>>>> batchGet(
      ClusterView view, List<ByteString> keys, long endNanos) {
    Request whole = asOneRequest(keys, endNanos);
    if (!wantsSnapshot(view) && !requests.needsStrong(view, whole)) {
      return readPerTarget(view, keys, endNanos)
          .thenCompose(answer -> repeatIfStale(answer, keys, endNanos));
    }
    return readSnapshot(whole)
        .exceptionallyCompose(failure ->
            switch (CapstanException.from(failure).failure()) {
              case CROSS_SHARD, LIMIT_EXCEEDED -> readPerTarget(view, keys, endNanos);
              default -> CompletableFuture.failedFuture(failure);
            });
  }

  /** Repeats a read as a snapshot if it revealed that the keyspace has changed and needs one. */
  private CompletionStage<Answer<List<Optional<Value>>>> repeatIfStale(
      Answer<List<Optional<Value>>> answer, List<ByteString> keys, long endNanos) {
    ClusterView latest = requests.cachedView();
    return latest != null && wantsSnapshot(latest)
        ? batchGet(latest, keys, endNanos)
        : CompletableFuture.completedFuture(answer);
  }

  private boolean wantsSnapshot(ClusterView view) {
    return view.keyspace(header.getKeyspace())
        .filter(SnapshotRequests::supports)
        .map(keyspace ->
            header.getLevel() == Level.LEVEL_UNSPECIFIED
                ? keyspace.getOptions().getDefaultLevel()
                : header.getLevel())
        .equals(Optional.of(Level.LEVEL_STRONG));
  }

  /** Returns true if each page of a scan must be one snapshot, according to the cached view. */
  boolean scansSnapshots() {
    ClusterView view = requests.cachedView();
    return view != null && Feature.SNAPSHOT_READS.isIn(view.toProto()) && wantsSnapshot(view);
  }

  String keyspace() {
    return header.getKeyspace();
  }

  boolean hasClientOf(ShardedReads other) {
    return requests.equals(other.requests);
  }

  CompletionStage<ClusterView> viewWhere(Predicate<ClusterView> suitable) {
    return requests.viewWhere(suitable, deadlineNanos);
  }

  /** Sends a transaction without writes, whose first step is in this keyspace. */
  CompletableFuture<Completion> read(Transact.Builder transaction) {
    return read(transaction, deadlineNanos);
  }

  CompletableFuture<Completion> read(Transact.Builder transaction, long nanos) {
    ByteString first = TransactSteps.key(transaction.getSteps(0));
    return send(
        view -> view.targetOf(keyspace(), first), SnapshotRequests.operation(transaction), nanos);
  }

  /** Sends a hold, and returns its confirmed snapshot. */
  CompletionStage<ByteString> hold(Transact.Builder hold) {
    return new SnapshotHold(requests, this, hold, deadlineNanos).take();
  }

  /** Addresses all keys to the first key's shard, whose leader reads the other shards. */
  private Request asOneRequest(List<ByteString> keys, long endNanos) {
    return new Request(
        Operations.batchGet(keys),
        header,
        view -> view.targetOf(header.getKeyspace(), keys.get(0)),
        requests.leftUntil(endNanos),
        session);
  }

  private CompletionStage<Answer<List<Optional<Value>>>> readSnapshot(Request request) {
    return requests
        .submit(request)
        .thenApply(done ->
            new Answer<>(
                done.outcome().getBatchGet().getResultsList().stream()
                    .map(Results::value)
                    .collect(Collectors.toList()),
                receipts(List.of(done))));
  }

  private CompletionStage<Answer<List<Optional<Value>>>> readPerTarget(
      ClusterView view, List<ByteString> keys, long endNanos) {
    Map<Target, List<Integer>> positions = new LinkedHashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      Target target = view.targetOf(header.getKeyspace(), keys.get(i));
      positions.computeIfAbsent(target, unused -> new ArrayList<>()).add(i);
    }
    List<List<Integer>> parts = List.copyOf(positions.values());
    List<CompletableFuture<List<Completion>>> answers = new ArrayList<>();
    positions.forEach((target, part) ->
        answers.add(readKeys(view, target, part.stream().map(keys::get).toList(), endNanos)));
    return Stages.allOf(answers)
        .thenApply(completions -> merge(keys.size(), parts, completions))
        .exceptionallyCompose(failure -> {
          // A recreated keyspace may place the keys differently.
          ClusterView latest = requests.cachedView();
          return latest != null && incarnation(latest) != incarnation(view)
              ? batchGet(latest, keys, endNanos)
              : CompletableFuture.failedFuture(failure);
        });
  }

  /**
   * Reads the keys of one target. In an EVENTUAL keyspace, rows are read independently, so a batch
   * too large for one response is split in half.
   */
  private CompletableFuture<List<Completion>> readKeys(
      ClusterView planned, Target target, List<ByteString> keys, long endNanos) {
    return send(
            within(incarnation(planned), target),
            Operations.batchGet(keys),
            requests.leftUntil(endNanos))
        .thenApply(List::of)
        .exceptionallyCompose(failure -> {
          boolean tooLarge = CapstanException.from(failure).failure() == Failure.LIMIT_EXCEEDED;
          return tooLarge && target.eventual() && keys.size() > 1
              ? readInHalves(planned, target, keys, endNanos)
              : CompletableFuture.failedFuture(failure);
        });
  }

  private CompletableFuture<List<Completion>> readInHalves(
      ClusterView planned, Target target, List<ByteString> keys, long endNanos) {
    int middle = keys.size() / 2;
    return readKeys(planned, target, keys.subList(0, middle), endNanos)
        .thenCombine(
            readKeys(planned, target, keys.subList(middle, keys.size()), endNanos),
            (first, second) -> Stream.concat(first.stream(), second.stream()).toList());
  }

  private Answer<List<Optional<Value>>> merge(
      int size, List<List<Integer>> parts, List<List<Completion>> completions) {
    List<Optional<Value>> values =
        new ArrayList<>(IntStream.range(0, size).mapToObj(i -> Optional.<Value>empty()).toList());
    for (int p = 0; p < parts.size(); p++) {
      List<GetResult> results =
          completions.get(p).stream()
              .flatMap(part -> part.outcome().getBatchGet().getResultsList().stream())
              .toList();
      for (int i = 0; i < results.size(); i++) {
        values.set(parts.get(p).get(i), Results.value(results.get(i)));
      }
    }
    return new Answer<>(values, receipts(completions.stream().flatMap(List::stream).toList()));
  }

  /** The targets that hold a range in one incarnation of the keyspace. */
  record Plan(int incarnation, List<Target> targets) {}

  CompletionStage<Plan> plan(ScanRange range) {
    return requests
        .viewWith(header.getKeyspace(), deadlineNanos)
        .thenApply(view -> plan(view, range));
  }

  Plan plan(ClusterView view, ScanRange range) {
    return new Plan(incarnation(view), view.targetsOf(header.getKeyspace(), range.keys()));
  }

  /** Plans a scan of one key's slice in an EVENTUAL keyspace. */
  CompletionStage<Plan> planBeside(ByteString key) {
    return requests
        .viewWith(header.getKeyspace(), deadlineNanos)
        .thenApply(this::incarnation)
        .thenApply(incarnation ->
            new Plan(incarnation, List.of(Target.slices(List.of(KeySlices.of(incarnation, key))))));
  }

  /**
   * Returns true if the keyspace has been recreated, possibly with another placement. A request
   * refreshes the cached view before it succeeds in a new incarnation.
   */
  boolean isOutdated(Plan plan) {
    ClusterView view = requests.cachedView();
    return view != null && incarnation(view) != plan.incarnation();
  }

  /** Routes to a target, or fails once the view shows that it was chosen for a dropped keyspace. */
  Function<ClusterView, Target> within(int incarnation, Target target) {
    return view -> {
      if (incarnation(view) != incarnation) {
        throw CapstanException.of(
            Failure.KEYSPACE_GONE, "the keyspace was dropped, recreated or converted");
      }
      return target;
    };
  }

  private int incarnation(ClusterView view) {
    return view.keyspace(header.getKeyspace()).map(keyspace -> keyspace.getIncarnation()).orElse(0);
  }

  /** Returns the targets that hold the rows of an earlier target, according to the cached view. */
  List<Target> divide(Target target) {
    ClusterView view = requests.cachedView();
    return view == null ? List.of(target) : view.divide(header.getKeyspace(), target);
  }

  CompletableFuture<Completion> scan(Plan plan, Target target, Scan.Builder scan, boolean reverse) {
    if (target.eventual()) {
      scan.addAllSlices(target.numbers());
    } else {
      scan.setShard(target.number());
    }
    Operation.Builder operation = Operation.newBuilder();
    if (reverse) {
      operation.setReverseScan(scan);
    } else {
      operation.setScan(scan);
    }
    return send(within(plan.incarnation(), target), operation.build(), deadlineNanos);
  }

  /** Reads one page of a query, which the receiving node merges from the shards. */
  CompletionStage<Completion> query(IndexQuery query) {
    return viewWhere(view ->
            view.keyspace(keyspace())
                .flatMap(known -> IndexDefinitions.find(known, query.getIndex()))
                .isPresent())
        .thenCompose(view -> {
          if (!Feature.INDEXES.isIn(view.toProto())) {
            throw Feature.INDEXES.refusal();
          }
          // A snapshot of several shards needs a leader, to which a transaction goes directly.
          return !query.hasTag() && wantsSnapshot(view) && view.targetsOf(keyspace()).size() > 1
              ? read(SnapshotRequests.query(query))
              : send(
                  targetOf(query), Operation.newBuilder().setQuery(query).build(), deadlineNanos);
        });
  }

  /** Routes to the tag's shard, or else to a random one, so that all nodes share the merging. */
  private Function<ClusterView, Target> targetOf(IndexQuery query) {
    if (query.hasTag()) {
      return view -> view.targetOf(keyspace(), TransactSteps.routingKey(query));
    }
    long random = requests.randomId() >>> 1;
    return view -> {
      List<Target> targets = view.targetsOf(keyspace());
      Target chosen = targets.get((int) (random % targets.size()));
      return chosen.eventual() ? chosen : Target.shard(chosen.number());
    };
  }

  List<Receipt> receipts(List<Completion> completions) {
    return completions.stream()
        .flatMap(completion -> Results.receipts(header.getWantReceipt(), completion).stream())
        .toList();
  }

  private CompletableFuture<Completion> send(
      Function<ClusterView, Target> target, Operation operation, long nanos) {
    return requests.submit(new Request(operation, header, target, nanos, session));
  }
}

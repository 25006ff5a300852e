package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.OperationTraits.Rows;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.BoundedIncrement;
import io.capstan.v1.Check;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.FeedTransaction;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestId;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * Conversions between the API and the {@link Plan} of a transaction, or of a batch that spans
 * shards.
 */
public final class TransactionRequests {
  private TransactionRequests() {}

  /**
   * Returns the operation that has the limits of a step. A check counts as a conditional delete.
   */
  public static Operation asOperation(Transact.Step step) {
    Operation.Builder single = Operation.newBuilder();
    switch (step.getKindCase()) {
      case PUT -> single.setPut(step.getPut());
      case DELETE -> single.setDelete(step.getDelete());
      case COMPARE_AND_SET -> single.setCompareAndSet(step.getCompareAndSet());
      case INCREMENT -> single.setIncrement(step.getIncrement());
      case CHECK -> single.setCompareAndSet(condition(step.getCheck()).setDelete(true));
      case GET -> single.setGet(step.getGet());
      case BOUNDED_INCREMENT -> single.setIncrement(step.getBoundedIncrement().getIncrement());
      case SCAN -> single.setScan(step.getScan().getScan());
      case QUERY -> single.setQuery(step.getQuery());
      case CHECK_RANGE ->
          single
              .getScanBuilder()
              .setPrefix(step.getCheckRange().getPrefix())
              .setStart(step.getCheckRange().getStart())
              .setEnd(step.getCheckRange().getEnd());
      case KIND_NOT_SET -> {}
    }
    return single.build();
  }

  private static CompareAndSet.Builder condition(Check check) {
    CompareAndSet.Builder condition = CompareAndSet.newBuilder().setKey(check.getKey());
    return switch (check.getExpectedCase()) {
      case VERSION -> condition.setVersion(check.getVersion());
      case ABSENT -> condition.setAbsent(true);
      case PRESENT -> condition.setPresent(true);
      case EXPECTED_VALUE -> condition.setExpectedValue(check.getExpectedValue());
      case EXPECTED_NOT_SET -> condition;
    };
  }

  /** Returns true for a batch in a STRONG keyspace whose keys are in several shards. */
  static boolean spansShards(ClusterState state, Keyspace keyspace, Operation operation) {
    return OperationTraits.of(operation).rows() == Rows.BATCH
        && state.shards().size() > 1
        && OperationTraits.keys(operation).stream()
                .mapToInt(key -> state.shardOf(keyspace, key.toByteArray()).getId())
                .distinct()
                .limit(2)
                .count()
            > 1;
  }

  /** Resolves a step's keyspace, or throws if it does not support transactions. */
  public static Keyspace resolve(ClusterState state, OperationHeader header, Transact.Step step) {
    Keyspace keyspace =
        state.served(TransactSteps.keyspace(header, step), step.getKeyspaceIncarnation());
    if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' is EVENTUAL; a transaction needs STRONG keyspaces"
              .formatted(keyspace.getName()));
    }
    if (keyspace.hasHistory()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' has history; use its own transactions or a batch, which are limited to one shard"
              .formatted(keyspace.getName()));
    }
    return keyspace;
  }

  /**
   * Divides a validated request among the current shards. {@code first} is the header's keyspace.
   */
  static Plan plan(ClusterState state, Keyspace first, Part primary, OperationRequest request) {
    Operation operation = request.operation();
    SortedMap<Integer, List<TransactionStep>> parts = new TreeMap<>();
    BiConsumer<Integer, TransactionStep> add =
        (shard, step) -> parts.computeIfAbsent(shard, unused -> new ArrayList<>()).add(step);
    if (operation.hasTransact()) {
      placeSteps(state, request.header(), operation.getTransact().getStepsList(), add);
    } else {
      List<Write> writes = batchWrites(operation);
      for (int i = 0; i < writes.size(); i++) {
        place(
            state, first, TransactionStep.newBuilder().setPosition(i).setWrite(writes.get(i)), add);
      }
    }
    Command.Builder identity =
        OperationTraits.mutates(operation)
            ? StrongWrites.command(first, primary, request).toBuilder().clearKind()
            : Command.newBuilder().setKeyspaceIncarnation(first.getIncarnation());
    if (identity.hasIdempotency() && state.supports(Feature.IDEMPOTENCY_COPIES)) {
      identity.setIdempotency(
          IdempotencyKeys.withCopies(
              identity.getIdempotency(), first, parts.values().stream().flatMap(List::stream)));
    }
    if (!state.supports(Feature.LOCKING_READS)) {
      identity.clearReservation(); // a participant of release 3 would log it
    }
    if (usesFeed(state, first, request)) {
      identity.setSummary(summary(parts.values()));
    }
    return new Plan(primary.shard().getId(), identity.build(), parts);
  }

  private static boolean usesFeed(ClusterState state, Keyspace first, OperationRequest request) {
    return FeedOptions.isOn(first)
        || request.operation().getTransact().getStepsList().stream()
            .anyMatch(step -> FeedOptions.isOn(resolve(state, request.header(), step)));
  }

  private static FeedTransaction summary(Collection<List<TransactionStep>> parts) {
    List<Integer> keyspaces =
        parts.stream()
            .flatMap(List::stream)
            .filter(Steps::writes)
            .map(TransactionStep::getKeyspaceIncarnation)
            .toList();
    return FeedTransaction.newBuilder()
        .setWrites(keyspaces.size())
        .addAllKeyspaceIncarnations(new TreeSet<>(keyspaces))
        .build();
  }

  private static void placeSteps(
      ClusterState state,
      OperationHeader header,
      List<Transact.Step> steps,
      BiConsumer<Integer, TransactionStep> add) {
    int rangeRows = 0;
    for (int i = 0; i < steps.size(); i++) {
      Transact.Step step = steps.get(i);
      Keyspace keyspace = resolve(state, header, step);
      if (step.hasCheckRange()) {
        state.require(Feature.RANGE_LOCKS);
        rangeRows += step.getCheckRange().getRowsCount();
        RangeSteps.of(state.layout(), keyspace, i, step.getCheckRange()).forEach(add);
      } else if (step.hasBoundedIncrement()) {
        state.require(Feature.BOUNDED_INCREMENTS);
        place(state, keyspace, bounded(step.getBoundedIncrement()).setPosition(i), add);
      } else {
        place(
            state,
            keyspace,
            TransactionStep.newBuilder().setPosition(i).setWrite(logStep(step)),
            add);
      }
    }
    Limits.checkRangeRows(rangeRows);
  }

  /** Adds a step to the shard of its key. */
  private static void place(
      ClusterState state,
      Keyspace keyspace,
      TransactionStep.Builder step,
      BiConsumer<Integer, TransactionStep> add) {
    int slice = ShardLayout.sliceOf(keyspace.getHashTags(), step.getWrite().getKey().toByteArray());
    step.setKeyspaceIncarnation(keyspace.getIncarnation())
        .setSlice(keyspace.getPinned() ? Steps.PINNED_SLICE : slice);
    add.accept(state.layout().shardOf(keyspace, slice).getId(), step.build());
  }

  private static List<Write> batchWrites(Operation batch) {
    return batch.hasBatchGet()
        ? batch.getBatchGet().getKeysList().stream().map(TransactionRequests::get).toList()
        : StrongWrites.batch(batch.getBatchWrite()).getWritesList();
  }

  private static TransactionStep.Builder bounded(BoundedIncrement request) {
    Bounds.Builder bounds = Bounds.newBuilder();
    if (request.hasMin()) {
      bounds.setMin(request.getMin());
    }
    if (request.hasMax()) {
      bounds.setMax(request.getMax());
    }
    return TransactionStep.newBuilder()
        .setWrite(StrongWrites.increment(request.getIncrement()))
        .setBounds(bounds);
  }

  private static Write logStep(Transact.Step step) {
    if (step.hasGet()) {
      return get(step.getGet().getKey());
    }
    Write write =
        StrongWrites.command(asOperation(step), RequestId.getDefaultInstance(), 0).getWrite();
    return step.hasCheck()
        ? write.toBuilder().setCheck(write.getCompareAndSet().toBuilder().clearUpdate()).build()
        : write;
  }

  private static Write get(ByteString key) {
    return Write.newBuilder().setKey(key).setGet(true).build();
  }

  /** Converts an outcome without an error. */
  static TransactResult result(WriteOutcome done) {
    TransactResult.Builder result = TransactResult.newBuilder().setApplied(done.getApplied());
    int last = done.getPartsCount() - 1;
    if (!done.getApplied() && last >= 0) {
      return result.setFailedStep(last).setFailedVersion(done.getParts(last).getVersion()).build();
    }
    for (WriteOutcome part : done.getPartsList()) {
      var step =
          result
              .addResultsBuilder()
              .setVersion(part.getVersion())
              .setExisted(part.getExisted())
              .setValue(part.getNumber());
      if (part.hasRow()) {
        step.setRow(part.getRow());
      }
    }
    return result.build();
  }
}

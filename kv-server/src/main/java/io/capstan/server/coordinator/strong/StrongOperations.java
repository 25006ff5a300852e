package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.protocol.Feature;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.SizeLimits;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Logged;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.core.ReadOnlyRefusals;
import io.capstan.server.core.SessionTable;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.observability.tracing.Span;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Shard;
import io.capstan.v1.Transact;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator of operations in STRONG keyspaces, and on sessions, at this node's replicas.
 * Thread-safe.
 */
public final class StrongOperations {
  private final String self;
  private final IntFunction<@Nullable ShardReplica> replicas;
  private final StrongReads reads;
  private final LockWaits waits;
  private final TransactionRunner transactions;
  private final SnapshotRunner snapshots;
  private final Ticker ticker;

  /** Creates the coordinator. {@code replicas} returns null for a shard not open on this node. */
  public StrongOperations(
      String self,
      IntFunction<@Nullable ShardReplica> replicas,
      StrongReads reads,
      LockWaits waits,
      TransactionRunner transactions,
      SnapshotRunner snapshots,
      Ticker ticker) {
    this.self = self;
    this.replicas = replicas;
    this.reads = reads;
    this.waits = waits;
    this.transactions = transactions;
    this.snapshots = snapshots;
    this.ticker = ticker;
  }

  public CompletionStage<OperationResponse> execute(
      ClusterState state, Keyspace keyspace, OperationRequest request) {
    Operation operation = request.operation();
    Part part = ShardAddress.of(state, keyspace, request).direct();
    request.span().note(RequestSpans.SHARD, part.shard().getId());
    if (operation.getTransact().hasReserve()) {
      return reserve(state, part, keyspace, request);
    }
    Keyspace closed = ReadOnlyAdmission.violatedBy(state, keyspace, request);
    if (closed != null) {
      Command recall = ReadOnlyAdmission.recall(state, part, keyspace, request, closed);
      return write(state, part, keyspace, request, recall, closed);
    }
    Keyspace full = SizeAdmission.exceededBy(state, keyspace, request.header(), operation);
    return full == null
        ? executeAdmitted(state, part, keyspace, request)
        : requireRetry(part, keyspace, request, SizeLimits.refusal(full))
            .thenCompose(recorded -> executeAdmitted(state, part, keyspace, request));
  }

  /**
   * Fails with the refusal, unless the shard has an outcome for the write's idempotency key. A
   * client with request ids remembers its unanswered attempts instead (writes.md R7).
   */
  private CompletionStage<Void> requireRetry(
      Part part, Keyspace keyspace, OperationRequest write, CapstanException refusal) {
    if (!IdempotencyKeys.isKeyed(write)) {
      throw refusal;
    }
    return reads
        .hasOutcome(replica(part.shard()), keyspace, write)
        .thenAccept(recorded -> {
          if (!recorded) {
            throw refusal;
          }
        });
  }

  private CompletionStage<OperationResponse> executeAdmitted(
      ClusterState state, Part part, Keyspace keyspace, OperationRequest request) {
    Operation operation = request.operation();
    if (operation.hasTransact() || TransactionRequests.spansShards(state, keyspace, operation)) {
      return transact(state, part, keyspace, request);
    }
    return OperationTraits.mutates(operation)
        ? write(state, part, keyspace, request, StrongWrites.command(keyspace, part, request), null)
        : reads.read(state, replica(part.shard()), part, keyspace, request, snapshots, ticker);
  }

  public EarlierOutcomes earlierOutcomes() {
    return new EarlierOutcomes(transactions, clock());
  }

  /** Returns this node's wall clock. */
  public InstantSource clock() {
    return reads.clock();
  }

  /** Divides packed gets by shard and session floor. */
  public List<Subpack<PackedGetsResponse>> getAll(
      ClusterState state, Keyspace keyspace, OperationRequest first, PackedGets gets) {
    return new PackedStrongGets(state, keyspace, first, gets).divide(replicas, reads);
  }

  /**
   * Executes validated puts of the shard that their header names, as one log command (writes.md
   * R32). An exception, thrown or in the stage, is the result of every put.
   */
  public CompletionStage<Logged> putAll(
      ClusterState state, Keyspace keyspace, OperationRequest first, PackedPuts puts) {
    ShardAddress address = ShardAddress.of(state, keyspace, first);
    if (keyspace.hasOrigin()) {
      puts.getKeysList().forEach(key -> MovedKeys.check(state.layout(), keyspace, first, key));
    }
    if (address.isDirect() && fitsOneCommand(state, keyspace, first.header(), puts)) {
      ShardReplica replica = replica(address.direct().shard());
      Command pack = StrongWrites.pack(keyspace, address.direct(), first, puts);
      if (!waits.mustWait(replica.rows().transactions().locks(), pack)) {
        return writePack(state, replica, first, pack);
      }
    }
    return CompletableFuture.completedFuture(LoggedPuts.deferred(puts.getKeysCount()));
  }

  /** Checks the counts as well, because a malformed command would stop every replica. */
  private static boolean fitsOneCommand(
      ClusterState state, Keyspace keyspace, OperationHeader header, PackedPuts puts) {
    int count = puts.getKeysCount();
    return state.supports(Feature.PACKED_PUTS)
        && !keyspace.hasHistory()
        && !keyspace.getOptions().getReadOnly()
        && count > 0
        && count <= SessionTable.ENTRY_COMMANDS_MAX
        && count == puts.getValuesCount()
        && (count == puts.getSequencesCount() || header.getRequestId().getSession() == 0);
  }

  private CompletionStage<Logged> writePack(
      ClusterState state, ShardReplica replica, OperationRequest first, Command pack) {
    LockQueue locks = replica.rows().transactions().locks();
    if (locks.count() > 0) {
      locks.flush();
    }
    Receipts receipts = new Receipts(state, self, first, replica);
    first.span().note(RequestSpans.SHARD, replica.shard().getId());
    Stages.Interval inLog = first.stages().begin(replica.log().writeWait());
    return first
        .span()
        .begin(Span.Kind.INTERNAL, "commit", "")
        .endWith(replica.log().write(pack, first.deadlineNanos()))
        .thenApply(written -> {
          inLog.end();
          return LoggedPuts.of(receipts.logged(written, ByteString.EMPTY), pack, written.outcome());
        });
  }

  private CompletionStage<OperationResponse> transact(
      ClusterState state, Part part, Keyspace keyspace, OperationRequest request) {
    ShardReplica primary = replica(part.shard());
    Receipts receipts = new Receipts(state, self, request, primary);
    long deadline = request.deadlineNanos();
    if (OperationTraits.mutates(request.operation())) {
      Plan plan = TransactionRequests.plan(state, keyspace, part, request);
      return request
          .span()
          .begin(Span.Kind.INTERNAL, "commit", "")
          .endWith(
              state.supports(Feature.COMBINED_INCREMENTS)
                  ? transactions.commitCombining(plan, primary, deadline, request.stages())
                  : transactions.commit(plan, primary, deadline, request.stages()))
          .thenApply(written -> receipts.written(request.operation(), part.slices(), written));
    }
    CompletionStage<SnapshotRunner.Result> rows =
        state.supports(Feature.SNAPSHOT_READS)
            ? snapshots
                .read(state, part, request)
                .thenApply(read -> counted(request.operation(), read))
            : readAsInRelease3(state, part, keyspace, request);
    CompletionStage<ReadPoint> point =
        primary.log().readPoint(Level.LEVEL_STRONG, 0, 0, deadline, keyspace.getIncarnation());
    return request
        .stages()
        .during(primary.log().readWait(0), point)
        .thenCombine(rows, receipts::snapshot)
        .whenComplete((response, failure) -> {
          if (failure != null) {
            rows.thenAccept(read -> snapshots.discard(request, read));
          }
        });
  }

  private SnapshotRunner.Result counted(Operation operation, SnapshotRunner.Result read) {
    if (!SnapshotRequests.isScan(operation)) {
      transactions.countRead(
          read.outcome().hasBatchGet() || read.outcome().getTransact().getApplied());
    }
    return read;
  }

  private CompletionStage<SnapshotRunner.Result> readAsInRelease3(
      ClusterState state, Part part, Keyspace keyspace, OperationRequest request) {
    Transact transact = request.operation().getTransact();
    if (TransactSteps.usesHeldSnapshot(transact)
        || transact.getStepsList().stream().anyMatch(TransactSteps::isRange)) {
      throw Feature.SNAPSHOT_READS.refusal();
    }
    Plan plan = TransactionRequests.plan(state, keyspace, part, request);
    return transactions
        .read(plan, replica(part.shard()), request.deadlineNanos())
        .thenApply(rows ->
            new SnapshotRunner.Result(
                StrongWrites.outcome(request.operation(), rows), rows.getFloorsList()));
  }

  private CompletionStage<OperationResponse> reserve(
      ClusterState state, Part part, Keyspace keyspace, OperationRequest request) {
    state.require(Feature.LOCKING_READS);
    ReserveRequests.check(request.operation().getTransact());
    Receipts receipts = new Receipts(state, self, request, replica(part.shard()));
    Plan plan = TransactionRequests.plan(state, keyspace, part, request);
    return transactions
        .reserve(
            plan,
            request.operation().getTransact().getReserve(),
            request.deadlineNanos(),
            request.stages())
        .thenApply(receipts::reserved);
  }

  /** Logs a write's command. A fence's refusal is final if {@code closed} names the keyspace. */
  private CompletionStage<OperationResponse> write(
      ClusterState state,
      Part part,
      Keyspace keyspace,
      OperationRequest request,
      Command command,
      @Nullable Keyspace closed) {
    if (request.header().hasSlices() || request.header().getRequestId().hasShard()) {
      state.require(Feature.RESHARDING);
    }
    ShardReplica replica = replica(part.shard());
    Operation operation = request.operation();
    int keyspaceIncarnation = keyspace.getIncarnation();
    Receipts receipts = new Receipts(state, self, request, replica);
    Span commit = request.span().begin(Span.Kind.INTERNAL, "commit", "");
    return commit
        .endWith(
            waits
                .timed(request.stages())
                .write(
                    replica.log(),
                    replica.rows().transactions().locks(),
                    command,
                    request.deadlineNanos()))
        .thenCompose(written -> {
          if (closed != null && written.outcome().getFenceRefusal()) {
            throw ReadOnlyRefusals.of(closed.getName());
          }
          OperationResponse response = receipts.written(operation, part.slices(), written);
          return response.outcome().getHistoryWrite().hasTransaction()
              ? reads
                  .history(replica, keyspaceIncarnation)
                  .withRows(
                      operation.getHistoryWrite().getTransaction(),
                      written.outcome().getHistory(),
                      response)
              : reads.withPresent(
                  replica,
                  new ServedSlices(state.layout(), keyspace, part, replica.rows()),
                  operation,
                  receipts,
                  written.position().term(),
                  response);
        });
  }

  private ShardReplica replica(Shard shard) {
    ShardReplica replica = replicas.apply(shard.getId());
    if (replica != null) {
      return replica;
    }
    if (shard.getReplicasList().contains(self)) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "shard %d is still opening on this node".formatted(shard.getId()));
    }
    throw CapstanException.of(
            Failure.NOT_A_REPLICA,
            "shard %d is held by %s, not by this node"
                .formatted(shard.getId(), shard.getReplicasList()))
        .withTryNode(shard.getReplicas(0));
  }
}

package io.capstan.server.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.ring.Shards;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.core.Commands;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.Check;
import io.capstan.v1.Delete;
import io.capstan.v1.Get;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResponse;
import io.capstan.v1.Increment;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.Transact;
import io.capstan.v1.Transact.Step;
import io.capstan.v1.TransactRequest;
import io.capstan.v1.TransactResponse;
import io.capstan.v1.TransactResult;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/**
 * A real node with three shards, whose transaction commands a test can drop or interleave with
 * other requests.
 */
final class FaultyNode implements Substitutes, AutoCloseable {
  /** Selects the commands that never reach a log. */
  volatile Predicate<TransactionCommand> dropped = command -> false;

  /** Delays prepares on their way to a log until it completes. */
  volatile CompletableFuture<Boolean> preparesMayPass = CompletableFuture.completedFuture(true);

  /** Delays each leadership confirmation until the returned stage completes. */
  volatile Supplier<CompletableFuture<?>> beforeConfirmation = CompletableFuture::allOf;

  /** Alters the replicas' read points. */
  volatile UnaryOperator<ReadPoint> readPoints = own -> own;

  /** Wraps the coordinator's calls. */
  volatile UnaryOperator<ShardCalls> calls = own -> own;

  final KeyValueGrpc.KeyValueBlockingStub data;
  final AdminGrpc.AdminBlockingStub admin;
  private final TestNode node;
  private final Map<Integer, ShardReplica> replicas = new ConcurrentHashMap<>();
  private ShardCalls shards = (shard, command, deadline) -> new CompletableFuture<>();
  private int keys;

  FaultyNode(Path directory) throws IOException {
    node = new TestNode(directory);
    // The gateway retries lock timeouts for as long as a peer call may take.
    node.start(Seams.system().with(this), "--strong-shards=3", "--timeout-peer-call=25s");
    data = node.data();
    admin = node.admin();
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    replicas.put(own.shard().getId(), own);
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<ReadPoint> readPoint(
              Level level, long floorIndex, long boundMillis, long deadlineNanos, int keyspace) {
            CompletableFuture<?> delay =
                level == Level.LEVEL_STRONG ? beforeConfirmation.get() : CompletableFuture.allOf();
            return delay
                .thenCompose(
                    due -> super.readPoint(level, floorIndex, boundMillis, deadlineNanos, keyspace))
                .thenApply(readPoints);
          }

          @Override
          public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
            return dropped.test(command.getTransaction())
                ? CompletableFuture.failedFuture(
                    CapstanException.of(Failure.DISK_FULL, "dropped by the test"))
                : command.getTransaction().hasPrepare()
                    ? preparesMayPass.thenCompose(open -> super.write(command, deadlineNanos))
                    : super.write(command, deadlineNanos);
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }

  @Override
  public ShardCalls transactionCalls(ShardCalls own) {
    shards = (shard, command, deadline) -> calls.apply(own).call(shard, command, deadline);
    return shards;
  }

  /**
   * Reads keys as a cluster does until its upgrade from release 3 is finished. The n-th key must be
   * in shard n.
   */
  List<String> readWithoutSnapshots(ByteString... rows) {
    int keyspace =
        admin.getCluster(GetClusterRequest.getDefaultInstance()).getKeyspacesList().stream()
            .filter(found -> found.getName().equals("strong"))
            .findAny()
            .orElseThrow()
            .getIncarnation();
    SortedMap<Integer, List<TransactionStep>> parts = new TreeMap<>();
    for (int i = 0; i < rows.length; i++) {
      parts.put(
          i,
          List.of(
              TransactionStep.newBuilder()
                  .setPosition(i)
                  .setKeyspaceIncarnation(keyspace)
                  .setWrite(Write.newBuilder().setKey(rows[i]).setGet(true))
                  .build()));
    }
    Ticker ticker = Ticker.system();
    Leaders leaders = new Leaders("n1", shard -> "n1");
    var coordinator =
        new TransactionCoordinator(
            leaders,
            shards,
            new RunningAttempts(),
            new Resolver(new MembershipView(), replicas::get, leaders, shards, ticker),
            new LockWaits(ticker, Timers.system(), ForkJoinPool.commonPool()),
            ticker,
            0);
    return coordinator
        .read(
            new Plan(0, Command.getDefaultInstance(), parts),
            Objects.requireNonNull(replicas.get(0)),
            ticker.nanos() + Await.LONGEST.toNanos())
        .toCompletableFuture()
        .join()
        .getPartsList()
        .stream()
        .map(part -> part.getRow().getValue().toStringUtf8())
        .toList();
  }

  /** Returns an unused key in one of the initial shards. */
  ByteString keyIn(int shard) {
    return keyIn(shard, "k");
  }

  ByteString keyIn(int shard, String prefix) {
    return Stream.generate(() -> Commands.text(prefix + keys++ + "."))
        .filter(key -> Shards.shardOfSlice(Token.sliceOf(key.toByteArray()), 3) == shard)
        .findFirst()
        .orElseThrow();
  }

  TransactResponse transact(OperationHeader.Builder header, Step... steps) {
    return data.transact(
        TransactRequest.newBuilder()
            .setHeader(header)
            .setTransact(Transact.newBuilder().addAllSteps(List.of(steps)))
            .build());
  }

  TransactResult transact(Step... steps) {
    return transact(header(), steps).getResult();
  }

  GetResponse read(OperationHeader.Builder header, ByteString key) {
    return data.get(GetRequest.newBuilder().setHeader(header).setGet(get(key).getGet()).build());
  }

  String read(ByteString key) {
    return read(header().setLevel(Level.LEVEL_STRONG), key).getResult().getValue().toStringUtf8();
  }

  /** Waits until no shard has an intent or a commit record. */
  void awaitFinished() {
    Await.until(
        "all transactions have finished",
        () ->
            replicas.values().stream()
                .map(replica -> replica.rows().transactions())
                .allMatch(pending -> pending.locks().count() == 0 && pending.commits().isEmpty()));
  }

  String metrics() {
    return node.page("/metrics").body();
  }

  double metric(String name) {
    String prefix = "capstan_transaction_" + name + " ";
    return metrics()
        .lines()
        .filter(line -> line.startsWith(prefix))
        .mapToDouble(line -> Double.parseDouble(line.substring(prefix.length())))
        .findAny()
        .orElseThrow();
  }

  static OperationHeader.Builder header() {
    return OperationHeader.newBuilder().setKeyspace("strong");
  }

  static Step add(ByteString key, long delta) {
    return Step.newBuilder()
        .setIncrement(Increment.newBuilder().setKey(key).setDelta(delta))
        .build();
  }

  static Step put(ByteString key, String value) {
    return Step.newBuilder()
        .setPut(Put.newBuilder().setKey(key).setValue(Commands.text(value)))
        .build();
  }

  static Step delete(ByteString key) {
    return Step.newBuilder().setDelete(Delete.newBuilder().setKey(key)).build();
  }

  static Step absent(ByteString key) {
    return Step.newBuilder().setCheck(Check.newBuilder().setKey(key).setAbsent(true)).build();
  }

  static Step get(ByteString key) {
    return Step.newBuilder().setGet(Get.newBuilder().setKey(key)).build();
  }

  static Step in(String keyspace, Step step) {
    return step.toBuilder().setKeyspace(keyspace).build();
  }

  static void assertRefused(Failure failure, String text, Executable request) {
    var error = GrpcErrors.fromStatus(assertThrows(StatusRuntimeException.class, request)).error();
    assertEquals(failure.proto(), error.getCode(), error::getMessage);
    assertTrue(error.getMessage().contains(text), error::getMessage);
  }

  @Override
  public void close() {
    node.close();
  }
}

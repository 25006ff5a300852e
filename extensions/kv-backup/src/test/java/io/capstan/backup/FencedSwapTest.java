package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.OpenTransaction;
import io.capstan.client.TransactionContext;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.log.v1.Command;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.Await;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.TransactRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Swaps of the keyspaces a and b. Only n0 holds the metadata, and both nodes lead shards. */
@Tag("slow")
@Timeout(300)
class FencedSwapTest implements Substitutes {
  private static final int TELLERS = 4;
  private static final long TOTAL = 1_000_000;

  @TempDir private Path root;
  private final PlaintextChannels channels = new PlaintextChannels(1);
  private final ExecutorService threads = Threads.fixed("teller", TELLERS);
  private final AtomicInteger transfers = new AtomicInteger();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final CompletableFuture<Boolean> held = new CompletableFuture<>();
  private final AtomicInteger drops = new AtomicInteger();
  private volatile boolean delaysDecisions;
  private volatile boolean lagging;
  private volatile boolean done;
  private List<CompletableFuture<Void>> tellers = List.of();
  private Bank cluster;
  private CapstanClient client;
  private byte[] onN0;
  private byte[] onN1;

  @BeforeEach
  void start() throws IOException {
    cluster =
        new Bank(
            root,
            2,
            Seams.system().with(this),
            "--strong-shards=2",
            "--replication=1",
            "--timeout-drain=0");
    client = CapstanClient.builder().seeds(cluster.addresses).deadline(Bank.TIMEOUT).build();
    onN0 = keyOn("n0");
    onN1 = keyOn("n1");
    Await.result(cluster.admin().replaceKeyspaces(stage(1)));
    Await.untilPollingSlowly(
        "the client knows the new names",
        () -> Await.result(client.cluster()).keyspace("a").isPresent());
  }

  @AfterEach
  void stop() {
    done = true;
    released.complete(true);
    threads.shutdownNow();
    channels.close();
    client.close();
    cluster.close();
  }

  @Test
  void aNodeWithOldMetadataServesNoReplacedKeyspace() throws IOException {
    cluster.stop("n1");
    cluster.restart("n1", Seams.system().withTicker(this::nanosUnlessLagging));
    Map<String, Keyspace> staged = stage(2);
    startTellers();
    lagging = true;
    Await.result(held);

    Await.result(cluster.admin().replaceKeyspaces(staged));

    assertEquals(Failure.KEYSPACE_GONE, refusal(() -> get(1, "b", onN1)));
    var put = PutRequest.newBuilder().setHeader(OperationHeader.newBuilder().setKeyspace("b"));
    put.getPutBuilder().setKey(ByteString.copyFrom(onN1));
    assertEquals(Failure.KEYSPACE_GONE, refusal(() -> node(1).put(put.build())));
    released.complete(true);
    finish(2);
  }

  @Test
  void noTransferMixesGenerationsDuringSwapsAndASplit() {
    startTellers();
    for (int generation = 2; generation <= 6; generation++) {
      Map<String, Keyspace> staged = stage(generation);
      if (generation == 4) {
        cluster.split(0);
      }
      try (OpenTransaction open = client.transactions().begin()) {
        open.put("a", onN0, bytes(0));
        Await.result(client.admin().replaceKeyspaces(staged));
        open.put("b", onN1, bytes(0));
        assertEquals(Failure.KEYSPACE_GONE, refusal(open::commit));
      }
      awaitTransfers();
    }
    cluster.awaitShards(3);
    finish(6);
  }

  @Test
  void theClusterFinishesASwapWhoseCallerAndNodeHaveFailed() throws IOException {
    Map<String, Keyspace> staged = stage(2);
    cluster.stop("n1");
    try (var tool =
        CapstanClient.builder().seeds(cluster.addresses.get(0)).deadline(Bank.TIMEOUT).build()) {
      Futures.ignoreFailure(tool.admin().replaceKeyspaces(staged));
      Await.untilPollingSlowly(
          "the swap has committed", () -> cluster.cluster().keyspace("new-a").isEmpty());
    }
    assertEquals(Failure.UNAVAILABLE, refusal(() -> get(0, "a", onN0)));

    cluster.stop("n0");
    cluster.restart("n0");
    cluster.restart("n1");

    finish(2);
  }

  @Test
  void aSingleReplacementWaitsForATransactionWhosePrimaryIsNotReplaced() {
    Keyspace staged = Objects.requireNonNull(stage(2).get("b"));
    var request =
        TransactRequest.newBuilder().setHeader(OperationHeader.newBuilder().setKeyspace("a"));
    request
        .getTransactBuilder()
        .addStepsBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFrom(onN0));
    request
        .getTransactBuilder()
        .addStepsBuilder()
        .setKeyspace("b")
        .getPutBuilder()
        .setKey(ByteString.copyFrom(onN1));
    delaysDecisions = true;
    Futures.ignoreFailure(
        CompletableFuture.supplyAsync(() -> node(0).transact(request.build()), threads));
    Await.result(held);

    var swap = cluster.admin().replaceKeyspace("b", staged).toCompletableFuture();

    // The caller's node and the metadata leader each send one drop to both shards.
    Await.until("a drop is repeated", () -> drops.get() > 4 || swap.isDone());
    assertFalse(swap.isDone());
    released.complete(true);
    assertEquals(staged.getIncarnation(), Await.result(swap).getIncarnation());
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
            if (command.hasDropKeyspace()) {
              drops.incrementAndGet();
            } else if (delaysDecisions && command.getTransaction().hasDecide()) {
              held.complete(true);
              return released.thenCompose(now -> super.write(command, deadlineNanos));
            }
            return super.write(command, deadlineNanos);
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }

  /** Blocks the thread that adopts fetched metadata. */
  private long nanosUnlessLagging() {
    if (lagging && Thread.currentThread().getName().startsWith("capstan-membership")) {
      held.complete(true);
      released.join();
    }
    return Ticker.system().nanos();
  }

  /** Returns two keyspaces whose balances identify their generation. */
  private Map<String, Keyspace> stage(int generation) {
    Map<String, Keyspace> staged = new TreeMap<>();
    Map.of("a", onN0, "b", onN1)
        .forEach((name, key) -> {
          staged.put(
              name,
              Await.result(
                  client
                      .admin()
                      .createKeyspace(
                          "new-" + name, Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance())));
          client.keyspace("new-" + name).put(key, bytes(generation * TOTAL / 2));
        });
    return staged;
  }

  private void startTellers() {
    tellers =
        Stream.generate(() -> CompletableFuture.runAsync(this::transferUntilDone, threads))
            .limit(TELLERS)
            .toList();
    awaitTransfers();
  }

  private void transferUntilDone() {
    while (!done) {
      try {
        assertEquals(0, client.transactAndGet(this::transfer) % TOTAL);
        transfers.incrementAndGet();
      } catch (CapstanException e) {
        assertTrue(e.failure() == Failure.KEYSPACE_GONE || !e.failure().definite(), e::toString);
      }
    }
  }

  private long transfer(TransactionContext tx) {
    long a = Long.parseLong(new String(tx.get("a", onN0).orElseThrow(), UTF_8));
    long b = Long.parseLong(new String(tx.get("b", onN1).orElseThrow(), UTF_8));
    tx.put("a", onN0, bytes(a - 1));
    tx.put("b", onN1, bytes(b + 1));
    return a + b;
  }

  private void awaitTransfers() {
    int before = transfers.get();
    Await.until(
        "transfers continue",
        () ->
            transfers.get() > before + 2 * TELLERS
                || tellers.stream().anyMatch(CompletableFuture::isDone));
    tellers.stream().filter(CompletableFuture::isDone).forEach(Await::result);
  }

  private void finish(int generation) {
    if (!tellers.isEmpty()) {
      awaitTransfers();
    }
    done = true;
    tellers.forEach(Await::result);
    assertEquals(generation * TOTAL, client.transactAndGet(this::transfer));
  }

  private GetResponse get(int node, String keyspace, byte[] key) {
    var get = GetRequest.newBuilder();
    get.getHeaderBuilder().setKeyspace(keyspace).setLevel(Level.LEVEL_STRONG).setNoForwarding(true);
    get.getGetBuilder().setKey(ByteString.copyFrom(key));
    return node(node).get(get.build());
  }

  private KeyValueGrpc.KeyValueBlockingStub node(int index) {
    return KeyValueGrpc.newBlockingStub(channels.open(cluster.addresses.get(index)))
        .withDeadlineAfter(Bank.TIMEOUT);
  }

  private static Failure refusal(Executable request) {
    return GrpcErrors.fromStatus(assertThrows(RuntimeException.class, request)).failure();
  }

  private byte[] keyOn(String node) {
    ShardLayout layout = cluster.cluster().layout();
    return LongStream.range(0, 100)
        .mapToObj(FencedSwapTest::bytes)
        .filter(
            key -> layout.shardOf(Keyspace.getDefaultInstance(), key).getReplicas(0).equals(node))
        .findFirst()
        .orElseThrow();
  }

  private static byte[] bytes(long number) {
    return Long.toString(number).getBytes(UTF_8);
  }
}

package io.capstan.server.strong.shard;

import static io.capstan.server.core.Commands.batchIn;
import static io.capstan.server.core.Commands.in;
import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.text;
import static io.capstan.server.core.Commands.withTtl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.StagedMetadataSnapshot;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.SideloadedFiles;
import io.capstan.server.strong.apply.StoredIndexes;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.testing.Await;
import io.capstan.session.SessionToken;
import io.capstan.transport.UnusedPorts;
import io.capstan.v1.ErrorCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drops of keyspaces, index builds and ticks in the log of a shard with one voter, which this node
 * leads.
 */
@Timeout(60)
class LocalShardsTest {
  private static final String CLUSTER = "demo";
  private static final int KEYSPACE = 2;
  private static final long HOUR = 3_600_000;

  @TempDir Path directory;

  private final ScheduledExecutorService timers = Threads.scheduler("test-timers");
  private final ExecutorService replies = Threads.fixed("test-replies", 2);
  private final AtomicInteger commands = new AtomicInteger();
  private final AtomicBoolean diskIsFull = new AtomicBoolean();
  private final AtomicBoolean hasSpace = new AtomicBoolean(true);
  private final LongOperations operations = new LongOperations(Ticker.system());
  private final AtomicLong clockAheadMillis = new AtomicLong();
  private final ReplicaRuntime runtime =
      new ReplicaRuntime(
          Ticker.system(),
          () -> Clocks.system().instant().plusMillis(clockAheadMillis.get()),
          timers,
          replies,
          Randoms.system(),
          counting(),
          this::syncLog);
  private final io.capstan.v1.Node self =
      io.capstan.v1.Node.newBuilder()
          .setId("n1")
          .setIncarnation("d1")
          .setAddress("127.0.0.1:1")
          .setRaftAddress("127.0.0.1:" + UnusedPorts.one())
          .setZone("z")
          .setWeight(100)
          .build();
  private final RowStore rows = new MemoryRowStore();
  private final ClusterMetadata formed = formed();

  private ReplicaStates states;
  private RaftHost host;
  private LocalShards shards;
  private ShardHousekeeping housekeeping;
  private ShardCommands shardCommands;

  private void syncLog() throws IOException {
    if (diskIsFull.get()) {
      throw new IOException("No space left on device");
    }
  }

  private ReplicaEvents counting() {
    return new ReplicaEvents() {
      @Override
      public void entrySubmitted(int submitted, int bytes) {
        commands.addAndGet(submitted);
      }
    };
  }

  private ClusterMetadata formed() {
    Bootstrap bootstrap =
        Bootstrap.newBuilder()
            .setClusterId(CLUSTER)
            .addNodes(self)
            .setStrongShards(1)
            .setReplication(1)
            .build();
    return MetadataTransition.apply(
            ClusterMetadata.getDefaultInstance(),
            MetadataCommand.newBuilder().setBootstrap(bootstrap).build())
        .getMetadata();
  }

  @BeforeEach
  void start() throws IOException {
    states =
        new ReplicaStates(
            CLUSTER,
            () -> rows,
            new StagedSnapshots(FileOps.system(), directory.resolve("copies")),
            new StagedMetadataSnapshot(FileOps.system(), directory.resolve("metadata-copy")),
            SideloadedFiles.none(),
            shard -> {},
            new MembershipView(),
            () -> false,
            BackgroundScans.unlimited(Runnable::run));
    var elections =
        new RaftSettings.Elections(
            Duration.ofMillis(300),
            Duration.ofMillis(600),
            Duration.ofMillis(50),
            Duration.ofMillis(100));
    host =
        new RaftHost(
            SessionToken.fingerprint(CLUSTER),
            RaftPeers.voter(self),
            directory,
            RaftSettings.defaults().withElections(elections),
            states,
            RaftTransport.plaintext(),
            runtime);
    host.start();
    shards =
        new LocalShards(
            "n1",
            host,
            states,
            (node, request) -> CompletableFuture.failedFuture(new AssertionError(node)),
            (node, request) -> CompletableFuture.failedFuture(new AssertionError(node)),
            ShardSettings.defaults(),
            runtime,
            UnaryOperator.identity());
    housekeeping = new ShardHousekeeping(shards, runtime, hasSpace::get, operations);
    shardCommands = new ShardCommands(shards, runtime);
    shards.open(new ClusterState(formed));
    Await.until(
        "the shard has a leader", () -> shards.notReady(new ClusterState(formed)).isEmpty());
  }

  @AfterEach
  void stop() throws IOException {
    shards.close();
    host.close();
  }

  @AfterEach
  void stopThreads() {
    timers.shutdownNow();
    replies.shutdownNow();
  }

  @Test
  void aDropDeletesTheRowsAndRefusesLaterWrites() {
    assertTrue(write(KEYSPACE).getApplied());
    assertTrue(write(KEYSPACE + 1).getApplied());
    assertEquals(2, rowCount());
    housekeeping.replicateKeyspaces(dropped(KEYSPACE));
    Await.until("the drop is applied", () -> hasDropped(KEYSPACE));
    assertEquals(ErrorCode.ERROR_CODE_KEYSPACE_GONE, write(KEYSPACE).getError());
    assertEquals(1, rowCount());
  }

  @Test
  void aDropInTheMetadataIsReplicatedAfterARestart() throws IOException {
    assertTrue(write(KEYSPACE).getApplied());
    stop();
    start();
    assertEquals(1, rowCount());
    housekeeping.replicateKeyspaces(dropped(KEYSPACE));
    Await.until("the drop is applied", () -> hasDropped(KEYSPACE));
    assertEquals(0, rowCount());
  }

  @Test
  void anIndexIsBuiltByALaterLeaderOnceTheDiskHasSpace() throws IOException {
    for (int i = 0; i < 20; i++) {
      Command put = in(KEYSPACE, put("k" + i, "{\"n\":" + i + "}"));
      assertTrue(Await.result(submit(put)).outcome().getApplied());
    }
    var metadata = formed.toBuilder();
    metadata
        .addKeyspacesBuilder()
        .setName("indexed")
        .setIncarnation(KEYSPACE)
        .getIndexesBuilder()
        .setVersion(1)
        .addIndexes(StoredIndexes.index(1, "/n"));
    var state = new ClusterState(metadata.build());
    var indexes = new StoredIndexes(rows, new ShardKeys(0), KEYSPACE);
    hasSpace.set(false);
    housekeeping.replicateKeyspaces(state);
    Await.until("the index is defined", () -> indexes.head().hasConfig());
    stop();
    start();
    assertTrue(write(KEYSPACE + 1).getApplied());
    housekeeping.replicateKeyspaces(state);
    assertTrue(write(KEYSPACE + 1).getApplied());
    assertEquals(0, indexes.head().getStates(0).getIndexedRows());

    hasSpace.set(true);
    housekeeping.replicateKeyspaces(state);

    Await.until("the build has ended", () -> operations.list().isEmpty());
    indexes.assertExact();
    assertEquals(20, indexes.head().getStates(0).getIndexedRows());
  }

  @Test
  void aCleanShutdownMarksTheRowsCompleteUntilTheNextCommand() throws IOException {
    assertTrue(write(KEYSPACE).getApplied());
    assertFalse(states.components(0).applier().isComplete());
    stop();
    start();
    assertTrue(states.components(0).applier().isComplete());
    assertTrue(write(KEYSPACE).getApplied());
    assertFalse(states.components(0).applier().isComplete());
  }

  @Test
  void aLaterLeaderDoesNotRepeatAnAppliedDrop() throws IOException {
    housekeeping.replicateKeyspaces(dropped(KEYSPACE));
    Await.until("the drop is applied", () -> hasDropped(KEYSPACE));
    stop();
    start();
    Await.until("the log is replayed", () -> hasDropped(KEYSPACE));
    int before = commands.get();
    housekeeping.replicateKeyspaces(dropped(KEYSPACE));
    assertTrue(write(KEYSPACE + 1).getApplied());
    assertEquals(before + 1, commands.get());
  }

  @Test
  void manyDropsReachTheLogAFewAtATimeAndOnceEach() {
    int many = 40;
    int[] all = IntStream.range(KEYSPACE, KEYSPACE + many).toArray();
    housekeeping.replicateKeyspaces(dropped(all));
    assertTrue(write(KEYSPACE + many).getApplied());
    int first = commands.get() - 1;
    assertTrue(first >= 1 && first <= 16, () -> first + " drops at once");
    Await.until(
        "all drops are applied",
        () -> {
          housekeeping.replicateKeyspaces(dropped(all));
          return IntStream.of(all).allMatch(this::hasDropped);
        });
    assertTrue(write(KEYSPACE + many).getApplied());
    assertEquals(many + 2, commands.get());
  }

  @Test
  void aRowExpiresWithoutTrafficAndStaysGoneAfterARestart() throws IOException {
    write(withTtl(put("short", "v"), HOUR));
    write(withTtl(put("long", "v"), 2 * HOUR));
    long entries = states.entriesApplied();
    housekeeping.tick();
    clockAheadMillis.set(HOUR - 60_000);
    housekeeping.tick();
    assertTrue(has("short"));
    assertEquals(entries, states.entriesApplied(), "nothing was due");

    clockAheadMillis.set(HOUR);
    assertTrue(has("short"), "the local clock alone does not expire a row");
    Await.until(
        "the row is gone",
        () -> {
          housekeeping.tick();
          return !has("short");
        });
    assertTrue(has("long"));

    clockAheadMillis.set(0);
    stop();
    start();
    Await.until("the log is replayed", () -> states.entriesApplied() > 0 || has("long"));
    assertFalse(has("short"));
    assertTrue(has("long"));
  }

  @Test
  void ticksEndWhenNothingIsDueAnyMore() {
    write(withTtl(put("k", "v"), HOUR));
    clockAheadMillis.set(HOUR);
    Await.until(
        "nothing is due",
        () -> {
          housekeeping.tick();
          return !states.components(0).applier().expiryDue(runtime.clock().millis());
        });
    assertFalse(has("k"));
    long entries = states.entriesApplied();
    assertTrue(entries <= 5, () -> entries + " entries");
    housekeeping.tick();
    assertTrue(write(KEYSPACE).getApplied());
    assertEquals(entries + 1, states.entriesApplied());
  }

  private void write(Write write) {
    long deadline = runtime.ticker().nanos() + Duration.ofSeconds(30).toNanos();
    var written = shards.logs().iterator().next().write(in(KEYSPACE, write), deadline);
    assertTrue(Await.result(written).outcome().getApplied());
  }

  private boolean has(String key) {
    return states.components(0).rows().get(KEYSPACE, text(key)) != null;
  }

  @Test
  void aCanceledDigestFreesItsSlot() {
    for (int i = 0; i < 2 * DigestMarks.ARMED_MAX; i++) {
      shardCommands.digest(i).forEach(digest -> digest.cancel(false));
    }
    assertEquals(0, rowCount());
  }

  @Test
  void aReopenedReplicaReplacesTheFailedOne() {
    assertTrue(write(KEYSPACE).getApplied());
    CompletableFuture<?> digest = shardCommands.digest(1).get(0);
    diskIsFull.set(true);
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(submit(KEYSPACE)));
    Await.until("the replica is reported as failed", () -> shards.failed() == 1);
    diskIsFull.set(false);
    Await.until("the shard is served again", this::isServedAgain);
    assertEquals(0, shards.failed());
    assertEquals(Failure.UNAVAILABLE, Await.code(digest));
    assertTrue(write(KEYSPACE + 1).getApplied());
    assertEquals(2, rowCount());
    assertEquals(1, shards.logs().size());
  }

  private boolean isServedAgain() {
    host.reopen(() -> {});
    shards.open(new ClusterState(formed));
    return shards.notReady(new ClusterState(formed)).isEmpty();
  }

  private ClusterState dropped(int... incarnations) {
    List<Integer> all = IntStream.of(incarnations).boxed().toList();
    return new ClusterState(formed.toBuilder().addAllDropped(all).build());
  }

  private boolean hasDropped(int keyspace) {
    return states.components(0).applier().hasDropped(keyspace);
  }

  private WriteOutcome write(int keyspace) {
    return Await.result(submit(keyspace)).outcome();
  }

  private CompletionStage<CommandResult> submit(int keyspace) {
    return submit(in(keyspace, put("k", "v")));
  }

  private CompletionStage<CommandResult> submit(Command command) {
    long deadline = runtime.ticker().nanos() + Duration.ofSeconds(30).toNanos();
    return shards.logs().iterator().next().write(command, deadline);
  }

  private long rowCount() {
    long nonce = runtime.random().nextLong();
    var digest = shardCommands.digest(nonce).get(0);
    assertEquals(List.of(0), Await.result(shardCommands.mark(nonce)));
    return Await.result(digest).getRows();
  }

  @Test
  void oneTickIsFollowedByOthersUntilAllExpiredRowsAreDeleted() {
    Write[] writes =
        IntStream.range(0, 1000)
            .mapToObj(i -> withTtl(put("k" + i, "v"), HOUR))
            .toArray(Write[]::new);
    long deadline = runtime.ticker().nanos() + Duration.ofSeconds(30).toNanos();
    Await.result(shards.logs().iterator().next().write(batchIn(KEYSPACE, writes), deadline));
    clockAheadMillis.set(HOUR);
    housekeeping.tick();
    Await.until(
        "nothing is due",
        () -> !states.components(0).applier().expiryDue(runtime.clock().millis()));
    assertEquals(0, rowCount());
  }
}

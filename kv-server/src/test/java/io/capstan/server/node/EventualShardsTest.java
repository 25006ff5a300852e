package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.eventual.ingest.SliceSource;
import io.capstan.server.eventual.merkle.TreeFile;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.testing.TestNode;
import io.capstan.server.transport.FormatRanges;
import io.capstan.server.transport.Greeting;
import io.capstan.server.transport.ReplicaLinks;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node's readiness for EVENTUAL keyspaces, and its choice of anti-entropy peers. */
@Timeout(60)
class EventualShardsTest {
  @TempDir Path directory;

  private final AtomicLong nanos = new AtomicLong();
  private final ScheduledExecutorService timers = Threads.scheduler("test-timers");
  private final PlaintextChannels channels = new PlaintextChannels(1);
  private final MemoryRowStore rows = new MemoryRowStore();
  private final MembershipView view = new MembershipView();
  private final List<AutoCloseable> open = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
    channels.close();
    timers.shutdownNow();
  }

  private static Node node(String id) {
    return Node.newBuilder().setId(id).setAddress("127.0.0.1:1").build();
  }

  private EventualShards shards(Node... members) throws IOException {
    view.introduce(List.of(members));
    ServerConfig config = new TestNode(directory).config();
    EventualShards shards =
        new EventualShards(
            config,
            EventualStorage.unlimited(
                rows,
                Completeness.of(FileOps.system(), directory),
                ClosedStamps.of(FileOps.system(), directory, nanos::get),
                new TreeFile(
                    FileOps.system(),
                    directory,
                    () -> new byte[32],
                    () -> Instant.EPOCH,
                    nanos::get)),
            new NoDecisions(),
            view,
            new ReplicaLinks(
                channels,
                view::addresses,
                () -> 0,
                new Greeting("demo", node("n1"), FormatRanges.OURS),
                config.timeouts(),
                new RoundTrips(),
                nanos::get,
                timers),
            SliceSource.NONE,
            new PeerClocks(
                () -> view.others("n1"),
                node -> new CompletableFuture<>(),
                Clocks.system(),
                nanos::get,
                timers),
            new ReplicaRuntime(
                nanos::get,
                Clocks.system(),
                timers,
                Runnable::run,
                Randoms.seeded(1),
                ReplicaEvents.NONE,
                LogDisk.SYSTEM),
            Tracing.OFF,
            EventualThreads.start(),
            Substitutes.NONE);
    open.add(shards);
    return shards;
  }

  @Test
  void aNodeIsNotReadyUntilItHasTriedToReachTheOthers() throws IOException {
    EventualShards shards = shards(node("n1"), node("n2"));
    assertTrue(
        shards.status().notReady().orElse("").contains("has not connected to"),
        "not ready at once");
    nanos.set(TimeUnit.SECONDS.toNanos(3) - 1);
    assertTrue(shards.status().notReady().isPresent());
    nanos.incrementAndGet();
    assertEquals(Optional.empty(), shards.status().notReady());
  }

  @Test
  void theFirstOfTwoNodesInitiatesAntiEntropy() throws IOException {
    assertEquals(List.of("n2"), shards(node("n1"), node("n2")).comparedMembers());
  }

  @Test
  void anIncompleteNodeInitiatesNoAntiEntropy() throws IOException {
    Completeness.of(FileOps.system(), directory).lost("a test took them", Randoms.seeded(1));
    assertEquals(List.of(), shards(node("n1"), node("n2")).comparedMembers());
  }

  @Test
  void aSingleNodeIsReadyImmediately() throws IOException {
    assertEquals(Optional.empty(), shards(node("n1")).status().notReady());
  }
}

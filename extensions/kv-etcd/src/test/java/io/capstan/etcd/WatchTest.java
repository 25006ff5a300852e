package io.capstan.etcd;

import static io.capstan.etcd.Requests.delete;
import static io.capstan.etcd.Requests.fill;
import static io.capstan.etcd.Requests.put;
import static io.capstan.etcd.Requests.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.capstan.client.CapstanClient;
import io.capstan.etcd.store.Stores;
import io.capstan.etcd.watch.WatchService;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.WatchCancelRequest;
import io.etcd.jetcd.api.WatchProgressRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Progress notifications, fragments and flow control of watch streams. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WatchTest {
  private static final WatchRequest PROGRESS =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  private EtcdNode node;
  private KVGrpc.KVBlockingStub kv;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    node = new EtcdNode(directory);
    kv = KVGrpc.newBlockingStub(node.channel);
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void progressDoesNotWaitForLongPollsAndIdenticalWatchersShareOne() throws Exception {
    AtomicInteger polls = new AtomicInteger();
    Stores stores =
        node.stores(
            64 << 20,
            (caller, header, operation, timeout) -> {
              if (operation.getReadChanges().getWaitMillis() == 0) {
                return node.backend.gateway().execute(caller, header, operation, timeout);
              }
              polls.incrementAndGet();
              return new CompletableFuture<>();
            });
    try (var client = new Client(stores, 100)) {
      client.create(watch("idle/", create -> {}));
      client.create(watch("idle/", create -> {}));
      long revision = kv.put(put("other", 1).build()).getHeader().getRevision();

      client.requests.onNext(PROGRESS);

      WatchResponse progress = client.reader.next();
      assertEquals(-1, progress.getWatchId());
      assertEquals(revision, progress.getHeader().getRevision());
      assertEquals(1, polls.get());
    }
  }

  @Test
  void idleWatchersShareOnePollAndSurviveACompactionThatOvertakesIt() throws Exception {
    AtomicBoolean holding = new AtomicBoolean();
    CompletableFuture<Boolean> gate = new CompletableFuture<>();
    AtomicInteger open = new AtomicInteger();
    AtomicInteger ownReads = new AtomicInteger();
    Stores stores =
        node.stores(
            64 << 20,
            (caller, header, operation, timeout) -> {
              if (operation.getReadChanges().getWaitMillis() == 0) {
                ownReads.addAndGet(operation.hasReadChanges() ? 1 : 0);
                return node.backend.gateway().execute(caller, header, operation, timeout);
              }
              open.incrementAndGet();
              return (holding.get() ? gate : CompletableFuture.completedFuture(true))
                  .thenCompose(
                      go -> node.backend.gateway().execute(caller, header, operation, timeout))
                  .whenComplete((response, failure) -> open.decrementAndGet());
            });
    try (var client = new Client(stores, 1_000)) {
      for (int i = 0; i < 100; i++) {
        client.create(watch("parked/" + i + "/", create -> {}));
      }
      Await.until("one poll remains", () -> open.get() == 1);
      assertEquals(0, ownReads.get());
      holding.set(true);
      kv.put(put("parked/other", 1).build());
      Await.until("the next poll is held", () -> gate.getNumberOfDependents() > 0);
      kv.put(put("parked/7/lost", 1).build());
      long revision = kv.put(put("parked/other", 1).build()).getHeader().getRevision();
      var unused = kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
      gate.complete(true);

      WatchResponse canceled = client.reader.next();
      assertEquals(
          List.of(7L, revision), List.of(canceled.getWatchId(), canceled.getCompactRevision()));
      client.requests.onNext(PROGRESS);
      assertEquals(-1, client.reader.next().getWatchId());
      kv.put(put("parked/8/k", 1).build());
      assertEquals(1, client.reader.next().getEventsCount());
      client.create(watch("parked/9/", create -> create.setStartRevision(revision - 1)));
      assertEquals(revision, client.reader.next().getCompactRevision());
    }
  }

  @Test
  @Tag("slow")
  void anIdleWatcherIsNotifiedOfProgressOnRequest() throws Exception {
    try (var client = new Client(node.stores(64 << 20, node.backend.gateway()), 100)) {
      client.create(watch("quiet/", create -> {}));
      client.create(watch("quiet/", create -> create.setProgressNotify(true)));
      long revision = kv.put(put("other", 1).build()).getHeader().getRevision();

      WatchResponse notification;
      do {
        notification = client.reader.next();
        assertEquals(1, notification.getWatchId());
      } while (notification.getHeader().getRevision() < revision);
    }
  }

  @Test
  void progressSeparatesEarlierEventsOfAllWatchersFromLaterOnes() throws Exception {
    int puts = 400;
    try (var client = new Client(node.stores(64 << 20, node.backend.gateway()), 1_000_000)) {
      long start = kv.put(put("other", 1).build()).getHeader().getRevision();
      for (int i = 0; i < 3; i++) {
        client.create(watch("busy/" + i, create -> {}));
      }
      Thread writer =
          Threads.start(
              "writer",
              () -> IntStream.range(0, puts).forEach(i -> kv.put(put("busy/" + i % 3, 1).build())));
      TreeSet<Long> seen = new TreeSet<>(List.of(start));
      while (seen.size() <= puts) {
        client.requests.onNext(PROGRESS);
        WatchResponse response = client.reader.next();
        for (; response.getWatchId() != -1; response = client.reader.next()) {
          response
              .getEventsList()
              .forEach(event -> assertTrue(seen.add(event.getKv().getModRevision())));
        }
        assertEquals(seen.last(), response.getHeader().getRevision());
        assertEquals(seen.last() - start + 1, seen.size());
      }
      writer.join();
    }
  }

  @Test
  void aLargeRevisionArrivesWholeOrInFragmentsOnRequest() throws Exception {
    fill(kv, "large/", 3, 3 << 19, 0);
    long revision = kv.deleteRange(delete("large/").build()).getHeader().getRevision();
    var fragment = UnknownFieldSet.newBuilder().mergeVarintField(8, 1).build();
    try (var client = new Client(node.stores(64 << 20, node.backend.gateway()), 100)) {
      client.create(watch("large/", create -> create.setPrevKv(true).setStartRevision(revision)));
      assertEquals(3, client.reader.next().getEventsCount());

      client.create(
          watch(
              "large/",
              create ->
                  create.setPrevKv(true).setStartRevision(revision).setUnknownFields(fragment)));
      for (boolean more : List.of(true, true, false)) {
        WatchResponse part = client.reader.next();
        assertEquals(3 << 19, part.getEvents(0).getPrevKv().getValue().size());
        assertEquals(more, part.getUnknownFields().hasField(7));
      }
    }
  }

  @Test
  void aSlowClientGetsEventsThatTogetherExceedTheBudget() throws Exception {
    int watchers = 40;
    try (var client = new Client(node.stores(8 << 20, node.backend.gateway()), watchers + 1)) {
      for (int i = 0; i < watchers; i++) {
        client.create(watch("slow/", create -> {}));
      }

      kv.put(put("slow/k", 1 << 20).build());

      Set<Long> served = new HashSet<>();
      while (served.size() < watchers) {
        WatchResponse response = client.reader.next();
        assertEquals(1, response.getEventsCount());
        assertTrue(served.add(response.getWatchId()));
        client.reader.makeRoom(1);
      }
      assertEquals(0, client.reader.sentBeyondRoom());
    }
  }

  @Test
  void aWatcherLearnsOfACompactionWhenARestoreReplacesTheKeyspace() throws Exception {
    try (var client = new Client(node.stores(64 << 20, node.backend.gateway()), 100);
        CapstanClient capstan = CapstanClient.builder().seeds(node.settings.address()).build()) {
      long before = kv.put(put("other", 1).build()).getHeader().getRevision();
      client.create(watch("restored/", create -> {}));
      var admin = capstan.admin();
      var staging =
          admin
              .createHistoryKeyspace(
                  "staging",
                  Retention.getDefaultInstance(),
                  true,
                  KeyspaceOptions.getDefaultInstance())
              .toCompletableFuture()
              .join();

      admin
          .raiseVersions("staging", before)
          .thenCompose(raised -> admin.replaceKeyspace("etcd", staging))
          .toCompletableFuture()
          .join();

      WatchResponse end = client.reader.next();
      assertTrue(end.getCanceled() && end.getCompactRevision() > before, end.toString());
      assertTrue(
          kv.put(put("other", 1).build()).getHeader().getRevision() > end.getCompactRevision());
    }
  }

  @Test
  void cancelingAWatcherDoesNotReleaseItsUnsentResponse() throws Exception {
    try (var client = new Client(node.stores(64 << 20, node.backend.gateway()), 2)) {
      client.create(watch("unsent/", create -> {}));
      kv.put(put("unsent/k", 1 << 20).build());
      assertEquals(1, client.reader.next().getEventsCount());

      client.requests.onNext(
          WatchRequest.newBuilder()
              .setCancelRequest(WatchCancelRequest.getDefaultInstance())
              .build());

      assertTrue(client.reader.next().getCanceled());
      assertTrue(client.watching.submit(client.stores.budget()::reservedBytes).get() > 1 << 20);
    }
  }

  @Test
  void aRevisionBeyondTheBudgetMakesTheClientListAgain() throws Exception {
    fill(kv, "beyond/", 7, 1 << 20, 0);
    try (var client = new Client(node.stores(8 << 20, node.backend.gateway()), 100)) {
      client.create(watch("beyond/", create -> create.setPrevKv(true)));
      kv.put(put("other", 1).build());

      long revision = kv.deleteRange(delete("beyond/").build()).getHeader().getRevision();

      assertEquals(revision + 1, client.reader.next().getCompactRevision());
    }
  }

  @Test
  void statusHasAVersionWithReliableProgressAndAPositiveSize() {
    var status =
        MaintenanceGrpc.newBlockingStub(node.channel).status(StatusRequest.getDefaultInstance());

    assertEquals("3.5.13", status.getVersion());
    assertTrue(status.getDbSize() > 0);
  }

  /** One stream, whose client has room for a number of responses. */
  private static final class Client implements AutoCloseable {
    final SlowReader<WatchResponse> reader = new SlowReader<>();
    final StreamObserver<WatchRequest> requests;
    private final ExecutorService watching = Threads.fixed("watching", 1);
    private final Stores stores;

    Client(Stores stores, int room) {
      this.stores = stores;
      requests = new WatchService(stores, watching).watch(reader);
      reader.makeRoom(room);
    }

    void create(WatchRequest request) throws InterruptedException {
      requests.onNext(request);
      assertTrue(reader.next().getCreated());
    }

    @Override
    public void close() {
      reader.cancel();
      CompletableFuture.runAsync(watching::shutdown, watching).join();
      assertEquals(0, stores.budget().reservedBytes());
    }
  }
}

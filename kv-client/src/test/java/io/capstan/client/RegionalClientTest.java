package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.error.Failure;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.KeyRange;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Outcome;
import io.capstan.v1.PutResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what a client with a region sends, and where. n1 leads. */
@Timeout(120)
class RegionalClientTest {
  private static final byte[] KEY = bytes("a");
  private static final RequestOptions LOCAL =
      RequestOptions.DEFAULT.withQuorum(Quorum.LOCAL_MAJORITY);

  private final ManualTime time = new ManualTime();
  private final FakeCluster cluster;

  RegionalClientTest() throws Exception {
    cluster = new FakeCluster(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private CapstanClient open(CapstanClient.Builder builder) {
    CapstanClient client = time.open(builder.deadline(Duration.ofMinutes(1)));
    time.awaitUnary(
        client
            .admin()
            .createKeyspace("e", Mode.MODE_EVENTUAL, KeyspaceOptions.getDefaultInstance()));
    return client;
  }

  @Test
  void aLocalQuorumNamesTheRegionAndIsRetriedOnlyThere() throws Exception {
    cluster.regionsAre("eu", "us", "ap");
    try (CapstanClient client = open(cluster.client().region("ap"))) {
      cluster.node(3).next(Behaviour.refuse(Failure.UNAVAILABLE));
      time.awaitUnary(client.keyspaceAsync("e").with(LOCAL).put(KEY, KEY));

      assertEquals("ap", cluster.node(3).received().getHeader().getRegion());
      assertEquals(0, cluster.node(1).receivedCount() + cluster.node(2).receivedCount());
    }
  }

  @Test
  void readsGoToTheLocalFollowerAndARefusedStrongOneToTheLeader() throws Exception {
    cluster.regionsAre("eu", "us", "us");
    try (CapstanClient client = open(cluster.client().region("us"))) {
      AsyncKeyspace rows = client.keyspaceAsync("k");
      done(rows.with(RequestOptions.DEFAULT.withLevel(Level.STRONG)).get(KEY));
      assertTrue(cluster.node(2).received().getHeader().getFollowerRead());
      assertFalse(cluster.node(1).received().getHeader().getFollowerRead());
      assertEquals(0, cluster.node(3).receivedCount());

      done(rows.put(KEY, KEY));
      done(rows.get(KEY));
      assertEquals(2, cluster.node(1).receivedCount());
    }
  }

  @Test
  void regionalQuorumsAreNotSentUntilTheClusterHasRegions() throws Exception {
    cluster.formatIs(9);
    try (CapstanClient client = open(cluster.client().region("eu"))) {
      AsyncKeyspace rows = client.keyspaceAsync("e").with(LOCAL);
      var change =
          AlterKeyspaceRequest.newBuilder()
              .setName("e")
              .setReadQuorum(Quorum.EACH_MAJORITY.proto());
      assertEquals(Failure.VERSION_UNSUPPORTED, failed(rows.put(KEY, KEY)).failure());
      assertEquals(
          Failure.VERSION_UNSUPPORTED,
          failed(client.admin().alterKeyspace(change.build())).failure());
      cluster.formatIs(10);
      assertEquals(Failure.INVALID_ARGUMENT, failed(rows.put(KEY, KEY)).failure());
      assertNull(cluster.row("a"));

      cluster.regionsAre("eu", "us", "ap");
      done(rows.put(KEY, KEY));
    }
  }

  @Test
  void aMisspelledRegionIsRefusedButARetiredOneIsNot() throws Exception {
    cluster.regionsAre("eu", "us", "ap");
    try (CapstanClient wrong = time.open(cluster.client().region("EU"));
        CapstanClient retired = time.open(cluster.client().region("ap"))) {
      assertEquals(
          "the cluster has no region 'EU'; name one of [ap, eu, us], or none",
          failed(wrong.keyspaceAsync("k").get(KEY)).error().getMessage());

      cluster.regionsAre("eu", "us", "us");
      time.awaitUnary(retired.cluster());
      done(retired.keyspaceAsync("k").get(KEY));
    }
  }

  @Test
  void aWatchFailsOnceItsLostRegionIsRetired() throws Exception {
    cluster.regionsAre("eu", "us", "us");
    cluster.slicesAreOn("n1");
    try (CapstanClient client = open(cluster.client().region("eu"))) {
      Watches watches = client.keyspaceAsync("e").watches();
      KeyRange keys = KeyRange.getDefaultInstance();
      var watcher = new Watcher();
      watches.watch(keys, () -> watches.now(keys), Runnable::run).subscribe(watcher);
      time.awaitUnary(watcher.started);

      cluster.slicesAreOn("n2", "n3");
      cluster.epochIs(100);

      time.awaitUnary(watcher.ended.exceptionally(failure -> true));
      assertEquals(Failure.REVISION_COMPACTED, failed(watcher.ended).failure());
    }
  }

  private static final class Watcher implements Flow.Subscriber<Watches.Page> {
    final CompletableFuture<Watches.Page> started = new CompletableFuture<>();
    final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Watches.Page page) {
      started.complete(page);
    }

    @Override
    public void onError(Throwable failure) {
      started.completeExceptionally(failure);
      ended.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      ended.complete(true);
    }
  }

  @Test
  void onlyAGlobalMajorityRenewsTheLeaseOfACounter() throws Exception {
    cluster.regionsAre("eu", "us", "ap");
    cluster
        .node(1)
        .always(
            Behaviour.answer(Outcome.newBuilder().setPut(PutResult.getDefaultInstance()).build()));
    AtomicLong minutes = new AtomicLong(30_000_000);
    try (CapstanClient client =
        open(
            cluster.client().region("eu").clock(() -> Instant.ofEpochSecond(60 * minutes.get())))) {
      time.awaitUnary(
          client.admin().createSiblingsKeyspace("s", KeyspaceOptions.getDefaultInstance()));
      for (Quorum quorum : List.of(Quorum.LOCAL_MAJORITY, Quorum.MAJORITY)) {
        var counters = new AsyncCounters(client.keyspaceAsync("s").with(LOCAL.withQuorum(quorum)));
        List<Long> totals = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
          done(counters.add(bytes(quorum.name()), 1));
          totals.add(
              cluster
                  .node(1)
                  .received()
                  .getOperation()
                  .getPut()
                  .getCrdt()
                  .getContribute()
                  .getTotal());
          minutes.addAndGet(20);
        }
        assertEquals(List.of(1L, 2L, quorum == Quorum.MAJORITY ? 3L : 1L), totals);
      }
    }
  }
}

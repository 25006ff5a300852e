package io.capstan.jepsen.lab.scenario;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Watches;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Retention;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The measurement of the CPU time that idle watchers, each of a key of its own, add to all nodes
 * together. Each kind is compared with the periods without watchers before and after it.
 */
final class IdleWatchers {
  private static final double PERCENT_MAX = 2;

  /** The number of watches that start at once. */
  private static final int WAVE = 500;

  private final FeedBench bench;
  private final int watchers;
  private final int clients;
  private final Duration period;

  IdleWatchers(FeedBench bench) {
    this.bench = bench;
    this.watchers = bench.report().setting("KV_FEED_WATCHERS", 10_000);
    this.clients = bench.report().setting("KV_FEED_WATCH_CLIENTS", 1);
    this.period =
        Duration.ofSeconds(bench.report().setting("KV_FEED_IDLE_SECONDS", bench.brief() ? 1 : 20));
  }

  void measure() {
    long millis = FeedBench.RETENTION_MILLIS;
    AsyncKeyspace feed = bench.create(FeedBench.strong("idle-feed").setFeedRetentionMillis(millis));
    AsyncKeyspace history =
        bench.create(
            FeedBench.strong("idle-history").setHistory(Retention.newBuilder().setMillis(millis)));
    Await.sleep(period); // followers probe their staleness for 10 s after a BOUNDED read
    double none = cpuPercent();
    none = compare("feed", none, withWatchers(feed));
    none = compare("history", none, withWatchers(history));
    compare("etcd", none, withEtcdWatchers());
  }

  /** Measures and returns the next period without watchers, and reports the difference. */
  private double compare(String kind, double before, double with) {
    double after = cpuPercent();
    double none = (before + after) / 2;
    bench.report().put("idle_" + kind + "_baseline_cpu_percent", none);
    bench.atMost("idle_" + kind + "_added_cpu_percent", with - none, PERCENT_MAX);
    return after;
  }

  private double withWatchers(AsyncKeyspace rows) {
    List<CapstanClient> opened =
        Stream.generate(() -> bench.newClient().build()).limit(clients).toList();
    EventCount events = new EventCount();
    try {
      startAll(
          events,
          i ->
              watch(
                  opened.get(i % clients).keyspaceAsync(rows.name()).watches().quiet(), i, events));
      byte[] last = key(watchers - 1).toByteArray();
      return cpuPercent(events, () -> rows.put(last, new byte[1]).toCompletableFuture().join());
    } finally {
      opened.forEach(CapstanClient::close);
    }
  }

  /** Starts a watch that counts its start and each change. */
  private static void watch(Watches watches, int number, EventCount events) {
    KeyRange keys = KeyRanges.one(key(number));
    AtomicInteger start = new AtomicInteger(1);
    watches
        .watch(keys, () -> watches.now(keys), Runnable::run)
        .subscribe(
            new PageSink<>(
                page -> events.add(start.getAndSet(0) + page.changes().size()), events::fail));
  }

  /** Watches on one stream to one node. */
  private double withEtcdWatchers() {
    var node = bench.cluster().nodes().nodes().iterator().next();
    EventCount events = new EventCount();
    try (PlaintextChannels channels = new PlaintextChannels(1)) {
      Channel channel =
          channels.open("127.0.0.1:" + node.plan().settings().get(NodePlan.ETCD_PORT));
      putInEtcd(channel); // creates the keyspace
      var stream = WatchGrpc.newStub(channel).watch(new EtcdEvents(events));
      startAll(
          events,
          i ->
              stream.onNext(
                  WatchRequest.newBuilder()
                      .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key(i)))
                      .build()));
      return cpuPercent(events, () -> putInEtcd(channel));
    }
  }

  private void putInEtcd(Channel channel) {
    KVGrpc.newBlockingStub(channel)
        .withDeadlineAfter(FeedBench.TIMEOUT)
        .put(PutRequest.newBuilder().setKey(key(watchers - 1)).build());
  }

  private record EtcdEvents(EventCount events) implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse response) {
      if (response.getCanceled()) {
        events.fail(new IllegalStateException("canceled: " + response.getCancelReason()));
      }
      events.add((response.getCreated() ? 1 : 0) + response.getEventsCount());
    }

    @Override
    public void onError(Throwable failure) {
      events.fail(failure);
    }

    @Override
    public void onCompleted() {}
  }

  private void startAll(EventCount started, IntConsumer start) {
    for (int first = 0; first < watchers; first += WAVE) {
      int end = Math.min(watchers, first + WAVE);
      IntStream.range(first, end).forEach(start);
      started.await(end);
    }
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("idle/" + number);
  }

  /** Measures between two puts, which show that the last watch has caught up and stays alive. */
  private double cpuPercent(EventCount events, Runnable put) {
    put.run();
    events.await(watchers + 1L);
    double percent = cpuPercent();
    put.run();
    events.await(watchers + 2L);
    return percent;
  }

  /** Lets the nodes settle, and returns their CPU usage in percent of one core. */
  private double cpuPercent() {
    List<ProcessHandle> nodes =
        bench.cluster().nodes().nodes().stream()
            .map(node -> ((LocalProcess) node).handle())
            .toList();
    Await.sleep(period.dividedBy(2));
    long start = Ticker.system().nanos();
    long before = WatchersLab.cpuNanos(nodes);
    Await.sleep(period);
    return 100.0 * (WatchersLab.cpuNanos(nodes) - before) / (Ticker.system().nanos() - start);
  }
}

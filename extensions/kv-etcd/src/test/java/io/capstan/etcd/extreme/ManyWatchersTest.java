package io.capstan.etcd.extreme;

import static java.util.concurrent.CompletableFuture.allOf;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.testing.Await;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.WatchRequest;
import io.capstan.v1.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Watches over gRPC whose pages together exceed the memory of their node. */
@Tag("slow")
@Tag("extreme")
@Timeout(300)
class ManyWatchersTest {
  private static final List<String> KEYS = List.of("a", "b", "c");

  @ParameterizedTest
  @CsvSource({"history, 500, 20", "history, 500, 1", "eventual, 250, 20"})
  void everyWatcherGetsEveryLargeValue(
      String keyspace, int count, int connections, @TempDir Path directory) throws IOException {
    List<ManagedChannel> channels = new ArrayList<>();
    try (var node = new SmallNode(directory)) {
      node.awaitReady();
      node.createKeyspaces();
      Stream.generate(() -> SmallNode.connect(node.dataPort))
          .limit(connections)
          .forEach(channels::add);
      List<Watcher> watchers =
          IntStream.range(0, count)
              .mapToObj(i -> new Watcher(channels.get(i % connections), keyspace))
              .toList();
      awaitAll(watchers, watcher -> watcher.started);

      ByteString value = ByteString.copyFrom(new byte[Limits.VALUE_BYTES_MAX]);
      KEYS.forEach(key -> node.put(keyspace, key, value));
      Await.until("watches wait", () -> node.metric("capstan_watch_memory_pauses_total") > 0);
      watchers.forEach(watcher -> watcher.call.request(Integer.MAX_VALUE));
      awaitAll(watchers, watcher -> watcher.outcome);

      assertEquals(List.of(), node.memoryErrors());
      assertEquals(
          Set.of(KEYS.toString()),
          watchers.stream().map(watcher -> watcher.outcome.join()).collect(Collectors.toSet()));
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  @Test
  void smallPagesThatThousandsOfWatchersDoNotReadAreLimited(@TempDir Path directory)
      throws IOException {
    try (var node = new SmallNode(directory)) {
      node.awaitReady();
      node.createKeyspaces();
      ManagedChannel healthy = SmallNode.connect(node.dataPort);
      ManagedChannel stalled = SmallNode.connectWithSmallWindow(node.dataPort);
      try {
        for (int batch = 0; batch < 90; batch++) {
          awaitAll(
              Stream.generate(() -> new Watcher(stalled, "history")).limit(100).toList(),
              watcher -> watcher.started);
        }
        ByteString value = ByteString.copyFrom(new byte[15 << 10]);
        for (int round = 0; round < 3; round++) {
          var reader = new Watcher(healthy, "history");
          reader.started.join();
          reader.call.request(Integer.MAX_VALUE);
          KEYS.forEach(key -> node.put("history", key, key.equals("a") ? value : ByteString.EMPTY));
          assertEquals(KEYS.toString(), reader.outcome.join());
        }
        assertEquals(List.of(), node.memoryErrors());
      } finally {
        healthy.shutdownNow();
        stalled.shutdownNow();
      }
    }
  }

  @Test
  void theLogSaysWhyWatchesWereCanceledAndHasNoStackTraces(@TempDir Path directory)
      throws IOException {
    try (var node = new SmallNode(directory)) {
      node.awaitReady();
      node.createKeyspaces();
      ManagedChannel stalled = SmallNode.connectWithSmallWindow(node.dataPort);
      try {
        List<Watcher> watchers =
            Stream.generate(() -> new Watcher(stalled, "history")).limit(100).toList();
        awaitAll(watchers, watcher -> watcher.started);
        node.put("history", "a", ByteString.copyFrom(new byte[Limits.VALUE_BYTES_MAX]));
        Await.until("the log says why", () -> !node.logLines("short of memory").isEmpty());
        // A client learns of the cancellation only when it reads.
        watchers.forEach(watcher -> watcher.call.request(Integer.MAX_VALUE));
        Await.until(
            "a watch has ended",
            () -> watchers.stream().anyMatch(watcher -> watcher.outcome.isDone()));

        assertEquals(List.of(), node.logLines("Http2Exception"));
      } finally {
        stalled.shutdownNow();
      }
    }
  }

  private static void awaitAll(
      List<Watcher> watchers, Function<Watcher, CompletableFuture<?>> event) {
    allOf(watchers.stream().map(event).toArray(CompletableFuture<?>[]::new)).join();
  }

  /** A watch that reads only its first response until it is asked for more. */
  private static final class Watcher extends ClientCall.Listener<WatchResponse> {
    final ClientCall<WatchRequest, WatchResponse> call;
    final CompletableFuture<Void> started = new CompletableFuture<>();

    /** The keys that have arrived, or the status with which the watch ended before that. */
    final CompletableFuture<String> outcome = new CompletableFuture<>();

    private final List<String> keys = new ArrayList<>();

    Watcher(ManagedChannel channel, String keyspace) {
      call = channel.newCall(KeyValueGrpc.getWatchMethod(), CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.request(1);
      call.sendMessage(WatchRequest.newBuilder().setKeyspace(keyspace).build());
      call.halfClose();
    }

    @Override
    public void onMessage(WatchResponse response) {
      started.complete(null);
      response.getChangesList().forEach(change -> keys.add(change.getKey().toStringUtf8()));
      if (keys.size() >= KEYS.size()) {
        outcome.complete(keys.toString());
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      started.complete(null);
      outcome.complete(status.getCode() + ": " + status.getDescription());
    }
  }
}

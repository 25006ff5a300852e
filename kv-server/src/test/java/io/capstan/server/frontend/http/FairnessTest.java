package io.capstan.server.frontend.http;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.testing.Await;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FairnessTest {
  @Test
  void addressesTakeTurnsAndCanceledWorkDoesNotRun() {
    try (FairExecutor executor = new FairExecutor("test", 1)) {
      CompletableFuture<Boolean> gate = new CompletableFuture<>();
      var unused = executor.submit("gate", () -> completedFuture(gate.join()));
      List<String> order = new ArrayList<>();
      List<CompletableFuture<Boolean>> tasks = new ArrayList<>();
      for (String task : List.of("a1", "a2", "a3", "a4", "b1")) {
        tasks.add(executor.submit(task.substring(0, 1), () -> completedFuture(order.add(task))));
      }
      tasks.remove(2).cancel(false);
      gate.complete(true);
      tasks.forEach(Await::result);

      assertEquals(List.of("a1", "b1", "a2", "a4"), order);
    }
  }

  @Test
  void theAddressWithTheMostConnectionsLosesOne() {
    Duration never = Duration.ofHours(1);
    HttpLimits limits = new HttpLimits(3, 0, 0, never, never, never);
    ConnectionLimits connections = new ConnectionLimits(limits);
    List<EmbeddedChannel> channels = new ArrayList<>();
    for (String address : List.of("probe", "busy", "busy", "busy", "other")) {
      EmbeddedChannel channel = new EmbeddedChannel();
      channel
          .pipeline()
          .addLast(
              new HttpConnection(
                  channel, address, limits, connections, request -> new CompletableFuture<>()))
          .fireChannelActive();
      channels.add(channel);
    }

    assertEquals(
        List.of(true, false, false, true, true),
        channels.stream().map(EmbeddedChannel::isOpen).toList());
  }
}

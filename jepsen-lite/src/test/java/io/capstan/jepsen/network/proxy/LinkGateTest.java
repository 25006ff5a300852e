package io.capstan.jepsen.network.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.grpc.netty.shaded.io.netty.channel.SingleThreadEventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LinkGateTest {
  private static final int BACKLOG = 10 * LinkGate.BATCH_MAX;

  // Confined to the event loop until the last delivery.
  private final List<Integer> delivered = new ArrayList<>();
  private int inIteration;
  private int mostInIteration;

  @Test
  void aBacklogArrivesInOrderOverManyIterationsOfTheLoop() throws Exception {
    try (LinkProxies links = new LinkProxies(Randoms.seeded(1), Ticker.system())) {
      SingleThreadEventLoop loop = (SingleThreadEventLoop) links.eventLoop().next();
      LinkGate gate = new LinkGate(loop, () -> 0, Randoms.seeded(1));
      CompletableFuture<Boolean> drained = new CompletableFuture<>();
      Sockets.runOn(
          loop,
          () -> {
            gate.disturb(new Disturbance.Cut());
            IntStream.range(0, BACKLOG).forEach(number -> gate.pass(() -> deliver(number, loop)));
            gate.heal();
            gate.pass(() -> drained.complete(true));
          });
      assertTrue(drained.get(1, TimeUnit.MINUTES));
      assertEquals(IntStream.range(0, BACKLOG).boxed().toList(), delivered);
      assertEquals(LinkGate.BATCH_MAX, mostInIteration);
    }
  }

  private void deliver(int number, SingleThreadEventLoop loop) {
    delivered.add(number);
    mostInIteration = Math.max(mostInIteration, ++inIteration);
    loop.executeAfterEventLoopIteration(() -> inIteration = 0);
  }
}

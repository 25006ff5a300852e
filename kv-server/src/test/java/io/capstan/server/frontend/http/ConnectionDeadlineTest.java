package io.capstan.server.frontend.http;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ConnectionDeadlineTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final List<Integer> expiries = new ArrayList<>();
  private int seconds;

  @Test
  void onlyTheLatestDeadlineExpires() {
    channel.freezeTime();
    var deadline =
        new ConnectionDeadline(
            channel.eventLoop(),
            () -> TimeUnit.SECONDS.toNanos(seconds),
            () -> expiries.add(seconds));
    deadline.set(ofSeconds(2));
    deadline.set(ofSeconds(5));
    advanceTo(10);
    deadline.set(ofSeconds(5));
    deadline.set(ofSeconds(2));
    advanceTo(20);
    deadline.set(ofSeconds(2));
    deadline.clear();
    advanceTo(30);
    assertEquals(List.of(5, 12), expiries);
  }

  private void advanceTo(int end) {
    while (seconds < end) {
      seconds++;
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runPendingTasks();
    }
  }
}

package io.capstan.jepsen.network.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Sends messages named a, b, c and so on, under a manual clock. */
class MessageStreamTest {
  private static final int HELD_MILLIS = 50;

  private final EmbeddedChannel time = new EmbeddedChannel();
  private final List<String> delivered = new ArrayList<>();

  /** Sends one message for each given fate. */
  private MessageStream send(Fate... fates) {
    time.freezeTime();
    Iterator<Fate> drawn = List.of(fates).iterator();
    MessageStream stream =
        new MessageStream(
            time.eventLoop(),
            drawn::next,
            message -> delivered.add(new String(message, UTF_8)),
            copy -> delivered.add("again " + new String(copy, UTF_8)));
    for (int i = 0; i < fates.length; i++) {
      stream.message(Character.toString('a' + i).getBytes(UTF_8));
    }
    return stream;
  }

  private void pass(int millis) {
    time.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    time.runPendingTasks();
  }

  private void end(MessageStream stream) {
    stream.end(() -> delivered.add("end"));
  }

  @Test
  void aReorderedMessageSwapsWithTheNextDeliveredOne() {
    end(send(Fate.LATER, Fate.ONCE, Fate.LATER, Fate.LATER, Fate.LATER, Fate.LOST, Fate.ONCE));
    assertEquals(List.of("b", "a", "d", "c", "g", "e", "end"), delivered);
  }

  @Test
  void aDuplicateIsDeliveredBeforeTheNextMessage() {
    end(send(Fate.TWICE, Fate.TWICE, Fate.LOST, Fate.ONCE));
    assertEquals(List.of("a", "a", "b", "b", "d", "end"), delivered);
  }

  @Test
  void aHeldMessageIsDeliveredAfterATimeout() {
    MessageStream later = send(Fate.LATER);
    pass(HELD_MILLIS - 1);
    assertEquals(List.of(), delivered);
    pass(1);
    assertEquals(List.of("a"), delivered);
    MessageStream twice = send(Fate.TWICE);
    assertEquals(List.of("a", "a"), delivered);
    pass(HELD_MILLIS);
    assertEquals(List.of("a", "a", "a"), delivered);
    end(later);
    end(twice);
    assertEquals(List.of("a", "a", "a", "end", "end"), delivered);
  }

  @Test
  void theOnlyMessageOfACallIsDuplicatedOutsideItsStream() {
    end(send(Fate.TWICE));
    assertEquals(List.of("a", "again a", "end"), delivered);
  }

  @Test
  void endOfStreamIsDeliveredOrLostWithTheLastMessage() {
    end(send(Fate.LATER));
    assertEquals(List.of("a", "end"), delivered);
    delivered.clear();
    end(send(Fate.LOST, Fate.LOST));
    assertEquals(List.of(), delivered);
    end(send());
    assertEquals(List.of("end"), delivered);
  }

  @Test
  void cancellationDiscardsAHeldMessage() {
    send(Fate.LATER).cancel();
    pass(HELD_MILLIS);
    assertEquals(List.of(), delivered);
  }
}

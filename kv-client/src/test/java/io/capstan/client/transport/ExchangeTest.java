package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ResponseFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests that an attempt is reported as unsent only if it can never be sent. */
final class ExchangeTest implements Exchange.Listener {
  private final CapstanException broken = CapstanException.of(Failure.UNAVAILABLE, "broken");
  private final List<Boolean> losses = new ArrayList<>();
  private final Exchange exchange =
      new Exchange(
          FramePackerTest.split(OperationHeader.getDefaultInstance()),
          Operation.getDefaultInstance(),
          0,
          this);

  @Test
  void anAttemptThatTimedOutInTheQueueIsNeverSent() {
    assertEquals(Exchange.Cancelled.BEFORE_IT_WAS_SENT, exchange.detach(new CompletableFuture<>()));
    assertFalse(exchange.startSending());
  }

  @Test
  void anAttemptThatWasLostInTheQueueIsNeverSent() {
    exchange.lose(broken);
    assertEquals(List.of(false), losses);
    assertFalse(exchange.startSending());
  }

  @Test
  void aClaimedAttemptTimesOutAsSent() {
    assertTrue(exchange.startSending());
    assertEquals(Exchange.Cancelled.AFTER_IT_WAS_SENT, exchange.detach(new CompletableFuture<>()));
  }

  @Test
  void aClaimedAttemptIsLostAsSent() {
    assertTrue(exchange.startSending());
    exchange.lose(broken);
    assertEquals(List.of(true), losses);
  }

  @Override
  public void answered(ResponseFrame.Item answer) {}

  @Override
  public void lost(boolean sent, CapstanException cause) {
    losses.add(sent);
  }
}

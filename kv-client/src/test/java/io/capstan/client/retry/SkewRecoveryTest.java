package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.Stamps;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Stamper;
import io.capstan.session.SessionToken;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SkewRecoveryTest {
  private static String errorInSessionAt(long millis) {
    Stamp seen = new Stamp(HybridTime.ofMillis(millis), 1, 2, 3);
    Envelope envelope =
        new Envelope(new HeldToken(Optional.of(SessionToken.empty(5).withTime(seen))), () -> 0, "");
    Stamps stamps = new Stamps(new Stamper(Randoms.seeded(1)), () -> Instant.ofEpochMilli(1_000));
    Request put =
        new Request(
            Operation.newBuilder().setPut(Put.getDefaultInstance()).build(),
            OperationHeader.getDefaultInstance(),
            view -> Target.shard(0),
            1);
    WriteState write = new WriteState(put);
    write.identify(
        envelope.stamped(
            new ClusterView(GetClusterResponse.getDefaultInstance()), put, stamps, false));
    CapstanException error =
        new SkewRecovery(stamps, envelope, put, write)
            .refused(CapstanException.of(Failure.CLOCK_SKEW, "too far ahead"));
    assertEquals(Failure.CLOCK_SKEW, error.failure());
    return error.error().getMessage();
  }

  @Test
  void theErrorNamesTheSessionOnlyIfItIsAheadOfTheClock() {
    assertEquals("too far ahead", errorInSessionAt(1_000));
    assertEquals(
        "too far ahead. The session has seen a stamp 60000 ms ahead of this client's clock, and its writes must be later; if the clocks are correct, start a new session",
        errorInSessionAt(61_000));
  }
}

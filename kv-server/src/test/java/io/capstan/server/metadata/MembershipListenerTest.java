package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.runtime.Threads;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class MembershipListenerTest {
  private final MembershipView view = new MembershipView();

  @Test
  void aListenerThatThrowsIsReportedAndStillReceivesLaterStates() throws InterruptedException {
    RuntimeException bug = new IllegalStateException("bug");
    List<Long> received = new ArrayList<>();
    List<Throwable> reported = new ArrayList<>();
    view.listen(state -> {
      received.add(state.epoch());
      if (state.epoch() == 2) {
        throw bug;
      }
    });
    Thread advancing =
        Threads.daemon(
            "test-advance",
            () -> {
              view.advance(at(2));
              view.advance(at(3));
            });
    advancing.setUncaughtExceptionHandler((thread, failure) -> reported.add(failure));
    advancing.start();
    advancing.join();

    assertEquals(List.of(bug), reported);
    assertEquals(List.of(2L, 3L), received);
  }

  private static ClusterMetadata at(long epoch) {
    return Clusters.formed().toBuilder().setEpoch(epoch).build();
  }
}

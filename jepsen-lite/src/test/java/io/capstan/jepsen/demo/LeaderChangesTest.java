package io.capstan.jepsen.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.Receipt;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeaderChangesTest {
  private final LeaderChanges leaders = new LeaderChanges("n1");

  @Test
  void eachNewLeaderIsReportedOnce() {
    assertEquals(Optional.empty(), servedBy("n1", 1, true));
    assertEquals(Optional.of("The leadership has moved from n1 to n3."), servedBy("n3", 2, true));
    assertEquals(Optional.empty(), servedBy("n3", 2, true));
    assertEquals(Optional.of("The leadership has moved from n3 to n2."), servedBy("n2", 3, true));
  }

  @Test
  void aFollowerOrAnIsolatedOldLeaderIsNoNewLeader() {
    var unused = servedBy("n2", 2, true);
    assertEquals(Optional.empty(), servedBy("n1", 1, true));
    assertEquals(Optional.empty(), servedBy("n3", 3, false));
  }

  private Optional<String> servedBy(String node, long term, boolean asLeader) {
    return leaders.after(
        Receipt.newBuilder().setServedBy(node).setTerm(term).setByLeader(asLeader).build());
  }
}

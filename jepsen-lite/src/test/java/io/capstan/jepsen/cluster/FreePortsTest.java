package io.capstan.jepsen.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Randoms;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  private static final int CLUSTERS = 700;
  private static final int NODES = 3;
  private static final int NO_REUSE_WINDOW = 2_000;

  @Test
  void recentlyAllocatedPortsAreNotReused() {
    Deque<Integer> last = new ArrayDeque<>();
    for (int cluster = 0; cluster < CLUSTERS; cluster++) {
      FreePorts ports = new FreePorts(Randoms.system());
      for (int node = 0; node < NODES; node++) {
        NodePlan.Ports three = ports.three();
        last.add(three.client());
        last.add(three.raft());
        last.add(three.admin());
      }
      while (last.size() > NO_REUSE_WINDOW) {
        last.remove();
      }
      assertEquals(last.size(), new HashSet<>(last).size());
    }
  }
}

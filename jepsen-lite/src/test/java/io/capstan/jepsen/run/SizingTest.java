package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.jepsen.workload.Workloads;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SizingTest {
  @ParameterizedTest
  @CsvSource({"1, 3", "2, 3", "3, 3", "4, 5", "64, 5"})
  void smallMachinesGetThreeNodes(int cpus, int nodes) {
    assertEquals(nodes, new Sizing(cpus).nodes(List.of("partition-leader")));
    assertEquals(nodes, new Sizing(cpus).nodes(List.of()));
  }

  @Test
  void aFaultThatNeedsFiveNodesGetsThem() {
    assertEquals(5, new Sizing(1).nodes(List.of("kill", "partition-ring")));
  }

  @ParameterizedTest
  @CsvSource({
    "1, 8, 3, 5",
    "2, 8, 3, 5",
    "2, 4, 3, 10",
    "2, 2, 5, 20",
    "2, 8, 7, 10",
    "4, 8, 5, 10",
    "8, 8, 5, 20",
    "64, 1, 5, 20"
  })
  void clientsFitTheCpusAndCoverEveryNode(int cpus, int lanes, int nodes, int processes) {
    assertEquals(processes, new Sizing(cpus).processes(lanes, nodes));
  }

  @ParameterizedTest
  @CsvSource({"register, 8", "cas, 4", "mixed, 1"})
  void lanesAreCountedByWorkload(String workload, int lanes) {
    assertEquals(lanes, CapstanTarget.defaultLanes(Workloads.named(workload), false));
  }
}

package io.capstan.jepsen.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CpuGroupsTest {
  @Test
  void theHierarchyWithTheCpuControllerIsUsed() throws IOException {
    assertEquals(
        Path.of("/sys/fs/cgroup/cpu,cpuacct/b"),
        CpuGroups.ownGroup(List.of("0::/c", "3:cpuset:/a", "2:cpu,cpuacct:/b")));
    assertEquals(Path.of("/sys/fs/cgroup/a:b.scope"), CpuGroups.ownGroup(List.of("0::/a:b.scope")));
    assertThrows(IOException.class, () -> CpuGroups.ownGroup(List.of("3:cpuset:/")));
  }
}

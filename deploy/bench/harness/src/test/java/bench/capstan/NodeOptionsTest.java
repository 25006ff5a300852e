package bench.capstan;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class NodeOptionsTest {
  @Test
  void theOptionsComeFromTheLauncher() throws Exception {
    assertTrue(
        NodeOptions.forHeap("3g").containsAll(List.of("-Xmx3g", "-XX:+ExitOnOutOfMemoryError")));
  }
}

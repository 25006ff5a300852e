package io.capstan.jepsen.lab;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class LabClusterTest {
  @Test
  void aClusterThatFailsToStartIsClosed(@TempDir Path directory) {
    ServerJvm withoutServer = ServerJvm.ofThisProcess().withClasses(directory.toString());
    var nodes =
        new ProcessCluster(directory, "test", 1, withoutServer, Map.of(), new LoopbackNetwork());
    NodePlan another = nodes.plan("n2");

    assertThrows(CommandFailed.class, () -> new LabCluster(nodes, CapstanClient.builder()));
    assertThrows(IllegalStateException.class, () -> nodes.add(another));
  }
}

package io.capstan.jepsen.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Value;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

import static io.capstan.jepsen.junit.CapstanClusterIT.SEAT;
import static io.capstan.jepsen.junit.CapstanClusterIT.client;
import static io.capstan.jepsen.junit.CapstanClusterIT.put;

@CapstanCluster(diskFaults = true)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs LD_PRELOAD")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("tools")
class CapstanClusterDiskFaultsIT {
  @Test
  void aWriteNeedsDisksThatSync(FaultyCluster cluster) {
    cluster.createStrongKeyspace("bookings");
    try (CapstanClient client = client(cluster, "n1")) {
      put(client, "Cy");
      cluster.nodes().forEach(cluster::hangDisk);
      RequestOptions brief = RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(2));
      assertThrows(
          CapstanException.class, () -> client.keyspace("bookings").with(brief).put(SEAT, SEAT));
      cluster.heal();
      cluster.dropConnections();
      put(client, "Di");
    }
  }
}

package io.capstan.jepsen.junit;

import static io.capstan.jepsen.junit.CapstanClusterIT.SEAT;
import static io.capstan.jepsen.junit.CapstanClusterIT.client;
import static io.capstan.jepsen.junit.CapstanClusterIT.put;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@CapstanCluster(diskFaults = true)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs LD_PRELOAD")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("tools")
class CapstanClusterDiskFaultsIT {
  @Test
  void aWriteFailsWhileAllDisksHangAndSucceedsAfterHealing(FaultyCluster cluster) {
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

package io.capstan.jepsen.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.network.docker.Containers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the image built by {@code deploy/docker/build} with Testcontainers. */
@ExtendWith(Containers.class)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("network")
class CapstanContainerIT {
  private static final byte[] KEY = "greeting".getBytes(UTF_8);

  @Test
  void aClientReadsAndWritesThroughTheContainersSeeds() {
    try (CapstanContainer container = new CapstanContainer("capstan:latest").withShards(2)) {
      container.start();
      try (CapstanClient client = client(container)) {
        assertEquals(2, new Resharder(client).shards().size());
        for (String name : List.of("strong", "eventual")) {
          Keyspace rows = client.keyspace(name);
          var unused = rows.put(KEY, name.getBytes(UTF_8));
          assertArrayEquals(name.getBytes(UTF_8), rows.get(KEY).value().orElseThrow().bytes());
        }
      }
    }
  }

  private static CapstanClient client(CapstanContainer container) {
    return CapstanClient.builder().seeds(container.seeds()).deadline(Duration.ofMinutes(1)).build();
  }
}

package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a process that is paused for so long that its Raft server closes. */
@Tag("slow")
@Tag("consistency")
class LongPauseIT {
  private static final Duration TOO_LONG = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofSeconds(3);

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aNodeRecoversFromALongPauseWithoutARestart() throws InterruptedException {
    ProcessCluster cluster = lab.cluster(3, Map.of("faults", "long-pause=" + TOO_LONG.toMillis()));
    CapstanClient client =
        lab.client(
            CapstanClient.builder().seeds(cluster.addresses()).deadline(Duration.ofSeconds(20)));
    put(client, "before");
    ServerProcess leader = Lab.leader(cluster, 0);
    leader.pause();
    // This real delay is the fault under test.
    var unused = new CountDownLatch(1).await(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
    put(client, "meanwhile");
    leader.resume();
    Lab.AWAIT.until(
        () -> leader.id() + " finds its Raft server closed: " + leader.console(),
        Lab.TIMEOUT,
        () -> leader.console().contains("longer than the close-threshold"));
    put(client, "after");
    Lab.awaitAgreement(client);
    assertTrue(leader.isAlive());
  }

  private static void put(CapstanClient client, String value) {
    var unused = client.keyspace("strong").put("k".getBytes(UTF_8), value.getBytes(UTF_8));
  }
}

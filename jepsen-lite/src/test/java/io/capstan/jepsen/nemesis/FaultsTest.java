package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests fault validation without starting any server. */
class FaultsTest {
  private static final List<String> DISK_FAULTS = List.of("disk-full", "disk-slow", "fsync-fails");

  @TempDir Path directory;

  private void with(Map<String, String> settings, Consumer<Faults> check) {
    try (ProxyNetwork network = new ProxyNetwork(Randoms.seeded(1), Ticker.system(), false);
        Target target =
            new CapstanTarget(
                new ProcessCluster(
                    directory, "test", 3, ServerJvm.ofThisProcess(), settings, network),
                network,
                Duration.ofSeconds(1),
                false)) {
      check.accept(new Faults(network, target, Ticker.system(), Randoms.seeded(1)));
    }
  }

  @Test
  void aScalingFaultIsRefusedWithoutItsServerFaultOrWithATarget() {
    with(
        Map.of(),
        faults -> {
          faults.require("split", List.of());
          faults.require("replication-kill", List.of());
          assertThrows(
              UnsupportedFaultException.class, () -> faults.require("split-kill", List.of()));
          assertThrows(
              UnsupportedFaultException.class, () -> faults.require("merge", List.of("n1")));
        });
  }

  @Test
  void diskFaultsAreRefusedUnlessEnabledOnTheServers() {
    with(
        Map.of("faults", "clock=clock.millis"),
        faults -> {
          for (String fault : DISK_FAULTS) {
            UnsupportedFaultException refusal =
                assertThrows(
                    UnsupportedFaultException.class, () -> faults.require(fault, List.of()));
            assertEquals("cannot inject disk faults on n1", refusal.getMessage());
          }
        });
  }

  @Test
  void anEnabledDiskFaultTargetsTheNamedNode() {
    with(
        Map.of("faults", CapstanTarget.CLOCK_FAULT + "," + CapstanTarget.DISK_FAULT),
        faults -> {
          for (String fault : DISK_FAULTS) {
            faults.require(fault, List.of("n2"));
            assertEquals(Set.of("n2"), faults.action(fault, List.of("n2")).nodes());
          }
        });
  }
}

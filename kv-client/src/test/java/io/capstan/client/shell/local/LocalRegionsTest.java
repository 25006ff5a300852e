package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CapturedTerminal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class LocalRegionsTest {
  private static final LocalCluster PLAIN =
      new LocalCluster(
          "id",
          Instant.EPOCH,
          LocalCluster.layOut(3, LocalNode.HOST, 27_900),
          3,
          0,
          "768m",
          Map.of());
  private static final LocalCluster REGIONAL =
      PLAIN.in(RegionLayout.parse("eu=2,us").withRoundTrip(Duration.ofMillis(300)));

  @TempDir private Path directory;

  @Test
  void knownRegionsKeepTheirDistancesAndOthersTakeTheVacantSites() {
    RegionLayout layout = RegionLayout.parse("ap,west,eu,moon");
    assertEquals(180, layout.roundTrip("ap", "eu").toMillis());
    assertEquals(70, layout.roundTrip("eu", "west").toMillis());
    assertEquals(140, layout.roundTrip("west", "ap").toMillis());
    assertEquals(200, layout.roundTrip("moon", "eu").toMillis());
    assertEquals(0, layout.roundTrip("moon", "moon").toMillis());
  }

  @Test
  void foundersAlternateBetweenRegions() {
    Map<String, String> settings = NodeSettings.of(REGIONAL, REGIONAL.node("n3"), directory, false);
    assertEquals("us", settings.get("region"));
    assertEquals(
        "n1=127.0.0.1:27900,n3=127.0.0.1:27902,n2=127.0.0.1:27901", settings.get("initial-nodes"));
  }

  @Test
  void theClusterFileKeepsTheRegions() {
    assertEquals(REGIONAL, ClusterFile.read(ClusterFile.write(REGIONAL), "file"));
  }

  @Test
  void existingNodesKeepTheirRegionsWhenTheLayoutGrows() {
    RegionFlags flags = CommandLine.populateCommand(new RegionFlags(), "--regions=ap,us,eu=3");
    RegionLayout grown = flags.layout(Optional.of(REGIONAL), null).orElseThrow();
    assertEquals(List.of("eu", "eu", "us", "ap", "eu"), grown.nodeRegions());
    assertEquals(300, grown.roundTrip("ap", "eu").toMillis());
  }

  @Test
  void invalidOptionsCreateNoCluster() {
    for (String regions :
        List.of("", "eu,", "EU", "eu=0", "eu=x", "eu,eu", "a=99,b=2", "a,b,c,d,e,f,g,h")) {
      assertFails(2, "--regions: ", "up --regions=" + regions);
    }
    assertFails(2, "does not match", "up --regions eu,us --nodes 3");
    assertFails(2, "needs regions", "up --round-trip 100ms");
    assertFails(2, "more than 1s", "up --regions eu,us --round-trip 2s");
    assertFails(2, "--set region", "up --regions eu,us --set region=ap");
    assertFails(2, "no room", "up --regions eu,us --base-port 65200");
    assertFails(5, "there is no cluster", "region list");
  }

  @Test
  void commandsThatDoNotFitTheClusterAreRefused() {
    new ClusterDirectory(directory).write(PLAIN);
    assertFails(2, "created without --regions", "up --regions eu,us,ap");
    assertFails(2, "no simulated regions", "region cut eu");
    new ClusterDirectory(directory).write(REGIONAL);
    assertFails(2, "omits nodes", "up --regions eu,us");
    assertFails(2, "its regions: eu, us", "region cut ap");
    assertFails(5, "is not running", "region cut us");
  }

  private void assertFails(int code, String message, String line) {
    CapturedTerminal terminal = CapturedTerminal.piped();
    String[] words =
        Stream.concat(Stream.of(line.split(" ")), Stream.of("--dir=" + directory))
            .toArray(String[]::new);
    assertEquals(code, terminal.kv(words), line);
    assertTrue(terminal.err().contains(message), terminal.err());
  }
}

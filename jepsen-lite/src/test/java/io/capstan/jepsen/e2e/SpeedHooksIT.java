package io.capstan.jepsen.e2e;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The evidence that the nodes of a test run have the hooks that were asked for
 * (docs/internals/ratis.md). A test cannot notice a misspelled property name, so it also leaves
 * what the nodes reported in a file, for the script that started the run.
 */
@Tag("slow")
@Tag("consistency")
@Order(SharedCluster.CLASS_ORDER)
class SpeedHooksIT {
  private static final Pattern WARNING = Pattern.compile("Speed hooks switched off.*: (\\S+)");
  private static final Path EVIDENCE = Path.of("target", "speed-hooks-off.txt");

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void everyNodeHasSwitchedOffTheHooksThatThisRunNames() throws IOException {
    Files.deleteIfExists(EVIDENCE);
    String wanted = System.getProperty("capstan.ratis.hooksOff", "");
    String reported = "";

    for (ServerProcess node : lab.sharedCluster().nodes()) {
      Matcher warning = WARNING.matcher(node.console());
      reported = warning.find() ? warning.group(1) : "";
      assertEquals(Set.of(wanted.split(",", -1)), Set.of(reported.split(",", -1)), node.id());
    }

    Files.writeString(EVIDENCE, reported + "\n");
  }
}

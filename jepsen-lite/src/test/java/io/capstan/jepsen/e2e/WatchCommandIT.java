package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.WriteOp;
import io.capstan.jepsen.analyze.Shell;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code kv watch} on a keyspace with a change feed. */
@Order(SharedCluster.CLASS_ORDER)
@Timeout(300)
@Tag("slow")
@Tag("feed")
class WatchCommandIT {
  @RegisterExtension final Lab lab = new Lab();
  private final Shell shell = new Shell();
  private List<String> servers = List.of();

  @Test
  void eventsArePrintedAndABookmarkResumesAfterThem() {
    servers = lab.sharedCluster().addresses();
    run(0, "keyspace create watched --feed 1h");
    rows(0, "put a 1");
    lab.client(servers)
        .keyspace("watched")
        .batchWrite(
            List.of(WriteOp.delete("a".getBytes(UTF_8)), WriteOp.delete("b".getBytes(UTF_8))));
    rows(0, "put a 2 --ttl 1h");

    rows(0, "watch a --oldest --limit 2");
    assertPrinted("\\S+Z\tput\ta\t1", "\\S+Z\tdelete\ta\t\t\\p{XDigit}+");
    String resume = shell.err().substring(shell.err().indexOf("--bookmark")).strip();
    rows(0, "watch a --json --limit 1 " + resume);
    assertPrinted(".*\"value\":\"2\",\"cause\":\"put\",\"time\".*\"expires_at\".*\"bookmark\".*");
    rows(0, "watch a --scan --limit 1");
    assertPrinted("-\texisting\ta\t2");
    rows(0, "watch a --scan --limit 1 --json");
    assertPrinted(".*\"cause\":\"existing\".*", ".\"scanned\":true,.*");

    assertInvalid("watch b " + resume, "different keys");
    assertInvalid("watch --bookmark x", "malformed");
    assertInvalid("watch --scan --oldest", "exclude each other");
    run(0, "keyspace drop watched --yes");
  }

  private void assertPrinted(String... patterns) {
    assertLinesMatch(Stream.of(patterns), shell.out().lines());
  }

  private void assertInvalid(String command, String reason) {
    rows(2, command);
    assertTrue(shell.err().contains(reason), shell::err);
  }

  private void rows(int exitCode, String command) {
    run(exitCode, command + " -k watched --session none");
  }

  private void run(int exitCode, String command) {
    Object[] words = (command + " --timeout 30s --server " + servers.get(0)).split(" ", -1);
    assertEquals(exitCode, shell.run(words), shell::err);
  }
}

package io.capstan.client.shell.admin.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.v1.ReadStaleness;
import io.capstan.v1.StaleWithin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the output and exit codes of {@code kv staleness}. */
final class StalenessCommandTest {
  private FakeCluster cluster;
  private CapturedTerminal terminal;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
    kv(0, "keyspace", "create", "carts", "--mode", "eventual");
    kv(0, "keyspace", "create", "orders");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void kv(int exit, String... words) {
    terminal = CapturedTerminal.within(Map.of());
    List<String> line = new ArrayList<>(List.of(words));
    line.addAll(List.of("--server", cluster.address("n1")));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal.out() + terminal.err());
  }

  private void assertPrinted(String text) {
    String all = terminal.out() + terminal.err();
    assertTrue(all.contains(text), () -> text + " is not in:\n" + all);
  }

  private static ReadStaleness counted(String keyspace, long latest, long withinSecond, long all) {
    return ReadStaleness.newBuilder()
        .setKeyspace(keyspace)
        .setReads(all)
        .setLatest(latest)
        .addWithin(StaleWithin.newBuilder().setMillis(10).setReads(latest))
        .addWithin(StaleWithin.newBuilder().setMillis(1_000).setReads(withinSecond))
        .addWithin(StaleWithin.newBuilder().setMillis(60_000).setReads(all))
        .build();
  }

  @Test
  void samplesAreSummedOverAllNodes() {
    cluster.node(1).staleness(counted("carts", 900, 990, 1_000), counted("eventual", 1, 1, 1));
    cluster.node(3).staleness(counted("carts", 999, 1_000, 1_000));
    kv(0, "staleness");
    assertPrinted("KEYSPACE  COMPARED  LATEST   10 ms    1 s      1 min");
    assertPrinted("carts     2,000     94.95%   94.95%   99.50%   100.00%");
    assertPrinted("eventual  1         100.00%");
    kv(0, "staleness", "carts", "--json");
    assertEquals(
        "{\"keyspace\":\"carts\",\"compared\":2000,\"latest\":1899,"
            + "\"within_millis\":{\"10\":1899,\"1000\":1990,\"60000\":2000}}",
        terminal.out().strip());
  }

  @Test
  void aPercentageIsNotRoundedUpTo100() {
    cluster.node(2).staleness(counted("carts", 99_999, 100_000, 100_000));
    kv(0, "staleness");
    assertPrinted("99.99%");
  }

  @Test
  void theAbsenceOfSamplesIsReported() {
    kv(0, "staleness");
    assertPrinted("no gets have been sampled yet");
  }

  @Test
  void strongAndUnknownKeyspacesAreRefused() {
    kv(2, "staleness", "orders");
    assertPrinted("is STRONG");
    kv(3, "staleness", "cart");
    assertPrinted("did you mean \"carts\"");
  }
}

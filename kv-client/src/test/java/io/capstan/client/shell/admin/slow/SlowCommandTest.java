package io.capstan.client.shell.admin.slow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Level;
import io.capstan.v1.ResourceSample;
import io.capstan.v1.SlowRequest;
import io.capstan.v1.StageTime;
import io.capstan.v1.StageTime.Stage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code kv admin slow}, in a cluster whose node n3 runs an earlier release. */
final class SlowCommandTest {
  private static final long HOUR_MILLIS = 3_600_000;

  private FakeCluster cluster;
  private CapturedTerminal terminal = CapturedTerminal.piped();

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(3);
    report(1, List.of());
    report(2, List.of());
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void theKeyspaceOfTheShellIsNoFilter() {
    report(1, List.of(slow("get", Stage.STAGE_READ, "").build()));
    String[] line = {"shell", "-k", "k", "--server", cluster.address("n1"), "-e", "admin slow"};
    assertEquals(0, terminal.kv(line), terminal.err());
    assertContains("get in strong", terminal.out());
  }

  @Test
  void aFailureHasNoRowsAndLargeRequestsOfOtherKeyspacesAreSetApart() {
    report(
        1,
        List.of(
            slow("get", Stage.STAGE_QUEUE, "").setKeyspaces(0, "k").setError("OVERLOADED").build(),
            slow("scan", Stage.STAGE_READ, "").setBytes(2_000_000).build()));
    String output = kv(0, "-k", "k");
    assertContains(" ann - 20 B ", output);
    assertContains("Large requests in other keyspaces can delay these: scan in strong", output);
  }

  @Test
  void aRareScanIsListedAmongManyGets() {
    report(1, Collections.nCopies(50, slow("get", Stage.STAGE_QUEUE, "").build()));
    report(
        2,
        List.of(
            slow("put", Stage.STAGE_LOG_SYNC, "").setTimeMillis(1).build(),
            slow("scan", Stage.STAGE_READ, "")
                .setTimeMillis(HOUR_MILLIS - 5000)
                .setRows(1000)
                .setBytes(2_000_000)
                .clearKey()
                .build()));

    assertEquals(
        """
        UTC NODE REQUEST LEVEL KEY USER ROWS BYTES TOOK MOSTLY IN
        00:59:55 n2 scan in strong strong - ann 1,000 2.0 MB 50.0 ms read 49.0 ms
        01:00:00 n1 get in strong strong a\\u001bb ann 1 20 B 50.0 ms queue 49.0 ms

        Showing 2 of the 51 sampled since 1970-01-01T00:59:00Z; --since can add 1 from before.
        The longest stage was queue, with 96% of the time, mostly on n1.
        Large requests can delay others: scan in strong (1, with 1,000 rows and 2.0 MB in total).
        """,
        kv(0, "--limit", "2"));
    assertContains("the release of n3 does not report slow requests", terminal.err());
  }

  @Test
  void theSummaryNamesTheSlowFollowersOrTheContendedKeyAndBusyMachines() {
    report(1, List.of(slow("put", Stage.STAGE_REPLICATION, "n2, n3").build()));
    assertContains("replication, with 98% of the time, mostly on n1 waiting for n2, n3.", kv(0));

    cluster
        .node(1)
        .addsToStatus(
            GetNodeStatusResponse.newBuilder()
                .setSlowRequestMicros(5000)
                .addSlowRequests(slow("put", Stage.STAGE_LOCK_WAIT, "transaction 1"))
                .addResources(ResourceSample.newBuilder().setMachineCpu(0.97f))
                .build());
    assertContains("mostly for the key 'a\\u001bb' in keyspace strong.", kv(0));
    assertContains("saturated on n1 (97%)", terminal.out());
  }

  @Test
  void jsonHasOneObjectPerRequestOfTheChosenNode() {
    report(1, List.of(slow("get", Stage.STAGE_READ, "").build()));
    report(2, List.of(slow("put", Stage.STAGE_REPLICATION, "n3").setError("UNAVAILABLE").build()));

    assertEquals(
        """
        {"time":"1970-01-01T01:00:00Z","node":"n2","operation":"put","keyspaces":["strong"],\
        "level":"strong","key":"a\\u001Bb","user":"ann","rows":1,"bytes":20,"micros":50000,\
        "error":"UNAVAILABLE","stages":[{"stage":"admission","micros":1000},\
        {"stage":"replication","micros":49000,"waited_for":"n3"}]}
        """,
        kv(0, "--json", "--node", "n2"));
  }

  @Test
  void anEmptyListStatesTheThresholdAndHowToChangeIt() {
    report(1, List.of(slow("get", Stage.STAGE_READ, "").setKeyspaces(0, "other").build()));

    assertEquals("", kv(0, "--keyspace", "k"));
    assertContains(
        "The threshold is 5.0 ms. To change it for a while, run: kv admin setting --server "
            + cluster.address("n1")
            + " log-slow-requests=5ms --for 10m",
        terminal.err());
    assertContains("No slow requests were found in keyspace k. ", terminal.err());
    assertEquals("", kv(0, "--since", "1h", "--node", "n1"));
    assertContains("were found on node n1 since 2", terminal.err());
  }

  @Test
  void aFilterThatCannotMatchIsAnError() {
    assertEquals("", kv(2, "--limit", "0"));
    assertEquals("", kv(2, "--node", "n9"));
    assertEquals("", kv(3, "--keyspace", "typo"));
    assertContains("there is no keyspace 'typo'", terminal.err());
    assertEquals("", kv(3, "--node", "n3"));
    assertContains("the release of n3 does not report slow requests", terminal.err());
  }

  private void report(int node, List<SlowRequest> requests) {
    cluster
        .node(node)
        .addsToStatus(
            GetNodeStatusResponse.newBuilder()
                .setSlowRequestMicros(5000)
                .addAllSlowRequests(requests)
                .build());
  }

  private static SlowRequest.Builder slow(String operation, Stage stage, String waitedFor) {
    return SlowRequest.newBuilder()
        .setTimeMillis(HOUR_MILLIS)
        .setOperation(operation)
        .addKeyspaces("strong")
        .setLevel(Level.LEVEL_STRONG)
        .setKey(ByteString.copyFromUtf8("a\u001bb"))
        .setUser("ann")
        .setRows(1)
        .setBytes(20)
        .setMicros(50_000)
        .addStages(StageTime.newBuilder().setStage(Stage.STAGE_ADMISSION).setMicros(1000))
        .addStages(
            StageTime.newBuilder().setStage(stage).setMicros(49_000).setWaitedFor(waitedFor));
  }

  /** Runs the command, and returns its output with single spaces between the columns. */
  private String kv(int exit, String... options) {
    terminal = CapturedTerminal.within(Map.of());
    List<String> words =
        new ArrayList<>(List.of("admin", "slow", "--server", cluster.address("n1")));
    words.addAll(List.of(options));
    assertEquals(exit, terminal.kv(words.toArray(String[]::new)), terminal.err());
    return terminal.out().replaceAll(" +", " ");
  }

  private static void assertContains(String expected, String actual) {
    assertTrue(actual.contains(expected), actual);
  }
}

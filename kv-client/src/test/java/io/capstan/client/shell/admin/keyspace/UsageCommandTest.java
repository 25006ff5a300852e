package io.capstan.client.shell.admin.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.ring.KeyspaceSize;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.SlicesSize;
import io.capstan.v1.SpaceReport;
import io.capstan.v1.UsageGroup;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commands that print sizes. A node runs an earlier release until a test gives it sizes. */
final class UsageCommandTest {
  private FakeCluster cluster;
  private CapturedTerminal terminal;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(3);
    kv(0, "keyspace create orders");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aGroupWhoseNameIsNotItsPrefixComesWithTheOptionThatSelectsIt() {
    cluster
        .node(1)
        .usage(request ->
            MeasureUsageResponse.newBuilder()
                .addGroups(group("a\n/", 1, 1))
                .addGroups(group("bob#", 1, 1))
                .build());
    kv(0, "admin usage -k orders");
    assertContains("--key-hex --prefix 610a2f", terminal.out());
    assertContains("--prefix 'bob#'", terminal.out());
    kv(0, "admin usage orders --tags");
    assertContains("--prefix '{bob#}'", terminal.out());
  }

  @Test
  void aPrefixWithoutKeysIsReported() {
    cluster.node(1).usage(request -> MeasureUsageResponse.getDefaultInstance());
    kv(0, "admin usage orders --prefix (bob)");
    assertContains("no key in orders starts with '(bob)'; for a tuple, copy", terminal.err());
  }

  @Test
  void diskFiguresAreEstimatesAndALimitIsInTheUnitOfTheSize() {
    SlicesSize.Builder size =
        SlicesSize.newBuilder()
            .setRows(3)
            .setBytes(3_145_728)
            .setSlices(SliceRanges.between(0, 256));
    var space = KeyspaceSpace.newBuilder().setKeyspace("orders").addSizes(size);
    Keyspace.Builder keyspace = Keyspace.newBuilder().setName("orders");
    keyspace.getOptionsBuilder().setMaxBytes(2 << 20);
    assertEquals(
        List.of("3", "3.1 MB (150% of 2.1 MB)", "~9.5 MB", "-", "<1 MB"),
        cells(keyspace.build(), space.setLiveBytes(9_500_000)));
    assertEquals("unknown", cells(keyspace.build(), space.setLiveBytes(797_700)).get(2));
  }

  private static List<String> cells(Keyspace keyspace, KeyspaceSpace.Builder space) {
    List<SpaceReport> reports = List.of(SpaceReport.newBuilder().addKeyspaces(space).build());
    return KeyspaceSizes.cells(keyspace, KeyspaceSize.of(List.of(keyspace), reports).get("orders"));
  }

  @Test
  void anotherReplicaContinuesAfterAFailureWithoutCountingAPageTwice() {
    cluster.node(1).usage(request -> pageIf(request, 0));
    cluster.node(3).usage(request -> pageIf(request, 128));

    kv(0, "admin usage orders --limit 2");
    assertEquals(
        """
        ROWS  BYTES   SHARE   PREFIX       TO LOOK INSIDE
        2     1.2 kB  60.0%   ({acme}, 7)  --prefix '{acme#}%n0000000000000000007#'
        4     600 B   30.0%   a/
        6     200 B   10.0%   (others)
        12    2.0 kB  100.0%  (total)
        """,
        terminal.out());
    kv(0, "admin usage orders --limit 1 --json");
    assertContains("\"prefix_tuple\":[[\"acme\"],7],\"rows\":2,\"bytes\":1200}]", terminal.out());
  }

  @Test
  void aSliceThatNoReplicaMeasuresFailsTheCommand() {
    cluster.node(1).usage(request -> pageIf(request, 0));

    kv(5, "admin usage orders");
    assertEquals("", terminal.out());
    assertContains("no replica of slice 128", terminal.err());
    assertContains("n2: its release lacks kv admin usage", terminal.err());
  }

  @Test
  void badOptionsAreRefused() {
    kv(2, "admin usage orders --tags --depth 2");
    kv(2, "admin usage orders --depth 0");
    kv(2, "admin usage orders --limit 0");
    kv(3, "admin usage order");
    kv(2, "admin usage");
    kv(2, "admin usage orders -k orders");
  }

  @Test
  void groupsBeyondTheMemoryCountOnlyTowardTheTotal() {
    var totals = new UsageTotals(1);
    totals.add(group("a", 1, 1));
    assertFalse(totals.hasDropped());
    totals.add(group("b", 1, 100));
    totals.add(group("a", 1, 1));

    assertTrue(totals.hasDropped());
    assertEquals(List.of(group("a", 2, 2)), totals.largest(5));
    assertEquals(group("", 1, 100), totals.others(totals.largest(5)));
  }

  @Test
  void aSizeIsUnknownUntilEverySliceIsReportedAndAnEstimateIsMarked() {
    cluster.node(1).space(space(0, 128));
    kv(0, "keyspace describe orders --json");
    assertContains("\"rows\":null,\"bytes\":null", terminal.out());
    assertContains("a size is unknown", terminal.err());

    cluster.node(2).space(space(128, 256));
    cluster.node(3).space(space(128, 256));
    kv(0, "keyspace describe orders");
    assertContains("~2,000  ~10.0 kB", terminal.out());
    assertContains("<1 MB", terminal.out());
    assertEquals("", terminal.err());
  }

  private static KeyspaceSpace space(int first, int end) {
    SlicesSize.Builder size = SlicesSize.newBuilder().setRows(1000).setBytes(5000).setSampled(true);
    return KeyspaceSpace.newBuilder()
        .setKeyspace("orders")
        .addSizes(size.setSlices(SliceRanges.between(first, end)))
        .build();
  }

  /** Returns the page for half of the slices, or fails if the request is for the other half. */
  private static MeasureUsageResponse pageIf(MeasureUsageRequest request, int firstSlice) {
    if (request.getCursor().getSlices().getFirst() != firstSlice) {
      throw Status.UNAVAILABLE.withDescription("stopping").asRuntimeException();
    }
    MeasureUsageResponse.Builder page =
        MeasureUsageResponse.newBuilder()
            .addGroups(group("a/", 2, 300))
            .addGroups(group("", 3, 100))
            .addGroups(group("{acme#}%n0000000000000000007#", 1, 600));
    if (firstSlice == 0) {
      page.addRestBuilder().setSlices(SliceRanges.between(128, 256));
    }
    return page.build();
  }

  private static UsageGroup group(String name, long rows, long bytes) {
    return UsageGroup.newBuilder()
        .setName(ByteString.copyFromUtf8(name))
        .setRows(rows)
        .setBytes(bytes)
        .build();
  }

  private void kv(int exit, String words) {
    terminal = CapturedTerminal.within(Map.of());
    List<String> line = new ArrayList<>(List.of(words.split(" ")));
    line.addAll(List.of("--server", cluster.address("n1")));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal.out() + terminal.err());
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), () -> part + " is not in:\n" + text);
  }
}

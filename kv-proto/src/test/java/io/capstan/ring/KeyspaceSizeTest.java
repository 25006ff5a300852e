package io.capstan.ring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.SlicesSize;
import io.capstan.v1.SpaceReport;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyspaceSizeTest {
  private static final Keyspace ORDERS =
      Keyspace.newBuilder().setName("orders").setIncarnation(7).build();

  @Test
  void replicasCountOnceAndOneThatIsBehindIsOutvoted() {
    KeyspaceSize size = of(node(part(0, 256, 10)), node(part(0, 256, 900)), node(part(0, 256, 10)));

    assertEquals(OptionalLong.of(10), size.rows());
    assertEquals(OptionalLong.of(1000), size.bytes());
    assertEquals(15, size.diskBytes());
  }

  @Test
  void aSplitThatOnlySomeNodesHaveAppliedCountsOnce() {
    KeyspaceSize size =
        of(node(part(0, 256, 10)), node(part(0, 128, 4), part(128, 256, 6)), node(part(0, 128, 4)));

    assertEquals(OptionalLong.of(10), size.rows());
  }

  @Test
  void aSliceThatNoNodeReportsMakesTheSizeUnknown() {
    KeyspaceSize size = of(node(part(0, 100, 4)), node(part(101, 256, 6)), node(part(9, 9, 0)));

    assertEquals(OptionalLong.empty(), size.rows());
    assertEquals(OptionalLong.empty(), size.bytes());
  }

  @Test
  void theBytesCanBeKnownWithoutTheRows() {
    KeyspaceSize size = of(node(part(0, 256, 4).toBuilder().clearRows().build()));

    assertEquals(OptionalLong.empty(), size.rows());
    assertEquals(OptionalLong.of(400), size.bytes());
  }

  @Test
  void anEarlierReleaseAddsOnlyDiskSpaceAndADroppedNamesakeNothing() {
    KeyspaceSize size = of(node().setIncarnation(0), node(part(0, 256, 4)).setIncarnation(6));

    assertEquals(OptionalLong.empty(), size.bytes());
    assertEquals(1, size.nodes());
    assertEquals(5, size.diskBytes());
  }

  private static KeyspaceSize of(KeyspaceSpace.Builder... nodes) {
    List<SpaceReport> reports =
        Stream.of(nodes).map(node -> SpaceReport.newBuilder().addKeyspaces(node).build()).toList();
    return Objects.requireNonNull(KeyspaceSize.of(List.of(ORDERS), reports).get("orders"));
  }

  private static KeyspaceSpace.Builder node(SlicesSize... parts) {
    return KeyspaceSpace.newBuilder()
        .setKeyspace("orders")
        .setIncarnation(7)
        .setLiveBytes(5)
        .addAllSizes(List.of(parts));
  }

  private static SlicesSize part(int first, int end, long rows) {
    return SlicesSize.newBuilder()
        .setSlices(SliceRanges.between(first, end))
        .setRows(rows)
        .setBytes(rows * 100)
        .build();
  }
}

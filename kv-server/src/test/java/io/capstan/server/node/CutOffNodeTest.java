package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Quorum;
import io.capstan.v1.RegionLink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The status and readiness of a node whose two peers are in other regions. */
@Tag("slow")
class CutOffNodeTest {
  @Test
  void aNodeReportsItsLinksAndRestartsWithoutThem(@TempDir Path directory) throws IOException {
    try (var nodes = ThreeNodes.serving(directory, List.of("eu", "us", "ap"))) {
      TestNode eu = nodes.node(1);
      Await.until(
          "both links are measured",
          () ->
              links(eu).stream()
                      .filter(link ->
                          link.getRoundTripMicros() > 0
                              && link.getSentBytes() > 0
                              && link.getReceivedBytes() > 0)
                      .count()
                  == 2);
      String metrics = eu.page("/metrics").body();
      assertTrue(
          metrics.contains("capstan_region_reachable_boolean{from=\"eu\",to=\"ap\"} 1"), metrics);

      List.of(1, 2, 3).forEach(nodes::stop);
      nodes.start(1);
      nodes.awaitReady(1);

      assertEquals(200, eu.page("/ready").statusCode());
      assertEquals(
          List.of(false, false), links(eu).stream().map(RegionLink::getReachable).toList());
      var put = PutRequest.newBuilder();
      put.getHeaderBuilder()
          .setKeyspace("eventual")
          .setRegion("eu")
          .setQuorum(Quorum.QUORUM_LOCAL_MAJORITY);
      put.getPutBuilder().setKey(ByteString.copyFromUtf8("k"));
      assertDoesNotThrow(() -> eu.data().put(put.build()));
    }
  }

  private static List<RegionLink> links(TestNode node) {
    return node.admin()
        .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
        .getRegionLinksList();
  }
}

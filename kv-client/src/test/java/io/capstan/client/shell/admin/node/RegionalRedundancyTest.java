package io.capstan.client.shell.admin.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CommandFailed;
import io.capstan.v1.FaultTolerance;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Region;
import io.capstan.v1.Slice;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class RegionalRedundancyTest {
  @Test
  void countsMayContainSpaces() {
    for (String text : List.of("eu=3,us=0", "eu=3, us=0", "eu = 3 us = 0")) {
      assertEquals("eu=3,us=0", RegionalRedundancy.format(RegionalRedundancy.parse(text)));
    }
  }

  @Test
  void malformedCountsAreRefused() {
    for (String text :
        List.of("", "eu", "eu=", "=3", "eu=-1", "eu=8", "eu=x", "3,eu=3", "eu=99999999999")) {
      assertThrows(CommandFailed.class, () -> RegionalRedundancy.parse(text), text);
    }
  }

  @Test
  void onlyANewReductionNeedsConfirmation() {
    var cluster =
        GetClusterResponse.newBuilder()
            .addNodes(Node.newBuilder().setId("n1").setRegion("eu"))
            .addSliceReplicas(Slice.newBuilder().addReplicas("n1"));
    Region retired = Region.newBuilder().setName("eu").build();

    assertTrue(new RegionalRedundancy(cluster.build()).losesReplicasAt(retired));
    assertFalse(
        new RegionalRedundancy(cluster.addRegions(retired).build()).losesReplicasAt(retired));
  }

  @Test
  void aPlanNamesTheRegionThatMustSurvive() {
    var strong = FaultTolerance.newBuilder().setService("strong").addCriticalRegions("eu").build();
    var all = strong.toBuilder().setService("all").addCriticalRegions("us").build();
    var text = new ByteArrayOutputStream();

    new ToleranceReport(List.of(strong, all))
        .print(new PrintStream(text, true, StandardCharsets.UTF_8), false);

    assertEquals(
        List.of("STRONG keyspaces yes yes except eu", "EVENTUAL all yes yes no"),
        text.toString(StandardCharsets.UTF_8).replaceAll(" +", " ").lines().skip(2).toList());
  }
}

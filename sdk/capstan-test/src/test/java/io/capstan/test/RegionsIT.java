package io.capstan.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.Capstan;
import io.capstan.Quorum;
import io.capstan.UnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("tools")
@CapstanCluster(regions = "eu,us")
class RegionsIT {
  @Test
  void aRegionThatIsCutOffServesOnlyLocalQuorums(TestCluster cluster) {
    assertThrows(IllegalArgumentException.class, () -> cluster.cutOffRegion("ap"));
    cluster.cutOffRegion("us");
    try (Capstan client = cluster.clientIn("us").build()) {
      var local = client.keyspace("eventual").waitingFor(Quorum.LOCAL_MAJORITY);
      List<String> regions = new ArrayList<>();
      local.receipts(receipt -> regions.addAll(receipt.regions())).put("ann", "tea");
      assertEquals(List.of("us"), regions);
      assertEquals(Optional.of("tea"), local.get("ann"));

      var each = local.waitingFor(Quorum.EACH_MAJORITY).within(Duration.ofSeconds(2));
      assertThrows(UnavailableException.class, () -> each.get("ann"));
    }
  }
}

package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RegionFaultsTest {
  private static boolean refuses(ShardReplica replica) {
    return replica
        .log()
        .followerReadPoint(Long.MAX_VALUE, 1)
        .toCompletableFuture()
        .isCompletedExceptionally();
  }

  @Test
  void onlyABrokenFollowerServesStrongReadsWithoutAMajority() {
    OneReplica replica = new OneReplica(new UncheckedFollowerReads());
    replica.log.confirmed = false;
    assertTrue(refuses(replica.broken));

    replica.log.leads = false;
    assertFalse(refuses(replica.broken));
    assertTrue(refuses(replica.correct));
  }

  @Test
  void aGlobalMajorityReplacesTheRegionThatASessionLeft() {
    List<String> nodes = List.of("eu", "us", "ap");
    QuorumRule here = QuorumRule.majorityIn("us", nodes, node -> node);
    QuorumRule correct = here.and(QuorumRule.majorityIn("eu", nodes, node -> node));

    assertFalse(correct.isMetBy(Set.of("us", "ap")::contains));
    assertTrue(
        LocalWriteAsGlobal.withoutEarlierRegions(correct, here)
            .isMetBy(Set.of("us", "ap")::contains));
    assertEquals(here, LocalWriteAsGlobal.withoutEarlierRegions(here, here));
  }
}

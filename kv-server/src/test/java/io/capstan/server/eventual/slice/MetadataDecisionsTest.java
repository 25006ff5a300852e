package io.capstan.server.eventual.slice;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.node.ThreeHolders;
import io.capstan.server.testing.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tombstone GC decisions while all other nodes are unreachable. */
class MetadataDecisionsTest {
  private final MembershipView view = new MembershipView();
  private final MetadataGroup group =
      new MetadataGroup(view, new FakePeers(), Await.LONGEST, Timers.system());
  private final List<byte[]> entries = new ArrayList<>();
  private final MetadataDecisions decisions = new MetadataDecisions(lineage -> true, view, group);

  MetadataDecisionsTest() {
    view.advance(ThreeHolders.metadata());
    group.open(
        new MetadataGroup.Log() {
          @Override
          public CompletionStage<Object> submit(byte[] entry) {
            entries.add(entry);
            return CompletableFuture.completedFuture(MetadataResult.getDefaultInstance());
          }

          @Override
          public String leader() {
            return "n1";
          }
        });
  }

  private CompletionStage<?> propose(boolean abandon) {
    PurgeDeleted.Builder purge =
        PurgeDeleted.newBuilder().addKeyspaceIncarnations(2).setAbandon(abandon);
    return decisions.propose(MetadataCommand.newBuilder().setPurgeDeleted(purge).build());
  }

  @Test
  void withPeersDownARoundCanBeAbandonedButNotCommitted() {
    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(propose(false)));
    assertEquals(0, entries.size());
    var unused = Await.result(propose(true));
    assertEquals(1, entries.size());
  }

  @Test
  void withFormat9NodesThatAreDownDoNotBlockADecision() {
    ClusterMetadata before = view.get().metadata();
    view.advance(before.toBuilder().setFormat(9).setEpoch(before.getEpoch() + 1).build());
    var unused = Await.result(propose(false));
    assertEquals(1, entries.size());
  }
}

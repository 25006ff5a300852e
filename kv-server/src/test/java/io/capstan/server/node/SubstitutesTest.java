package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.coordinator.eventual.WriteStamps;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.HintKeeper;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class SubstitutesTest {
  @TempDir Path directory;

  /** The components for which the node has requested a substitute. */
  private final Set<String> asked = new ConcurrentSkipListSet<>();

  /** Records each request, and returns the original component. */
  private final Substitutes recording =
      new Substitutes() {
        @Override
        public ShardReplica strongReplica(ShardReplica own) {
          return note("strongReplica", own);
        }

        @Override
        public SliceQuorums sliceQuorums(SliceQuorums own) {
          return note("sliceQuorums", own);
        }

        @Override
        public WriteStamps writeStamps(WriteStamps own, InstantSource clock) {
          return note("writeStamps", own);
        }

        @Override
        public BiFunction<Path, RocksOptions, RowStore> eventualRows(
            BiFunction<Path, RocksOptions, RowStore> own) {
          return note("eventualRows", own);
        }

        @Override
        public LogDisk logDisk(LogDisk own) {
          return note("logDisk", own);
        }

        @Override
        public Runnable flushBeforePurge(Runnable own) {
          return note("flushBeforePurge", own);
        }

        @Override
        public HintKeeper hintKeeper(HintKeeper own) {
          return note("hintKeeper", own);
        }
      };

  private <T> T note(String part, T own) {
    asked.add(part);
    return own;
  }

  @Test
  void aNodeRequestsASubstituteForEachComponent() throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start(Seams.system().with(recording));
      assertEquals(
          Set.of(
              "strongReplica",
              "sliceQuorums",
              "writeStamps",
              "eventualRows",
              "logDisk",
              "flushBeforePurge",
              "hintKeeper"),
          asked);
    }
  }

  @Test
  void laterSubstitutesWrapEarlierOnes() {
    KeyspaceSlice slice = new KeyspaceSlice(2, 7);
    Seams seams = Seams.system().with(adding(slice)).with(none());
    assertEquals(List.of(), seams.substitutes().comparedSlices(List.of()));
    seams = Seams.system().with(none()).with(adding(slice));
    assertEquals(List.of(slice), seams.substitutes().comparedSlices(List.of()));
  }

  private static Substitutes adding(KeyspaceSlice slice) {
    return new Substitutes() {
      @Override
      public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
        List<KeyspaceSlice> more = new ArrayList<>(own);
        more.add(slice);
        return more;
      }
    };
  }

  private static Substitutes none() {
    return new Substitutes() {
      @Override
      public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
        return List.of();
      }
    };
  }
}

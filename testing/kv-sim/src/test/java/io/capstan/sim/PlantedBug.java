package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.faults.ForwardingSliceQuorums;
import io.capstan.server.coordinator.eventual.WriteStamps;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.merkle.TreeFile;
import io.capstan.server.eventual.quorum.Confirmation;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.server.eventual.remote.ReplicaRequests.Fence;
import io.capstan.server.node.Substitutes;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Bugs that the simulation must find, injected as substitutes for node components. */
enum PlantedBug {
  /** A node that has lost rows rejoins quorums after merging with only one peer. */
  REBUILT_FROM_ONE(4) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public List<Held> rebuiltSlices(List<Held> own) {
          return own.stream()
              .map(held -> new Held(held.slice(), QuorumRule.of(held.others(), 1)))
              .toList();
        }
      };
    }
  },

  /** Writes made during the copy of a slice are applied before its files are ingested. */
  INGESTED_OVER_WRITES(1) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public BiFunction<Path, RocksOptions, RowStore> eventualRows(
            BiFunction<Path, RocksOptions, RowStore> own) {
          return own.andThen(AlteredRows.MergedBeforeIngestion::new);
        }
      };
    }
  },

  /** A retried write gets a new stamp from the coordinator. */
  RETRY_WITH_NEW_STAMP(1) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        private final Set<ByteString> known = new HashSet<>();

        @Override
        public WriteStamps writeStamps(WriteStamps own, InstantSource clock) {
          return given -> own.of(known.add(given) ? given : ByteString.EMPTY);
        }
      };
    }
  },

  /** A hint counts as a replica that has stored the write. */
  HINT_COUNTED(4) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public SliceQuorums sliceQuorums(SliceQuorums own) {
          return new HintCounted(own);
        }
      };
    }
  },

  /** Reads skip read repair, but report their result as settled. */
  REPAIR_SKIPPED(24) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public SliceQuorums sliceQuorums(SliceQuorums own) {
          return new RepairSkipped(own);
        }
      };
    }
  },

  /** Replicas serve coordinators that have a stale placement epoch. */
  EPOCH_IGNORED(3) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public Fence fence(Fence own) {
          return (keyspace, slice, epoch) -> own.check(keyspace, slice, Long.MAX_VALUE);
        }
      };
    }
  },

  /** A key that was evicted from a token counts as one that the session has never seen. */
  EVICTION_IGNORED(423) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public SliceQuorums sliceQuorums(SliceQuorums own) {
          return new EvictionIgnored(own);
        }
      };
    }
  },

  /** A node treats a session's floor as met once it has seen a later stamp for any key. */
  SCALAR_FLOOR(4) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public SliceQuorums sliceQuorums(SliceQuorums own) {
          return new ScalarFloor(own);
        }
      };
    }
  },

  /** A row and its Merkle tree leaf are updated from an old row read outside the lock. */
  LEAF_WITHOUT_LOCK(1) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public BiFunction<Path, RocksOptions, RowStore> eventualRows(
            BiFunction<Path, RocksOptions, RowStore> own) {
          return own.andThen(AlteredRows.Unlocked::new);
        }
      };
    }
  },

  /** A large value stays in the stamp table after a delete or a small value has replaced it. */
  STAMP_OUTLIVES_ROW(1) {
    @Override
    Substitutes plant() {
      return AlteredStamps.skipping(AlteredStamps.Skipped.REMOVE);
    }
  },

  /** The stamp table keeps its entries when a failed disk loses rows, or their slice leaves. */
  STAMP_OUTLIVES_SLICE(3) {
    @Override
    Substitutes plant() {
      return AlteredStamps.skipping(AlteredStamps.Skipped.FORGET);
    }
  },

  /** A sync also acknowledges the batches that were written after it began. */
  WRITTEN_DURING_SYNC(1) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public BiFunction<Path, RocksOptions, RowStore> eventualRows(
            BiFunction<Path, RocksOptions, RowStore> own) {
          return own.andThen(AlteredRows.CoveredByRunningSync::new);
        }
      };
    }
  },

  /** A node removes tombstones without proof that all replicas have them. */
  PURGE_WITHOUT_PROOF(1) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public BiFunction<Path, RocksOptions, RowStore> eventualRows(
            BiFunction<Path, RocksOptions, RowStore> own) {
          return own.andThen(AlteredRows.PurgedAlone::new);
        }
      };
    }
  },

  /** A node restores its saved Merkle trees even if it has written rows and crashed since. */
  STALE_TREES_RESTORED(78) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public TreeFile.Fingerprint storeFingerprint(TreeFile.Fingerprint own) {
          return () -> new byte[32];
        }
      };
    }
  },

  /** A replica confirms a read whenever it has no leaf that contradicts the coordinator's. */
  MISSING_LEAF_CONFIRMS(1) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public Replica answeringReplica(Replica own) {
          return new ForwardingReplica(own) {
            @Override
            public CompletionStage<Confirmation<Optional<Row>>> confirm(ReplicaKey key, Leaf leaf) {
              return leaf(key, leaf.bits()) != null
                  ? super.confirm(key, leaf)
                  : CompletableFuture.completedFuture(
                      new Confirmation<>(
                          BitSet.valueOf(new long[] {1}), Map.of(), Optional.empty()));
            }
          };
        }
      };
    }
  },

  /** Anti-entropy never runs. */
  COMPARISON_SKIPPED(7) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
          return List.of();
        }
      };
    }
  },

  /** A new replica of a slice counts in quorums before it has the rows. */
  NEWCOMER_COUNTED(108) {
    @Override
    Substitutes plant() {
      return new Substitutes() {
        @Override
        public IntPredicate arrivingSlices(IntPredicate own) {
          return slice -> true;
        }
      };
    }
  };

  /** A seed that finds the bug. */
  final long seed;

  PlantedBug(long seed) {
    this.seed = seed;
  }

  /** Creates the substitutes for one run. */
  abstract Substitutes plant();

  private static Set<String> both(Set<String> some, Set<String> others) {
    Set<String> both = new HashSet<>(some);
    both.addAll(others);
    return both;
  }

  private static final class HintCounted extends ForwardingSliceQuorums {
    HintCounted(SliceQuorums own) {
      super(own);
    }

    @Override
    public CompletionStage<WriteResult> write(
        ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
      return super.write(key, row, QuorumRule.of(needed.replicas(), 1), deadlineNanos)
          .thenCompose(done -> {
            Set<String> counted = both(done.stored(), done.hinted());
            return !needed.isMetBy(counted::contains)
                ? super.write(key, row, needed, deadlineNanos)
                : CompletableFuture.completedFuture(
                    new WriteResult(counted, done.hinted(), done.superseded(), done.existed()));
          });
    }
  }

  private static final class RepairSkipped extends ForwardingSliceQuorums {
    RepairSkipped(SliceQuorums own) {
      super(own);
    }

    @Override
    public CompletionStage<ReadResult> read(
        ReplicaKey key,
        QuorumRule needed,
        QuorumRule settled,
        SessionFloor floor,
        long deadlineNanos) {
      List<String> nodes = needed.completion(node -> false, node -> true);
      CompletionStage<ReadResult> all = one(key, nodes.get(0), deadlineNanos);
      for (String node : nodes.subList(1, nodes.size())) {
        all = all.thenCombine(one(key, node, deadlineNanos), RepairSkipped::merged);
      }
      return all.thenCompose(found ->
          floor.isMetBy(found.row().orElse(null), nodes.size() == needed.replicas().size())
              ? CompletableFuture.completedFuture(found)
              : super.read(key, needed, settled, floor, deadlineNanos));
    }

    private CompletionStage<ReadResult> one(ReplicaKey key, String node, long deadlineNanos) {
      return super.read(
          key,
          QuorumRule.of(List.of(node), 1),
          QuorumRule.majority(List.of(node)),
          SessionFloor.NONE,
          deadlineNanos);
    }

    private static ReadResult merged(ReadResult a, ReadResult b) {
      Row later = LastWriteWins.later(a.row().orElse(null), b.row().orElse(null));
      return new ReadResult(
          Optional.ofNullable(later), both(a.answered(), b.answered()), Set.of(), true);
    }
  }

  private static final class EvictionIgnored extends ForwardingSliceQuorums {
    EvictionIgnored(SliceQuorums own) {
      super(own);
    }

    @Override
    public CompletionStage<ReadResult> read(
        ReplicaKey key,
        QuorumRule needed,
        QuorumRule settled,
        SessionFloor floor,
        long deadlineNanos) {
      return super.read(
          key, needed, settled, new SessionFloor(floor.exact(), Optional.empty()), deadlineNanos);
    }
  }

  private static final class ScalarFloor extends ForwardingSliceQuorums {
    private @Nullable Row latest;

    ScalarFloor(SliceQuorums own) {
      super(own);
    }

    @Override
    public CompletionStage<WriteResult> write(
        ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
      latest = LastWriteWins.later(latest, row);
      return super.write(key, row, needed, deadlineNanos);
    }

    @Override
    public CompletionStage<ReadResult> read(
        ReplicaKey key,
        QuorumRule needed,
        QuorumRule settled,
        SessionFloor floor,
        long deadlineNanos) {
      return super.read(
          key,
          needed,
          settled,
          floor.isMetBy(latest, false) ? SessionFloor.NONE : floor,
          deadlineNanos);
    }
  }
}

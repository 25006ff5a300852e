package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.client.session.HeldToken;
import io.capstan.faults.ForwardingSliceQuorums;
import io.capstan.log.v1.CrdtState;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.server.node.Substitutes;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Bugs of release 2 in CRDTs, stamps and sessions, each with the violation that reveals it. */
enum PlantedCrdtBug {
  /** An update is a put followed by a separate delete. */
  UPDATE_IN_TWO_STEPS(160, "never deleted") {
    @Override
    List<CrdtState> updates(CrdtState own, Set<Long> deletedWriters) {
      return own.getEntriesCount() == 1 && own.getRemovedCount() > 0
          ? List.of(own.toBuilder().clearRemoved().build(), own.toBuilder().clearEntries().build())
          : List.of(own);
    }
  },

  /** Every replaced value leaves a tombstone of its own. */
  TOMBSTONE_PER_UPDATE(30, "grows with every update") {
    @Override
    List<CrdtState> updates(CrdtState own, Set<Long> deletedWriters) {
      CrdtState.Builder changed = own.toBuilder();
      changed.getEntriesBuilderList().forEach(entry -> entry.setSpan(1));
      return List.of(changed.build());
    }
  },

  /** A writer's total stays forever. */
  TOTALS_NEVER_FOLDED(4, "not folded") {
    @Override
    List<CrdtState> updates(CrdtState own, Set<Long> deletedWriters) {
      CrdtState.Builder changed = own.toBuilder();
      if (isContribution(own)) {
        changed
            .getCounterBuilder()
            .getAddedBuilder()
            .getWritersBuilder(0)
            .setLeaseUntilMillis(Long.MAX_VALUE / 2);
      }
      return List.of(changed.build());
    }
  },

  /** A writer's whole total counts again when it adds to a deleted counter. */
  DELETED_COUNTER_RETURNS(5, "back after its removal") {
    @Override
    List<CrdtState> updates(CrdtState own, Set<Long> deletedWriters) {
      own.getCounter()
          .getDeleted()
          .getWritersList()
          .forEach(writer -> deletedWriters.add(writer.getId()));
      CrdtState.Builder changed = own.toBuilder();
      if (isContribution(own)
          && deletedWriters.contains(own.getCounter().getAdded().getWriters(0).getId())) {
        var writer = changed.getCounterBuilder().getAddedBuilder().getWritersBuilder(0);
        writer.setId(writer.getId() + 1);
      }
      return List.of(changed.build());
    }
  },

  /** A read of a CRDT repairs nothing. */
  READS_NOT_MONOTONIC(40, "missing, although nobody removed it") {
    @Override
    Substitutes plant() {
      return PlantedBug.REPAIR_SKIPPED.plant();
    }
  },

  /** A client's stamps never go back, even after a node has rejected one. */
  STAMPS_STAY_AHEAD(40, "still stamps its writes in the future") {
    @Override
    ClientBugs plantInClients() {
      Map<String, HybridTime> last = new HashMap<>();
      return new ClientBugs() {
        @Override
        public Stamp stamp(String client, Stamp own) {
          HybridTime time = last.merge(client, own.time(), (before, now) -> before.merge(now, 0));
          return new Stamp(time, own.writerHigh(), own.writerLow(), own.sequence());
        }
      };
    }
  },

  /** The floor that a session has evicted in one keyspace binds all keyspaces. */
  EVICTION_BINDS_ALL_KEYSPACES(25, "because of another keyspace") {
    @Override
    ClientBugs plantInClients() {
      return new ClientBugs() {
        @Override
        public ByteString floor(HeldToken session, ByteString own) {
          return ByteString.copyFrom(session.current().projectKeys().toBytes());
        }
      };
    }
  };

  /** A seed that finds the bug. */
  final long seed;

  final String violation;

  PlantedCrdtBug(long seed, String violation) {
    this.seed = seed;
    this.violation = violation;
  }

  /** Returns the states that a coordinator writes, one after the other, in place of its own. */
  List<CrdtState> updates(CrdtState own, Set<Long> deletedWriters) {
    return List.of(own);
  }

  ClientBugs plantInClients() {
    return ClientBugs.NONE;
  }

  Substitutes plant() {
    Set<Long> deletedWriters = new HashSet<>();
    return new Substitutes() {
      @Override
      public SliceQuorums sliceQuorums(SliceQuorums own) {
        return new ForwardingSliceQuorums(own) {
          @Override
          public CompletionStage<WriteResult> write(
              ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
            List<Row> rows =
                row.isCrdt()
                    ? updates(CrdtRows.decode(row), deletedWriters).stream()
                        .map(CrdtRows::encode)
                        .toList()
                    : List.of(row);
            CompletionStage<WriteResult> written =
                own.write(key, rows.get(0), needed, deadlineNanos);
            for (Row next : rows.subList(1, rows.size())) {
              written = written.thenCompose(done -> own.write(key, next, needed, deadlineNanos));
            }
            return written;
          }
        };
      }
    };
  }

  private static boolean isContribution(CrdtState state) {
    return state.getCounter().getAdded().getWritersCount() == 1
        && state.getCounter().getDeletedMillis() == 0;
  }
}

package io.capstan.server.coordinator.eventual;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.AgreedRows;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.metadata.Placements;
import io.capstan.server.observability.stages.Stages;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedGets;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Packed gets in EVENTUAL keyspaces (quorums.md Q13). One request per replica reads the keys of a
 * subpack, and a key is served if its read quorum agrees on the row. Any key that needs more, such
 * as a read repair, is deferred to {@link EventualReads}. Thread-safe.
 */
public final class PackedEventualGets {
  /**
   * A smaller pack saves too little to risk a wide-area round trip for keys that it then defers.
   */
  private static final int DISTANT_KEYS_MIN = 8;

  private final SliceQuorums quorum;
  private final Placements placements;
  private final ClockSkew skew;
  private final StalenessChecks checks;
  private final RowBudget budget;

  public PackedEventualGets(
      SliceQuorums quorum,
      Placements placements,
      ClockSkew skew,
      StalenessChecks checks,
      RowBudget budget) {
    this.quorum = quorum;
    this.placements = placements;
    this.skew = skew;
    this.checks = checks;
    this.budget = budget;
  }

  /** Divides a pack that {@code PackingRules} allows by replica set and quorum. */
  public List<Subpack<PackedGetsResponse>> getAll(EventualContext context, PackedGets gets) {
    Level level = EventualReads.level(context);
    List<ReplicaKey> keys = context.keys(gets.getKeysList());
    return ReplicaGroups.divide(
        context,
        keys,
        PackedGetsResponse.ALL_DEFERRED,
        set -> {
          SessionGroups groups = new SessionGroups(context, level, set.select(keys));
          for (int i = 0; i < set.size(); i++) {
            int position = set.get(i);
            groups.add(
                position,
                keys.get(position),
                gets.getSessionsCount() > 0
                    ? gets.getSessions(position)
                    : context.header().getSession());
          }
          return groups.subpacks(
              (group, stages) -> new Read(context, level, group, keys).start(stages));
        });
  }

  /** One read of packed keys. Confined to one thread at a time. */
  private final class Read {
    private final QuorumRule needed;
    private final List<String> nodes;
    private final RequestQuorum rules;
    private final EventualContext context;
    private final Level level;
    private final List<ReplicaKey> keys;
    private final List<SessionFloor> floors;
    private final ClockSkew.Judge expiry = skew.expiryCheck();
    private OptionalLong sampledMillis = checks.begin();
    private final long nowMillis = skew.estimatedMillis();
    private @Nullable Stamp latest;

    Read(EventualContext context, Level level, SessionGroups.Group group, List<ReplicaKey> pack) {
      this.context = context;
      this.level = level;
      this.keys = group.positions().select(pack);
      this.floors = group.floors();
      this.rules = group.rules();
      this.needed = group.needed();
      this.nodes = needed.replicas();
    }

    CompletionStage<PackedGetsResponse> start(Stages stages) {
      if (keys.size() < DISTANT_KEYS_MIN && crossesRegions()) {
        return completedFuture(PackedGetsResponse.ALL_DEFERRED);
      }
      long deadline = context.request().deadlineNanos();
      return budget.admit(
          context.incarnation(),
          0,
          deadline,
          memory ->
              quorum
                  .timed(stages)
                  .charging(memory)
                  .readAgreed(keys, needed, deadline)
                  .thenApply(this::response));
    }

    private boolean crossesRegions() {
      String region = context.state().regionOf(context.self());
      return !region.isEmpty()
          && !needed.isMetBy(node -> context.state().regionOf(node).equals(region));
    }

    private PackedGetsResponse response(AgreedRows agreed) {
      if (placements.now().slicesChanged() != context.state().slicesChanged()) {
        return PackedGetsResponse.ALL_DEFERRED; // the quorum may not overlap the new placement
      }
      KeyRows rows = agreed.rows();
      boolean allAnswered = agreed.answered().size() == nodes.size();
      List<@Nullable GetResult> results = new ArrayList<>(rows.size());
      for (int i = 0; i < rows.size(); i++) {
        Row row = rows.row(i);
        boolean served = rows.has(i) && floors.get(i).isMetBy(row, allAnswered);
        results.add(served ? result(keys.get(i), row) : null);
      }
      return PackedGetsResponse.of(header(agreed), results);
    }

    /** Returns the result, with a version even for a dead row, or null to defer the key. */
    private @Nullable GetResult result(ReplicaKey key, @Nullable Row row) {
      if (row == null) {
        sample(key, null, 0);
        return GetResult.getDefaultInstance();
      }
      Stamp stamp = LastWriteWins.stamp(row);
      if (skew.isTooFarAhead(stamp, nowMillis)) {
        return null; // in the shared token, it would make the writes of other sessions fail
      }
      var result = GetResult.newBuilder().setVersion(EventualContext.bytes(stamp));
      try {
        if (expiry.isLive(row)) {
          result.setFound(true).setValue(row.payload()).setExpiresAtMillis(row.expiryMillis());
        }
      } catch (CapstanException untrustedClock) {
        return null; // only rows with an expiry are refused
      }
      latest = latest == null || stamp.compareTo(latest) > 0 ? stamp : latest;
      sample(key, stamp, row.payload().size());
      return result.build();
    }

    private void sample(ReplicaKey key, @Nullable Stamp stamp, int bytes) {
      if (sampledMillis.isPresent()) {
        String keyspace = context.keyspace().getName();
        checks.compare(
            new StalenessChecks.Shown(keyspace, key, stamp, sampledMillis.getAsLong()), bytes);
        sampledMillis = OptionalLong.empty();
      }
    }

    private OutcomeHeader header(AgreedRows agreed) {
      boolean onMajority = rules.settled(nodes).isMetBy(agreed.answered()::contains);
      var header = OutcomeHeader.newBuilder().setRowFloors(context.rowFloors(onMajority));
      if (latest != null) {
        header.setSession(context.seenSettled(rules.scope(), latest));
      }
      if (context.header().getWantReceipt()) {
        header.setReceipt(
            EventualReads.receipt(context, level, 0, agreed.answered(), needed.size()));
      }
      return header.build();
    }
  }
}

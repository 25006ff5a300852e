package io.capstan.server.coordinator.eventual;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.Placements;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.AgreedRows;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.session.SessionToken;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Packed gets in EVENTUAL keyspaces (quorums.md Q13). One request per replica reads all keys, and a
 * key is served if its read quorum agrees on the row. Any key that needs more, such as a read
 * repair, is deferred to {@link EventualReads}. Thread-safe.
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

  public PackedEventualGets(
      SliceQuorums quorum, Placements placements, ClockSkew skew, StalenessChecks checks) {
    this.quorum = quorum;
    this.placements = placements;
    this.skew = skew;
    this.checks = checks;
  }

  /** Reads a pack that {@code PackingRules} allows. */
  public CompletionStage<PackedGetsResponse> getAll(
      EventualContext context, List<ByteString> userKeys) {
    Level level = EventualReads.level(context);
    List<ReplicaKey> keys = new ArrayList<>(userKeys.size());
    userKeys.forEach(key -> keys.add(context.key(key)));
    if (!context.shareStableReplicas(keys)) {
      return completedFuture(PackedGetsResponse.ALL_DEFERRED);
    }
    Read read = new Read(context, level, keys);
    if (read.floor(keys.get(0)).isMetByAllOnly()) { // a read quorum would rarely suffice
      return completedFuture(PackedGetsResponse.ALL_DEFERRED);
    }
    if (keys.size() < DISTANT_KEYS_MIN && read.crossesRegions()) {
      return completedFuture(PackedGetsResponse.ALL_DEFERRED);
    }
    return quorum
        .charging(context.memory())
        .readAgreed(keys, read.needed, context.request().deadlineNanos())
        .thenApply(read::response);
  }

  /** One read of packed keys. Confined to one thread at a time. */
  private final class Read {
    final QuorumRule needed;
    private final List<String> nodes;
    private final RequestQuorum rules;
    private final EventualContext context;
    private final Level level;
    private final List<ReplicaKey> keys;
    private final SessionToken session;
    private final boolean hasFloors;
    private final ClockSkew.Judge expiry = skew.expiryCheck();
    private OptionalLong sampledMillis = checks.begin();
    private @Nullable Stamp latest;

    Read(EventualContext context, Level level, List<ReplicaKey> keys) {
      this.context = context;
      this.level = level;
      this.keys = keys;
      this.session = context.session();
      this.hasFloors = level == Level.LEVEL_SESSION && session.hasKeys();
      this.nodes = context.replicas(keys.get(0).slice());
      this.rules = RequestQuorum.ofRead(context, level, session);
      this.needed = rules.read(nodes, context.state().hasRegions() ? earliestHorizon() : 0);
    }

    boolean crossesRegions() {
      String region = context.state().regionOf(context.self());
      return !region.isEmpty()
          && !needed.isMetBy(node -> context.state().regionOf(node).equals(region));
    }

    private long earliestHorizon() {
      return keys.stream()
          .mapToLong(key -> context.gcHorizonMillis(key.slice()))
          .min()
          .orElseThrow();
    }

    PackedGetsResponse response(AgreedRows agreed) {
      if (placements.now().slicesChanged() != context.state().slicesChanged()) {
        return PackedGetsResponse.ALL_DEFERRED; // the quorum may not overlap the new placement
      }
      KeyRows rows = agreed.rows();
      boolean allAnswered = agreed.answered().size() == nodes.size();
      List<@Nullable GetResult> results = new ArrayList<>(rows.size());
      for (int i = 0; i < rows.size(); i++) {
        Row row = rows.row(i);
        boolean served = rows.has(i) && floor(keys.get(i)).isMetBy(row, allAnswered);
        results.add(served ? result(keys.get(i), row) : null);
      }
      return PackedGetsResponse.of(header(agreed), results);
    }

    SessionFloor floor(ReplicaKey key) {
      return hasFloors ? EventualReads.floor(context, level, session, key) : SessionFloor.NONE;
    }

    /** Returns the result, with a version even for a dead row, or null to defer the key. */
    private @Nullable GetResult result(ReplicaKey key, @Nullable Row row) {
      if (row == null) {
        sample(key, null, 0);
        return GetResult.getDefaultInstance();
      }
      Stamp stamp = LastWriteWins.stamp(row);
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

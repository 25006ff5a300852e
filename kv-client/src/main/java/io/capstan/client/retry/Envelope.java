package io.capstan.client.retry;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.Affinity;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.FragmentParser;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.InDoubtRows;
import io.capstan.client.session.Stamps;
import io.capstan.client.transport.AttemptHeader;
import io.capstan.protocol.Feature;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.OperationTraits.Effect;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import io.capstan.v1.Receipt;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Shard;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Builds attempt headers and resolves a request's session and replica affinity. Thread-safe. */
final class Envelope {
  /** Expected delay between the commit of a write and its application on followers. */
  static final long FOLLOWER_LAG_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final HeldToken defaultToken;
  private final Ticker ticker;
  private final SharedHeaders headers = new SharedHeaders();
  private final FragmentParser fragments = new FragmentParser();

  /** The client's region, or an empty string. */
  private final String region;

  Envelope(HeldToken defaultToken, Ticker ticker, String region) {
    this.region = region;
    this.ticker = ticker;
    this.defaultToken = defaultToken;
  }

  HeldToken token(Request request) {
    return request.session().orElse(defaultToken);
  }

  /**
   * Returns the stamp shared by all attempts of a write in an EVENTUAL keyspace.
   *
   * @param isLater whether the latest stamp was first read from a majority of replicas
   */
  Identity.Stamped stamped(ClusterView view, Request request, Stamps stamps, boolean isLater) {
    HeldToken token = token(request);
    // Read this first, so that the new stamp is later than the seen version.
    ByteString seen = SeenRows.before(token, view, request);
    return new Identity.Stamped(stamps.next(token), isLater, seen);
  }

  /**
   * Updates the request's session from a response, and returns true if it may have keys to settle.
   */
  boolean answered(@Nullable ClusterView view, Request request, ResponseFrame.Item answer) {
    HeldToken token = token(request);
    ByteString version = SeenRows.version(answer.getOutcome());
    if (answer.getHeader().hasRowFloors() && version.isEmpty()) {
      return false; // the header describes only the pack's other rows
    }
    token.merge(answer.getHeader(), fragments);
    if (view != null) {
      SeenRows.note(token, view, request, answer);
    }

    if (answer.getHeader().hasRowFloors()) {
      Operation operation = request.operation();
      ByteString key =
          operation.hasPut() ? operation.getPut().getKey() : operation.getGet().getKey();
      return token.mergeRow(answer.getHeader().getRowFloors(), key, version);
    }
    return !SeenRows.areSettled(answer);
  }

  /** Records that a shard has just acknowledged a write of the request's session. */
  void wrote(Request request, int shard) {
    token(request).recentWrites().add(shard, ticker.nanos());
  }

  /**
   * Makes the session read a transaction's rows at level STRONG, until the returned action runs.
   */
  Runnable markInDoubt(@Nullable ClusterView view, Request request) {
    // A keyspace with history refuses writes across shards.
    return view == null
            || view.keyspace(request.header().getKeyspace())
                .filter(Keyspace::hasHistory)
                .isPresent()
        ? () -> {}
        : token(request).markInDoubt(view.newSession(), RowBuckets.writtenBy(request));
  }

  /** Returns true for a SESSION read that must be sent at level STRONG. */
  boolean needsStrong(ClusterView view, Request request) {
    return readsInDoubt(request)
        && !view.isEventual(request.header().getKeyspace())
        && level(view, request) == Level.LEVEL_SESSION;
  }

  static Receipt asSessionRead(Receipt receipt) {
    return receipt.toBuilder().setLevelAsked(Level.LEVEL_SESSION).build();
  }

  private boolean readsInDoubt(Request request) {
    HeldToken token = token(request);
    if (token.hasUnknownFloors()) {
      return RowBuckets.readBy(request).findAny().isPresent();
    }
    InDoubtRows rows = token.inDoubt();
    return !rows.isEmpty() && RowBuckets.readBy(request).anyMatch(rows::contains);
  }

  Affinity affinity(ClusterView view, Target target, Request request) {
    if (target.eventual()) {
      return namesRegion(view) && request.quorum(view) == Quorum.QUORUM_LOCAL_MAJORITY
          ? Affinity.OWN_REGION
          : Affinity.ANY;
    }
    if (OperationTraits.of(request.operation()).effect() != Effect.READS) {
      return Affinity.LEADER; // also for a transaction without writes, which ignores the level
    }
    return switch (level(view, request)) {
      case LEVEL_STRONG ->
          mayReadAtFollower(view, request) ? Affinity.LOCAL_VOTER : Affinity.LEADER;
      case LEVEL_BOUNDED, LEVEL_EVENTUAL -> Affinity.ANY;
      default -> sessionAffinity(view.holderOf(target), request);
    };
  }

  /**
   * Returns true if the request may use a local quorum. Any default quorum counts, because the
   * cached default may be stale.
   */
  boolean mayUseLocalQuorum(@Nullable ClusterView view, Request request) {
    Quorum quorum = request.header().getQuorum();
    return view != null
        && namesRegion(view)
        && (quorum == Quorum.QUORUM_UNSPECIFIED || quorum == Quorum.QUORUM_LOCAL_MAJORITY);
  }

  private boolean namesRegion(ClusterView view) {
    return !region.isEmpty() && view.hasRegionalQuorums();
  }

  private boolean mayReadAtFollower(ClusterView view, Request request) {
    return !region.isEmpty()
        && view.regions().size() > 1
        && Feature.FOLLOWER_READS.isIn(view.toProto())
        && OperationTraits.allowsFollowerRead(request.operation());
  }

  /** Returns whether the request can be served without the leader. */
  boolean servedByAny(ClusterView view, Target target, Request request) {
    Affinity affinity = affinity(view, target, request);
    return affinity != Affinity.LEADER && affinity != Affinity.LOCAL_VOTER;
  }

  /** Sends a SESSION read to the leader while a follower would wait for the session's own write. */
  private Affinity sessionAffinity(Shard shard, Request request) {
    HeldToken token = token(request);
    if (request.leaderFirst() || token.wantsStrong(shard.getLineage()) || readsInDoubt(request)) {
      return Affinity.LEADER;
    }
    return !request.isWatch()
            && token.recentWrites().hasAnyAfter(shard.getId(), ticker.nanos() - FOLLOWER_LAG_NANOS)
        ? Affinity.ANY_LEADER_FIRST
        : Affinity.ANY_LEADER_LAST;
  }

  /**
   * Builds the header of one attempt.
   *
   * @param limitNanos how long the node may work on the request
   */
  AttemptHeader header(
      ClusterView view,
      Target target,
      Request request,
      WriteState write,
      long limitNanos,
      boolean followerRead) {
    Identity identity = write.identity();
    OperationHeader requested = request.header();
    boolean regional =
        namesRegion(view) && (target.eventual() || mayBeEventual(view, requested.getKeyspace()));
    OperationHeader shared =
        headers.of(
            new SharedHeaders.Fields(
                requested,
                incarnation(view, requested),
                timeoutMillis(limitNanos),
                regional ? region : "",
                identity == null && needsStrong(view, request),
                followerRead,
                identity != null && write.isSingleShard()));
    return identity == null && mayBeServedAsSession(shared.getLevel())
        ? header(shared, target, floor(view, target, request), null)
        : header(shared, target, ByteString.EMPTY, identity);
  }

  private static AttemptHeader header(
      OperationHeader shared, Target target, ByteString floor, @Nullable Identity identity) {
    return new AttemptHeader(
        identity instanceof Identity.Stamped stamped ? stamped.qualify(shared) : shared,
        target.eventual() ? AttemptHeader.NO_SHARD : target.number(),
        target.range(),
        floor,
        identity instanceof Identity.Stamped stamped ? stamped.stamp() : ByteString.EMPTY,
        identity instanceof Identity.Remembered remembered ? remembered.id().toProto() : null);
  }

  private static int incarnation(ClusterView view, OperationHeader requested) {
    return requested.getKeyspaceIncarnation() != 0
        ? requested.getKeyspaceIncarnation()
        : view.keyspace(requested.getKeyspace())
            .orElse(Keyspace.getDefaultInstance())
            .getIncarnation();
  }

  private static int timeoutMillis(long nanos) {
    return (int) Math.min(Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos)), Integer.MAX_VALUE);
  }

  private static boolean mayBeEventual(ClusterView view, String keyspace) {
    return !keyspace.isEmpty() && (view.isEventual(keyspace) || view.keyspace(keyspace).isEmpty());
  }

  /**
   * Returns the session floor to send with a read. Sends all floors if the keyspace's mode is
   * uncertain, because the view lacks the keyspace or learned of it after the target was chosen,
   * and with a query, which the node may pass on to any shard.
   */
  private ByteString floor(ClusterView view, Target target, Request request) {
    HeldToken token = token(request);
    String name = request.header().getKeyspace();
    Optional<Keyspace> keyspace = view.keyspace(name);
    boolean isNew = keyspace.isEmpty() && !name.isEmpty();
    if (isNew || request.operation().hasQuery() || view.isEventual(name) != target.eventual()) {
      return token.floorOfAll();
    }
    if (keyspace.isEmpty() || !target.eventual()) {
      Shard named = view.layout().find(target.number());
      // A read of rows in doubt gets here if the cached default level, which may be stale, is not
      // SESSION.
      return named == null || readsInDoubt(request)
          ? token.floorOfAll()
          : token.floorOf(named.getLineage());
    }
    if (level(view, request) == Level.LEVEL_SESSION) {
      token.settleQueue().enable();
    }
    return floorOfRows(token, keyspace.get().getIncarnation(), request.operation());
  }

  private static ByteString floorOfRows(HeldToken token, int incarnation, Operation read) {
    return switch (OperationTraits.of(read).rows()) {
      case ONE -> token.floorOfKey(incarnation, requireNonNull(OperationTraits.onlyKey(read)));
      case BATCH -> token.floorOfKeys(incarnation, OperationTraits.keys(read));
      case RANGE, INDEXED, STEPS, IN_SHARD, NONE -> token.floorOfKeyspace(incarnation);
    };
  }

  /** Includes the unspecified level, because the cached keyspace default may be stale. */
  private static boolean mayBeServedAsSession(Level requested) {
    return requested == Level.LEVEL_SESSION || requested == Level.LEVEL_UNSPECIFIED;
  }

  private static Level level(ClusterView view, Request request) {
    Level requested = request.header().getLevel();
    if (requested != Level.LEVEL_UNSPECIFIED) {
      return requested;
    }
    Level keyspaceDefault =
        view.keyspace(request.header().getKeyspace())
            .map(keyspace -> keyspace.getOptions().getDefaultLevel())
            .orElse(Level.LEVEL_UNSPECIFIED);
    return keyspaceDefault == Level.LEVEL_UNSPECIFIED ? Level.LEVEL_SESSION : keyspaceDefault;
  }
}

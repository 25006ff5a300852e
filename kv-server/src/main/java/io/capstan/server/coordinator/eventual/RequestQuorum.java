package io.capstan.server.coordinator.eventual;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.Quorums;
import io.capstan.session.SessionToken;
import io.capstan.session.SettledScope;
import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The quorum of one request, and the scope in which its rows count as settled (quorums.md Q7,
 * regions.md Q18). Both follow from the request, never from the coordinator's own region.
 * Immutable.
 */
public final class RequestQuorum {
  private final EventualContext context;
  private final Quorum quorum;
  private final Level level;
  private final SessionToken session;
  private final SettledScope scope;

  private RequestQuorum(EventualContext context, Quorum quorum, Level level, SessionToken session) {
    this.context = context;
    this.quorum = quorum;
    this.level = level;
    this.session = session;
    this.scope =
        switch (quorum) {
          case QUORUM_LOCAL_MAJORITY -> SettledScope.region(context.header().getRegion());
          // A caller without a region may not know marks. Rows seen at ONE have their own floors.
          case QUORUM_EACH_MAJORITY, QUORUM_ONE ->
              !context.header().getRegion().isEmpty()
                      && RegionChecks.hasReadyRegion(context.state())
                  ? SettledScope.EVERY_REGION
                  : SettledScope.GLOBAL;
          default -> SettledScope.GLOBAL;
        };
  }

  public static RequestQuorum ofWrite(EventualContext context) {
    Quorum quorum = requested(context, context.keyspace().getOptions().getWriteQuorum());
    return new RequestQuorum(context, quorum, Level.LEVEL_EVENTUAL, context.state().newSession());
  }

  public static RequestQuorum ofRead(EventualContext context, Level level, SessionToken session) {
    boolean hasSettled =
        session.hasSettled(context.incarnation())
            || session.latestMark(context.incarnation()).isPresent();
    return ofRead(context, level, session, hasSettled);
  }

  /** Returns the quorum of a CRDT's read, which is always a majority at level SESSION. */
  public static RequestQuorum ofCrdtRead(
      EventualContext context, Level level, SessionToken session) {
    return ofRead(context, level, session, true);
  }

  private static RequestQuorum ofRead(
      EventualContext context, Level level, SessionToken session, boolean sessionNeedsMajority) {
    Quorum quorum = requested(context, context.keyspace().getOptions().getReadQuorum());
    boolean isMinority = quorum == Quorum.QUORUM_ONE || quorum == Quorum.QUORUM_LOCAL_MAJORITY;
    if (isMinority
        && (level == Level.LEVEL_STRONG
            || (level == Level.LEVEL_BOUNDED && context.keyspace().getLinearizableRegister()))) {
      quorum = Quorum.QUORUM_MAJORITY; // every register write reaches a majority
    } else if (quorum == Quorum.QUORUM_ONE
        && level == Level.LEVEL_SESSION
        && sessionNeedsMajority) {
      quorum = staysLocal(context, session) ? Quorum.QUORUM_LOCAL_MAJORITY : Quorum.QUORUM_MAJORITY;
    }
    return new RequestQuorum(context, quorum, level, session);
  }

  private static Quorum requested(EventualContext context, Quorum keyspaceDefault) {
    Quorum quorum = context.header().getQuorum();
    String region = context.header().getRegion();
    if (quorum == Quorum.QUORUM_UNSPECIFIED) {
      // Wherever a caller without a region is, this includes its local majority.
      quorum =
          keyspaceDefault == Quorum.QUORUM_LOCAL_MAJORITY && region.isEmpty()
              ? Quorum.QUORUM_EACH_MAJORITY
              : keyspaceDefault;
    }
    RegionChecks.require(context.state(), quorum, region);
    return quorum;
  }

  /** Returns true if the keyspace or the session already relies on the caller's region. */
  private static boolean staysLocal(EventualContext context, SessionToken session) {
    String region = context.header().getRegion();
    return RegionChecks.isReady(context.state(), region)
        && switch (context.keyspace().getOptions().getWriteQuorum()) {
          case QUORUM_ONE, QUORUM_LOCAL_MAJORITY, QUORUM_EACH_MAJORITY -> true;
          default ->
              session
                  .settledInRegions(context.incarnation())
                  .containsKey(SettledScope.region(region));
        };
  }

  public SettledScope scope() {
    return scope;
  }

  /** Returns the quorum of a write in one replica set, or throws if it is below min_write. */
  public QuorumRule write(List<String> replicas) {
    QuorumRule needed = base(replicas);
    int minWrite = context.keyspace().getOptions().getMinWrite();
    if (needed.size() < minWrite) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the write would wait for %d of %d replicas; keyspace '%s' requires at least %d (min_write)"
              .formatted(needed.size(), replicas.size(), context.keyspace().getName(), minWrite));
    }
    return needed;
  }

  public QuorumRule read(int slice) {
    return read(context.replicas(slice), context.gcHorizonMillis(slice));
  }

  /**
   * Returns the quorum of a read. BOUNDED must overlap every write quorum, and SESSION the majority
   * that stores each settled row that the session has seen.
   *
   * @param horizonMillis the slice's GC cutoff, before which marks have lapsed
   */
  QuorumRule read(List<String> replicas, long horizonMillis) {
    QuorumRule needed = base(replicas);
    if (level == Level.LEVEL_BOUNDED && !context.keyspace().getLinearizableRegister()) {
      int minWrite = Math.max(1, context.keyspace().getOptions().getMinWrite());
      return needed.and(QuorumRule.of(replicas, Quorums.overlapping(replicas.size(), minWrite)));
    }
    return level == Level.LEVEL_SESSION ? withSessionScopes(needed, horizonMillis) : needed;
  }

  private QuorumRule withSessionScopes(QuorumRule base, long horizonMillis) {
    Predicate<Stamp> isRecent = stamp -> stamp.time().millis() >= horizonMillis;
    List<String> replicas = base.replicas();
    int keyspace = context.incarnation();
    QuorumRule needed = base;
    if (base.isRegional()
        && session.hasSettled(keyspace)
        && session.latestSettled(keyspace).or(session::evicted).filter(isRecent).isPresent()) {
      needed = needed.and(QuorumRule.majority(replicas));
    }
    for (Map.Entry<SettledScope, Stamp> mark : session.settledInRegions(keyspace).entrySet()) {
      // The base is a majority in the request's own scope, which also finds rows of every region.
      boolean isCovered =
          mark.getKey().equals(scope) || mark.getKey().equals(SettledScope.EVERY_REGION);
      if (!isCovered && isRecent.test(mark.getValue())) {
        needed = needed.and(majorityOf(mark.getKey(), replicas));
      }
    }
    return session.evictedMarks().filter(isRecent).isPresent()
        ? needed.and(eachMajority(replicas))
        : needed;
  }

  /** Returns a region's majority, or the global one, to which a retired region hands its rows. */
  private QuorumRule majorityOf(SettledScope region, List<String> replicas) {
    return replicas.stream()
        .map(context.state()::regionOf)
        .filter(name -> SettledScope.region(name).equals(region))
        .findFirst()
        .map(name -> QuorumRule.majorityIn(name, replicas, context.state()::regionOf))
        .orElseGet(() -> QuorumRule.majority(replicas));
  }

  /** Returns the replicas that must have a row for it to be settled in the request's scope. */
  public QuorumRule settled(List<String> replicas) {
    if (scope.equals(SettledScope.GLOBAL)) {
      return QuorumRule.majority(replicas);
    }
    return scope.equals(SettledScope.EVERY_REGION)
        ? eachMajority(replicas)
        : localMajority(replicas);
  }

  private QuorumRule base(List<String> replicas) {
    return switch (quorum) {
      case QUORUM_ONE -> QuorumRule.of(replicas, 1);
      case QUORUM_UNSPECIFIED, QUORUM_MAJORITY -> QuorumRule.majority(replicas);
      case QUORUM_ALL -> QuorumRule.all(replicas);
      case QUORUM_LOCAL_MAJORITY -> localMajority(replicas);
      case QUORUM_EACH_MAJORITY -> eachMajority(replicas);
      case UNRECOGNIZED ->
          throw CapstanException.of(
              Failure.INVALID_ARGUMENT,
              "unknown quorum; expected one of ONE, MAJORITY, ALL, LOCAL_MAJORITY and EACH_MAJORITY");
    };
  }

  private QuorumRule eachMajority(List<String> replicas) {
    return QuorumRule.eachMajority(replicas, context.state()::regionOf);
  }

  private QuorumRule localMajority(List<String> replicas) {
    String region = context.header().getRegion();
    QuorumRule local = QuorumRule.majorityIn(region, replicas, context.state()::regionOf);
    if (!local.isAttainable()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "none of the replicas %s is in region '%s'; use quorum majority, and see kv admin replication"
              .formatted(replicas, region));
    }
    return local;
  }
}

package io.capstan.client.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeySlices;
import io.capstan.ring.ShardLayout;
import io.capstan.session.KeyId;
import io.capstan.session.SessionToken;
import io.capstan.session.UnsettledFloors;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.RowFloors;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The mutable token of a session. Every response advances it, and every SESSION read sends part of
 * it.
 *
 * <p>The floors of unsettled rows are kept apart from the token, by keyspace. A read carries only
 * those of its own keyspace.
 *
 * <p>Thread-safe. Floors move between the token and the unsettled rows under the latter's monitor,
 * so a reader always finds a floor in one of the two.
 */
public final class HeldToken {
  private static final SessionToken UNBOUND = SessionToken.empty(0);
  private static final int CLAIMS_MAX = 256;

  private final AtomicReference<@Nullable SessionToken> token;
  private final UnsettledRows unsettled;
  private final RecentWrites recentWrites;
  private final SettleQueue settleQueue;
  private final SeenVersions versions = new SeenVersions();
  private final InDoubtRows inDoubt = new InDoubtRows();
  private final Map<Long, Projection> projections = new ConcurrentHashMap<>();
  private volatile @Nullable KeyspaceProjection lastProjection;
  private volatile OutcomeHeader lastMerged = OutcomeHeader.getDefaultInstance();

  public HeldToken(Optional<SessionToken> initial) {
    this(new AtomicReference<>(), new UnsettledRows(), new RecentWrites(), CLAIMS_MAX);
    initial.ifPresent(this::merge);
  }

  private HeldToken(
      AtomicReference<@Nullable SessionToken> token,
      UnsettledRows unsettled,
      RecentWrites recentWrites,
      int claimsMax) {
    this.recentWrites = recentWrites;
    this.settleQueue = new SettleQueue(claimsMax);
    this.token = token;
    this.unsettled = unsettled;
  }

  /** Returns a session that shares this one's floors but has its own {@link #lastSeen}. */
  public HeldToken sharingFloors() {
    return new HeldToken(token, unsettled, recentWrites, CLAIMS_MAX);
  }

  /**
   * Returns a session like {@link #sharingFloors} whose reads start no further background reads.
   */
  public HeldToken forBackgroundRead() {
    return new HeldToken(token, unsettled, recentWrites, 0);
  }

  public RecentWrites recentWrites() {
    return recentWrites;
  }

  public InDoubtRows inDoubt() {
    return inDoubt;
  }

  /**
   * Adds rows to {@link #inDoubt}, and returns the action that removes them.
   *
   * @param newSession an empty token of the rows' cluster, which an exported token must identify
   */
  public Runnable markInDoubt(SessionToken newSession, Set<InDoubtRows.Bucket> rows) {
    token.compareAndSet(null, newSession);
    return inDoubt.add(rows);
  }

  /** Returns true if the session resumed from a token that was exported with rows in doubt. */
  public boolean hasUnknownFloors() {
    return held().hasUnknownFloors();
  }

  public SettleQueue settleQueue() {
    return settleQueue;
  }

  /** The cached floor of a read in an EVENTUAL keyspace, which is the same for all settled keys. */
  private record KeyspaceProjection(
      SessionToken whole, int keyspace, UnsettledFloors floors, ByteString bytes) {}

  /** The cached projection of a token onto one Raft group. */
  private record Projection(SessionToken whole, ByteString bytes) {}

  /** Returns the current token, which is empty and bound to no cluster until the first merge. */
  public SessionToken current() {
    // Checked first, because a settled transaction adds its floors before it removes its rows.
    boolean anyInDoubt = !inDoubt.isEmpty();
    synchronized (unsettled) {
      return (anyInDoubt ? held().withUnknownFloors() : held()).withUnsettled(unsettled.all());
    }
  }

  private SessionToken held() {
    SessionToken held = token.get();
    return held == null ? UNBOUND : held;
  }

  /**
   * Checks that the token belongs to a cluster, before anything is sent to it.
   *
   * @param newSession an empty token of that cluster
   * @throws io.capstan.error.CapstanException TOKEN_FOREIGN if the token belongs to another cluster
   */
  public void requireOf(SessionToken newSession) {
    SessionToken held = token.get();
    if (held != null) {
      newSession.checkNotForeign(held);
    }
  }

  /** Raises the floors to those of {@code other}. An empty token of any cluster is ignored. */
  public void merge(SessionToken other) {
    if (other.hasKeys()) {
      synchronized (unsettled) {
        mergeIntoToken(other.withoutUnsettled());
        other.unsettled().forEach(unsettled::add);
      }
    } else if (!other.isEmpty()) {
      mergeIntoToken(other);
    }
  }

  /** Like {@link #merge(SessionToken)}, but avoids contention if the floors are already as high. */
  public void mergeIfHigher(SessionToken other) {
    SessionToken held = token.get();
    if (held == null || (!other.isEmpty() && !held.merge(other).equals(held))) {
      merge(other);
    }
  }

  private void mergeIntoToken(SessionToken other) {
    token.updateAndGet(held -> held == null ? other : held.merge(other));
  }

  /** Raises the floors to those of a serialized token. Empty bytes are ignored. */
  public void merge(ByteString answer) {
    if (!answer.isEmpty()) {
      merge(SessionToken.parse(answer.toByteArray()));
    }
  }

  /** Raises the floors to those in a response header. */
  public void merge(OutcomeHeader answer) {
    merge(answer, new FragmentParser());
  }

  /** Like {@link #merge(OutcomeHeader)}, with a parser that the sessions of a client share. */
  public void merge(OutcomeHeader answer, FragmentParser parser) {
    ByteString session = answer.getSession();
    if (session.isEmpty() || addsNothingTo(lastMerged, answer)) {
      return;
    }
    SessionToken seen = parser.parse(session);
    if (answer.hasUnsettled()) {
      ByteString unsettledBytes = answer.getUnsettled();
      mergeRows(
          seen,
          unsettledBytes.isEmpty()
              ? SessionToken.empty(seen.clusterFingerprint())
              : SessionToken.parse(unsettledBytes.toByteArray()),
          answer.getCrdt());
    } else {
      merge(seen); // the node does not report unsettled rows
    }
    lastMerged = answer;
  }

  /**
   * Records the row of a packed get or put. The response's header must be merged first.
   *
   * @return false if the row gives no reason to settle any key
   */
  public boolean mergeRow(RowFloors floors, ByteString key, ByteString version) {
    if (floors.getSettled() && unsettled.latestStamp() == null) {
      return false; // the session has never had a row to remove
    }
    if (!(Version.parse(version.toByteArray()) instanceof Stamp stamp)) {
      throw CapstanException.of(Failure.MALFORMED_FRAME, "a row's version is not a stamp");
    }
    int keyspace = floors.getKeyspaceIncarnation();
    synchronized (unsettled) {
      if (floors.getSettled()) {
        unsettled.removeThrough(id(keyspace, key), stamp);
        return false;
      }
      if (unsettled.isRedundant(keyspace, stamp)) {
        return settleQueue.isEnabled(); // the full table needs room
      }
      unsettled.add(id(keyspace, key), stamp);
      return true;
    }
  }

  /** Merges the rows of a response, of which the unsettled ones may not be on a majority. */
  private void mergeRows(SessionToken seen, SessionToken unsettledRows, boolean crdt) {
    Map<Integer, UnsettledFloors> floors = unsettledRows.unsettled();
    // A response is about one keyspace. If its listed rows name that keyspace, the stamp that a
    // large batch has evicted binds no other.
    SessionToken rest =
        floors.isEmpty()
            ? unsettledRows.withoutUnsettled()
            : SessionToken.empty(seen.clusterFingerprint());
    synchronized (unsettled) {
      // Merge even if no row is settled: SESSION reads then query a majority and add no more.
      token.updateAndGet(held -> (held == null ? rest : held.merge(rest)).mergeSettled(seen));
      // A later version of a CRDT does not imply the earlier ones.
      seen.stamps().forEach(crdt ? unsettled::removeExact : unsettled::removeThrough);
      floors.forEach((keyspace, rows) ->
          unsettled.add(
              keyspace, new UnsettledFloors(rows.exact(), unsettledRows.evicted()), crdt));
    }
  }

  private static boolean addsNothingTo(OutcomeHeader last, OutcomeHeader answer) {
    return !answer.getCrdt()
        && answer.getSession().equals(last.getSession())
        && answer.hasUnsettled() == last.hasUnsettled()
        && answer.getUnsettled().equals(last.getUnsettled());
  }

  /**
   * Binds the session to a cluster, after which tokens of other clusters are rejected.
   *
   * @param newSession an empty token of that cluster
   * @throws io.capstan.error.CapstanException TOKEN_FOREIGN if the current token belongs to another
   *     cluster
   */
  public void bindTo(SessionToken newSession) {
    token.accumulateAndGet(
        newSession, (held, empty) -> held == null || empty == null ? empty : empty.merge(held));
  }

  /** Returns the floor to send with a read of a Raft group, or empty if there is none. */
  @SuppressWarnings("ReferenceEquality") // a false mismatch only recomputes the projection
  public ByteString floorOf(long lineage) {
    SessionToken held = token.get();
    if (held == null) {
      return ByteString.EMPTY;
    }
    Projection made = projections.get(lineage);
    if (made == null || made.whole != held) {
      SessionToken part = held.projectStrong(lineage);
      made = new Projection(held, bytes(part));
      if (projections.size() > ShardLayout.SHARDS_MAX) {
        projections.clear(); // some of the groups have been removed
      }
      projections.put(lineage, made);
    }
    return made.bytes;
  }

  /** Returns the floor for a read of one EVENTUAL key, or empty if there is none. */
  public ByteString floorOfKey(int keyspaceIncarnation, ByteString key) {

    return floorsIn(keyspaceIncarnation, () -> unsettled.ofKey(keyspaceIncarnation, key));
  }

  /** Returns the floors to send with a read of several keys in an EVENTUAL keyspace. */
  public ByteString floorOfKeys(int keyspaceIncarnation, List<ByteString> keys) {
    List<Long> hashes =
        keys.stream().map(key -> KeySlices.sessionHash(keyspaceIncarnation, key)).toList();
    return floorsIn(keyspaceIncarnation, () -> unsettled.of(keyspaceIncarnation, hashes));
  }

  /** Returns the floors to send with a scan of an EVENTUAL keyspace, or empty if there are none. */
  public ByteString floorOfKeyspace(int keyspaceIncarnation) {
    return floorsIn(keyspaceIncarnation, () -> unsettled.of(keyspaceIncarnation));
  }

  @SuppressWarnings("ReferenceEquality") // a false mismatch only recomputes the projection
  private ByteString floorsIn(int keyspaceIncarnation, Supplier<UnsettledFloors> rows) {
    SessionToken held;
    UnsettledFloors floors;
    synchronized (unsettled) {
      held = held();
      floors = rows.get();
    }
    KeyspaceProjection made = lastProjection;
    if (made == null
        || made.whole != held
        || made.keyspace != keyspaceIncarnation
        || !made.floors.equals(floors)) {
      ByteString bytes = bytes(held.projectKeyspace(keyspaceIncarnation, floors));
      made = new KeyspaceProjection(held, keyspaceIncarnation, floors, bytes);
      lastProjection = made;
    }
    return made.bytes;
  }

  /** Returns the key's stamp if this process saw a version that may not be on a majority. */
  public Optional<Stamp> unsettled(int keyspaceIncarnation, ByteString key) {
    KeyId id = id(keyspaceIncarnation, key);
    synchronized (unsettled) {
      return unsettled.get(id);
    }
  }

  /** Returns true if the session has used a keyspace from a region (regions.md Q18). */
  public boolean hasMarks(int keyspaceIncarnation) {
    return held().latestMark(keyspaceIncarnation).isPresent();
  }

  /** Forgets an unsettled row whose tombstone all replicas have garbage-collected. */
  public void purged(int keyspaceIncarnation, ByteString key, Stamp stamp) {
    synchronized (unsettled) {
      unsettled.removeThrough(id(keyspaceIncarnation, key), stamp);
    }
  }

  private static KeyId id(int keyspaceIncarnation, ByteString key) {
    return new KeyId(keyspaceIncarnation, KeySlices.sessionHash(keyspaceIncarnation, key));
  }

  /** Returns all floors, for a read whose target is uncertain, or empty if there are none. */
  public ByteString floorOfAll() {
    return bytes(current());
  }

  /** Returns the latest stamp that the session has seen in any EVENTUAL keyspace. */
  public Optional<Stamp> latestStamp() {
    Stamp ofRows = unsettled.latestStamp();
    Stamp ofToken = held().latestStamp().orElse(null);
    return Optional.ofNullable(ofToken == null ? ofRows : KeyspaceFloors.later(ofRows, ofToken));
  }

  /** Records a version that the session read or wrote in an EVENTUAL keyspace. */
  public void saw(int keyspaceIncarnation, ByteString key, Stamp version) {
    versions.add(keyspaceIncarnation, key, version);
  }

  /** Returns the latest version passed to {@link #saw} in this process, unless it was evicted. */
  public Optional<Stamp> lastSeen(int keyspaceIncarnation, ByteString key) {
    return versions.last(keyspaceIncarnation, key);
  }

  private static ByteString bytes(SessionToken part) {
    return part.isEmpty() ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(part.toBytes());
  }

  /** Returns whether the token dropped this group's exact floor, so reads must be STRONG. */
  public boolean wantsStrong(long lineage) {
    SessionToken held = token.get();
    return held != null && held.strongFloor(lineage) == SessionToken.READ_STRONG;
  }
}

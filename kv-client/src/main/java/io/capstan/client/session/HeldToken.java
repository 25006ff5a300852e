package io.capstan.client.session;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.session.KeyId;
import io.capstan.session.SessionToken;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The client's session token: raised by every answer, read by every SESSION read.
 *
 * <p>Thread safety: safe for use by several threads. Floors move between the token and the
 * unsettled rows under the monitor of the latter, so that a reader finds them in one of the two.
 */
public final class HeldToken {
  private static final SessionToken OF_NO_CLUSTER = SessionToken.empty(0);

  private final AtomicReference<@Nullable SessionToken> token;
  private final UnsettledRows unsettled;
  private final SettleQueue settleQueue = new SettleQueue();
  private final SeenVersions versions = new SeenVersions();
  private final Map<Long, Projection> projections = new ConcurrentHashMap<>();
  private volatile OutcomeHeader lastMerged = OutcomeHeader.getDefaultInstance();
  private volatile @Nullable Latest latest;

  public HeldToken(Optional<SessionToken> initial) {
    this(new AtomicReference<>(), new UnsettledRows());
    initial.ifPresent(this::merge);
  }

  private HeldToken(AtomicReference<@Nullable SessionToken> token, UnsettledRows unsettled) {
    this.token = token;
    this.unsettled = unsettled;
  }

  /** A session with the same floors, now and later, but with its own {@link #lastSeen}. */
  public HeldToken sharingFloors() {
    return new HeldToken(token, unsettled);
  }

  public SettleQueue settleQueue() {
    return settleQueue;
  }

  /** One group's part of a token, and the token that it was made from. */
  private record Projection(SessionToken whole, ByteString bytes) {}

  /** A token and its latest stamp. */
  private record Latest(SessionToken whole, Optional<Stamp> stamp) {}

  /** Of no cluster, and empty, until something was merged. */
  public SessionToken current() {
    synchronized (unsettled) {
      // One more than fits: the token evicts it, and its stamp then covers all older ones.
      return held().withStamps(unsettled.latest(SessionToken.KEYS_MAX + 1));
    }
  }

  private SessionToken held() {
    SessionToken held = token.get();
    return held == null ? OF_NO_CLUSTER : held;
  }

  /**
   * Refuses a cluster that the token is not of, before anything is sent there.
   *
   * @param newSession the token of a session that has seen nothing of the cluster
   * @throws io.capstan.error.CapstanException TOKEN_FOREIGN
   */
  public void requireOf(SessionToken newSession) {
    SessionToken held = token.get();
    if (held != null) {
      newSession.checkNotForeign(held);
    }
  }

  /** Raises the floors. An empty token raises none, whatever its cluster. */
  public void merge(SessionToken other) {
    if (!other.isEmpty()) {
      token.accumulateAndGet(
          other, (held, added) -> held == null || added == null ? added : held.merge(added));
    }
  }

  /** Raises the floors to what an answer carried; empty bytes raise none. */
  public void merge(ByteString answer) {
    if (!answer.isEmpty()) {
      merge(SessionToken.parse(answer.toByteArray()));
    }
  }

  /** Raises the floors to what an answer carried. */
  public void merge(OutcomeHeader answer) {
    ByteString session = answer.getSession();
    if (session.isEmpty() || addsNothingTo(lastMerged, answer)) {
      return;
    }
    if (answer.hasUnsettled()) {
      SessionToken seen = SessionToken.parse(session.toByteArray());
      ByteString few = answer.getUnsettled();
      mergeRows(
          seen,
          few.isEmpty()
              ? SessionToken.empty(seen.clusterFingerprint())
              : SessionToken.parse(few.toByteArray()));
    } else {
      merge(session); // of a node that does not tell
    }
    lastMerged = answer;
  }

  /** Takes in the rows of an answer, of which some may be on fewer than a majority of replicas. */
  private void mergeRows(SessionToken seen, SessionToken onFew) {
    synchronized (unsettled) {
      SessionToken rest = onFew.withoutStamps();
      // Also when none is settled: SESSION reads then ask a majority, and add no unsettled rows.
      token.updateAndGet(held -> (held == null ? rest : held.merge(rest)).mergeSettled(seen));
      seen.stamps().forEach(unsettled::removeThrough);
      onFew.stamps().forEach(unsettled::add);
      Map<KeyId, Stamp> excess = unsettled.takeExcess();
      token.updateAndGet(held -> requireNonNull(held).withStamps(excess));
    }
  }

  private static boolean addsNothingTo(OutcomeHeader last, OutcomeHeader answer) {
    return answer.getSession().equals(last.getSession())
        && answer.hasUnsettled() == last.hasUnsettled()
        && answer.getUnsettled().equals(last.getUnsettled());
  }

  /**
   * Fixes the cluster: from now on tokens of others are refused.
   *
   * @param newSession the token of a session that has seen nothing of the cluster
   * @throws io.capstan.error.CapstanException TOKEN_FOREIGN if the present token is of another one
   */
  public void bindTo(SessionToken newSession) {
    token.accumulateAndGet(
        newSession, (held, mine) -> held == null || mine == null ? mine : mine.merge(held));
  }

  /** What a read of this group must send; empty: it may be answered by any state. */
  @SuppressWarnings("ReferenceEquality") // an equal token that is another object costs a projection
  public ByteString floorOf(long lineage) {
    SessionToken held = token.get();
    if (held == null) {
      return ByteString.EMPTY;
    }
    Projection made = projections.get(lineage);
    if (made == null || made.whole != held) {
      SessionToken part = held.projectStrong(lineage);
      made = new Projection(held, bytes(part));
      projections.put(lineage, made);
    }
    return made.bytes;
  }

  /** What a read of one key of an EVENTUAL keyspace must send; empty: any state will do. */
  public ByteString floorOfKey(int keyspaceIncarnation, ByteString key) {
    KeyId id = id(keyspaceIncarnation, key);
    return floorsOf(List.of(id), held -> held.projectKey(keyspaceIncarnation, id.keyHash()));
  }

  /** The same for a read of several keys. */
  public ByteString floorOfKeys(int keyspaceIncarnation, List<ByteString> keys) {
    return floorsOf(
        keys.stream().map(key -> id(keyspaceIncarnation, key)).toList(), SessionToken::projectKeys);
  }

  /** What a scan of an EVENTUAL keyspace must send; empty: any state will do. */
  public ByteString floorOfKeys() {
    return bytes(current().projectKeys());
  }

  private ByteString floorsOf(List<KeyId> keys, UnaryOperator<SessionToken> projection) {
    SessionToken held;
    Map<KeyId, Stamp> exact;
    synchronized (unsettled) {
      held = held();
      exact = unsettled.of(keys);
    }
    return held.hasStamps() ? bytes(projection.apply(held).withStamps(exact)) : ByteString.EMPTY;
  }

  /** The stamp of the key, if this process has seen a row of it that a majority may lack. */
  public Optional<Stamp> unsettled(int keyspaceIncarnation, ByteString key) {
    KeyId id = id(keyspaceIncarnation, key);
    synchronized (unsettled) {
      return Optional.ofNullable(unsettled.of(List.of(id)).get(id));
    }
  }

  /** Forgets an unsettled row that all replicas have purged. */
  public void purged(int keyspaceIncarnation, ByteString key, Stamp stamp) {
    synchronized (unsettled) {
      unsettled.removeThrough(id(keyspaceIncarnation, key), stamp);
    }
  }

  private static KeyId id(int keyspaceIncarnation, ByteString key) {
    return new KeyId(keyspaceIncarnation, Token.of(key.toByteArray()));
  }

  /** What a read must send of which it is not known where it belongs; empty: any state will do. */
  public ByteString floorOfAll() {
    return bytes(current());
  }

  /** The latest stamp of an EVENTUAL keyspace that was seen. */
  @SuppressWarnings("ReferenceEquality") // an equal token that is another object costs a search
  public Optional<Stamp> latestStamp() {
    SessionToken held = token.get();
    if (held == null || !held.hasStamps()) {
      return Optional.empty();
    }
    Latest known = latest;
    if (known == null || known.whole != held) {
      known = new Latest(held, held.latestStamp());
      latest = known;
    }
    return known.stamp;
  }

  /** Notes the version of a row in an EVENTUAL keyspace that the session was shown, or wrote. */
  public void saw(int keyspaceIncarnation, ByteString key, Stamp version) {
    versions.add(keyspaceIncarnation, key, version);
  }

  /** The latest of those; empty also when that was long ago, or in another process. */
  public Optional<Stamp> lastSeen(int keyspaceIncarnation, ByteString key) {
    return versions.last(keyspaceIncarnation, key);
  }

  private static ByteString bytes(SessionToken part) {
    return part.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(part.toBytes());
  }

  /** Whether the token only knows that it saw something of this group. */
  public boolean wantsStrong(long lineage) {
    SessionToken held = token.get();
    return held != null && held.strongFloor(lineage) == SessionToken.READ_STRONG;
  }
}

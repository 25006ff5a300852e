package io.capstan.server.coordinator.crdt;

import com.google.protobuf.ByteString;
import io.capstan.protocol.Feature;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.RequestQuorum;
import io.capstan.session.SessionToken;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.Stamp;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** The session token fragments in responses about a CRDT (quorums.md Q7). */
final class CrdtTokens {
  private CrdtTokens() {}

  /**
   * Returns a header with the tokens of a read or an update.
   *
   * @param key the key of the state row
   * @param progress the result of {@link #progress}
   * @param floor the floor that the response adds or, if it is settled, removes. A settled update
   *     removes none, because it says nothing about the session's other updates
   */
  static OutcomeHeader.Builder header(
      EventualContext context,
      ByteString key,
      SessionToken progress,
      Optional<Stamp> floor,
      boolean settled) {
    SessionToken none = context.state().newSession();
    SessionToken ofKey = floor.map(stamp -> context.seen(key, stamp)).orElse(none);
    SessionToken seen = ofKey.merge(progress);
    OutcomeHeader.Builder header = OutcomeHeader.newBuilder();
    if (!seen.isEmpty()) {
      header
          .setCrdt(true)
          .setSession(ByteString.copyFrom(seen.toBytes()))
          .setUnsettled(
              settled || ofKey.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(ofKey.toBytes()));
    }
    return header;
  }

  /**
   * Returns the session's time and the mark of the state's scope, which a later local read needs
   * even if that scope is global. The mark of a settled state also stands for the time, because a
   * separate one makes writes with an earlier idempotency key read all replicas.
   *
   * @param latest the stamp that the session's later writes must follow
   * @param updated the time of the state's latest update
   */
  static SessionToken progress(
      EventualContext context,
      RequestQuorum quorum,
      Optional<Stamp> latest,
      Optional<Stamp> updated,
      boolean settled) {
    SessionToken none = context.state().newSession();
    SessionToken time = latest.map(none::withTime).orElse(none);
    if (!context.state().supports(Feature.REGIONS)) {
      return time;
    }
    SessionToken base = settled && canSettle(context) ? none : time;
    return Stream.concat(latest.stream(), updated.stream())
        .max(Comparator.naturalOrder())
        .map(stamp -> base.withSettled(context.incarnation(), quorum.scope(), stamp))
        .orElse(base);
  }

  /** Returns true if a row that a majority has counts as settled in the request's keyspace. */
  static boolean canSettle(EventualContext context) {
    return context.keyspace().getOptions().getSyncIntervalMillis() == 0;
  }
}

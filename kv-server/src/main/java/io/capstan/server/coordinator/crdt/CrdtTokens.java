package io.capstan.server.coordinator.crdt;

import com.google.protobuf.ByteString;
import io.capstan.protocol.Feature;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.RequestQuorum;
import io.capstan.session.SessionToken;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.Stamp;
import java.util.Optional;

/** The session token fragments in responses about a CRDT (quorums.md Q7). */
final class CrdtTokens {
  private CrdtTokens() {}

  /**
   * Returns a header with the tokens of a read or an update.
   *
   * @param key the key of the state row
   * @param latest the stamp that the session's later writes must follow
   * @param mark records the scope in which the state is settled, and may be empty
   * @param floor the floor that the response adds or, if it is settled, removes. A settled update
   *     removes none, because it says nothing about the session's other updates
   */
  static OutcomeHeader.Builder header(
      EventualContext context,
      ByteString key,
      Optional<Stamp> latest,
      SessionToken mark,
      Optional<Stamp> floor,
      boolean settled) {
    SessionToken none = context.state().newSession();
    SessionToken ofKey = floor.map(stamp -> context.seen(key, stamp)).orElse(none);
    SessionToken seen = latest.map(ofKey::withTime).orElse(ofKey).merge(mark);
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

  /** Returns the record of a state's scope. A later local read needs it even for the global one. */
  static SessionToken mark(EventualContext context, RequestQuorum quorum, Optional<Stamp> updated) {
    SessionToken none = context.state().newSession();
    return updated
        .filter(stamp -> context.state().supports(Feature.REGIONS))
        .map(stamp -> none.withSettled(context.incarnation(), quorum.scope(), stamp))
        .orElse(none);
  }

  /** Returns true if a row that a majority has counts as settled in the request's keyspace. */
  static boolean canSettle(EventualContext context) {
    return context.keyspace().getOptions().getSyncIntervalMillis() == 0;
  }
}

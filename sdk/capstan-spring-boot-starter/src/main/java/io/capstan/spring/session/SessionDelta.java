package io.capstan.spring.session;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The changes that one request made to a session. Applying them twice has no further effect.
 *
 * @param attributes the new values, which are empty for removed attributes
 */
record SessionDelta(
    SessionId oldId,
    SessionId newId,
    Optional<Instant> accessed,
    Optional<Duration> timeout,
    Map<String, Optional<byte[]>> attributes,
    AttributeCodec codec) {
  /** Returns false if another request has changed the ID, which revokes this request's access. */
  boolean appliesTo(SessionRow row) {
    return oldId.matches(row) || newId.matches(row);
  }

  boolean isOnlyAccess() {
    return attributes.isEmpty() && timeout.isEmpty() && oldId.equals(newId);
  }

  /** Returns true if the row needs a new TTL or index entry. */
  boolean renews(SessionRow row) {
    SessionRow next = applyTo(row);
    return !next.accessed().equals(row.accessed())
        || !next.timeout().equals(row.timeout())
        || !next.principal().equals(row.principal());
  }

  SessionRow applyTo(SessionRow row) {
    Map<String, byte[]> merged = new HashMap<>(row.attributes());
    attributes.forEach((name, value) -> merged.compute(name, (key, old) -> value.orElse(null)));
    boolean sameUser =
        Collections.disjoint(attributes.keySet(), AttributeCodec.PRINCIPAL_ATTRIBUTES);
    return new SessionRow(
        newId.secret(),
        row.created(),
        accessed.filter(time -> isDue(row, time)).orElse(row.accessed()),
        timeout.orElse(row.timeout()),
        sameUser ? row.principal() : codec.principal(merged),
        merged);
  }

  /** Ignores the sign, so that an instance whose clock is ahead cannot suspend renewals. */
  private static boolean isDue(SessionRow row, Instant access) {
    return Duration.between(row.accessed(), access).abs().compareTo(row.renewalInterval()) > 0;
  }
}

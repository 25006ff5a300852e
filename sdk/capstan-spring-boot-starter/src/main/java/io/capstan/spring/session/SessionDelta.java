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
 * @param oldAccess the last access when the request loaded the session
 * @param attributes the new values, which are empty for removed attributes
 */
record SessionDelta(
    SessionId oldId,
    SessionId newId,
    Instant oldAccess,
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

  /**
   * Returns true if the request moved the last access back, for example to end the session. A slow
   * request does not, because its access follows the one that it loaded.
   */
  boolean isBackdated() {
    return lastAccess().isBefore(oldAccess);
  }

  /** Returns true if the request made an access that the row does not have. */
  boolean isLaterThan(SessionRow row) {
    return lastAccess().isAfter(oldAccess) && lastAccess().isAfter(row.accessed());
  }

  Instant lastAccess() {
    return accessed.orElse(oldAccess);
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
        renewsAccess(row) ? lastAccess() : row.accessed(),
        timeout.orElse(row.timeout()),
        sameUser ? row.principal() : codec.principal(merged),
        merged);
  }

  private boolean renewsAccess(SessionRow row) {
    Duration lead = Duration.between(row.accessed(), lastAccess());
    if (lead.isNegative()) {
      return isBackdated();
    }
    // A new timeout counts from the exact time, because its renewal interval may be shorter.
    return timeout.filter(time -> !time.equals(row.timeout())).isPresent()
        || (accessed.isPresent() && lead.compareTo(row.renewalInterval()) > 0);
  }
}

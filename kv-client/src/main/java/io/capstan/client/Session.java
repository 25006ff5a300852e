package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.SessionText;
import io.capstan.error.CapstanException;
import io.capstan.session.SessionToken;
import java.util.Optional;

/**
 * A record of what one user has read and written, kept as floors (minimum versions) for SESSION
 * reads. Each client has a default session, and {@link Keyspace#in} selects another, such as one
 * per user of a web service. A session can be passed as text to another process, whose reads are
 * then at least as recent. Thread-safe.
 *
 * <pre>{@code
 * Session user = cookie.isEmpty() ? client.newSession() : Session.parse(cookie);
 * orders.in(user).put(key, value);
 * cookie = user.text();
 * }</pre>
 */
public final class Session {
  private final HeldToken held;

  Session(HeldToken held) {
    this.held = held;
  }

  /**
   * Resumes a session from the output of {@link #text}.
   *
   * @throws CapstanException TOKEN_MALFORMED if the text is truncated or corrupt
   */
  public static Session parse(String text) {
    return new Session(new HeldToken(Optional.of(SessionText.parse(text))));
  }

  /**
   * Returns the session's current state as URL-safe text: letters, digits, hyphens and underscores.
   */
  public String text() {
    return SessionText.of(token());
  }

  /**
   * Returns the current floors, which are empty until the first response. While the outcome of one
   * of the session's transactions is unknown, they require a leader for every SESSION read of a
   * STRONG keyspace.
   */
  public SessionToken token() {
    return held.current();
  }

  /**
   * Returns the floors sent with a read of one key in an EVENTUAL keyspace. They can be lower than
   * those of {@link #token}, which tracks only a few keys exactly.
   */
  public SessionToken tokenOfKey(int keyspaceIncarnation, byte[] key) {
    ByteString floors = held.floorOfKey(keyspaceIncarnation, ByteString.copyFrom(key));
    return floors.isEmpty() ? token() : SessionToken.parse(floors.toByteArray());
  }

  /**
   * Raises the floors to include everything that another session has seen.
   *
   * @throws CapstanException TOKEN_FOREIGN if {@code other} comes from another cluster
   */
  public void merge(SessionToken other) {
    held.merge(other);
  }

  /**
   * Checks that a token belongs to this session's cluster, if the session knows its cluster yet.
   *
   * @throws CapstanException TOKEN_FOREIGN if {@code other} comes from another cluster
   */
  public void checkNotForeign(SessionToken other) {
    if (!other.isEmpty()) {
      held.requireOf(other);
    }
  }

  HeldToken held() {
    return held;
  }
}

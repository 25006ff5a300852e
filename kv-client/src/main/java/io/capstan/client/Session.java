package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.session.HeldToken;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.session.SessionToken;
import java.util.Base64;
import java.util.Optional;

/**
 * What somebody has seen and written, as floors for SESSION reads: a client has one of its own, and
 * {@link Keyspace#in} makes requests of another, such as one for each user of a web service. Hand
 * it on as text, to another process if you like, and reads there see at least the same.
 *
 * <pre>{@code
 * Session user = cookie.isEmpty() ? client.newSession() : Session.parse(cookie);
 * orders.in(user).put(key, value);
 * cookie = user.text();
 * }</pre>
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Session {
  private final HeldToken held;

  Session(HeldToken held) {
    this.held = held;
  }

  /**
   * Goes on with a session.
   *
   * @param text as {@link #text} gave it
   * @throws CapstanException TOKEN_MALFORMED when it is not whole
   */
  public static Session parse(String text) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw CapstanException.of(
          Failure.TOKEN_MALFORMED, "not a session: " + e.getMessage() + "; start a new one");
    }
    return new Session(new HeldToken(Optional.of(SessionToken.parse(bytes))));
  }

  /** The session as it is now, in letters, digits, hyphens and underscores. */
  public String text() {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(token().toBytes());
  }

  /** The floors as of now; empty before the first answer. */
  public SessionToken token() {
    return held.current();
  }

  /**
   * The floors that a read of one key in an EVENTUAL keyspace is sent with. They can be lower than
   * those of {@link #token}, which has room for few keys.
   */
  public SessionToken tokenOfKey(int keyspaceIncarnation, byte[] key) {
    ByteString floors = held.floorOfKey(keyspaceIncarnation, ByteString.copyFrom(key));
    return floors.isEmpty() ? token() : SessionToken.parse(floors.toByteArray());
  }

  /**
   * Raises the floors to what another session has seen.
   *
   * @throws CapstanException TOKEN_FOREIGN if it is of another cluster
   */
  public void merge(SessionToken other) {
    held.merge(other);
  }

  HeldToken held() {
    return held;
  }
}

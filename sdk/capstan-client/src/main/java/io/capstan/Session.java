package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.session.SessionText;
import io.capstan.session.SessionToken;
import io.capstan.session.TokenCompaction;
import java.util.Objects;

/**
 * A record of what one user has read and written. Reads at {@link Level#SESSION}, the default
 * level, never return older data. Each client has a default session. A web service can give each
 * user a separate session and pass it as text, in a cookie or to another process. Thread-safe.
 *
 * <pre>{@code
 * Session user = cookie == null ? client.newSession() : Session.parse(cookie);
 * orders.in(user).put("1042", order);
 * cookie = user.text();
 * }</pre>
 *
 * <p>Requests are rejected if their session comes from another cluster, or from before the cluster
 * was recreated. Start a new session in that case.
 */
public final class Session {
  private final io.capstan.client.Session session;

  Session(io.capstan.client.Session session) {
    this.session = session;
  }

  /**
   * Resumes a session from the output of {@link #text}.
   *
   * @throws RefusedException if the text is truncated or corrupt; start a new session instead
   */
  public static Session parse(String text) {
    Objects.requireNonNull(text, "text");
    try {
      return new Session(io.capstan.client.Session.parse(text));
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.withCallerStack(Failures.of(e, "session"));
    }
  }

  /**
   * Returns the session's current state as URL-safe text: letters, digits, hyphens and underscores.
   * The text is normally under 3,000 characters and fits in a cookie. If writes wait for less than
   * a majority of replicas (quorum ONE, or a sync interval), it can reach 9,000, which exceeds the
   * cookie limit; see {@link #text(int)}.
   */
  public String text() {
    return session.text();
  }

  /**
   * Like {@link #text()}, but returns at most {@code maxLength} characters. A shortened session has
   * the same guarantees, but is less available: its reads of the older keys in an EVENTUAL keyspace
   * can need all replicas. Below about 1,500 characters, reads of STRONG keyspaces can need a
   * leader.
   *
   * @throws IllegalArgumentException if {@code maxLength} is less than 100
   */
  public String text(int maxLength) {
    int bytesMax = maxLength / 4 * 3;
    if (bytesMax < TokenCompaction.BYTES_MIN) {
      throw new IllegalArgumentException("a session needs 100 characters, not " + maxLength);
    }
    return SessionText.of(TokenCompaction.fit(session.token(), bytesMax));
  }

  static Session resume(CapstanClient client, String... texts) {
    io.capstan.client.Session merged = client.newSession();
    try {
      for (String text : texts) {
        SessionToken token = SessionText.parse(Objects.requireNonNull(text, "text"));
        client.session().checkNotForeign(token);
        merged.merge(token);
      }
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.withCallerStack(Failures.of(e, "session"));
    }
    return new Session(merged);
  }

  io.capstan.client.Session raw() {
    return session;
  }
}

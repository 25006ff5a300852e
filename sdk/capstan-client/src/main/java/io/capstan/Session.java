package io.capstan;

import java.util.Objects;

/**
 * What somebody has seen and written. Reads at level {@link Level#SESSION}, the default, never show
 * them less. A client has one session of its own; give each user of a web service one, and hand it
 * on as text, in a cookie or to another process.
 *
 * <pre>{@code
 * Session user = cookie == null ? client.newSession() : Session.parse(cookie);
 * orders.in(user).put("1042", order);
 * cookie = user.text();
 * }</pre>
 *
 * <p>A request of a session of another cluster, or of one that was made anew, is refused; begin a
 * new session then.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Session {
  private final io.capstan.client.Session session;

  Session(io.capstan.client.Session session) {
    this.session = session;
  }

  /**
   * Goes on with a session.
   *
   * @param text as {@link #text} gave it
   * @throws RefusedException when it is not whole; begin a new session then
   */
  public static Session parse(String text) {
    Objects.requireNonNull(text, "text");
    try {
      return new Session(io.capstan.client.Session.parse(text));
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.here(Failures.of(e, "session"));
    }
  }

  /**
   * The session as it is now, in letters, digits, hyphens and underscores. It has less than 3,000
   * characters and fits into a cookie; but where writes wait for fewer than a majority of replicas
   * (quorum ONE, or a sync interval), up to 9,000.
   */
  public String text() {
    return session.text();
  }

  io.capstan.client.Session raw() {
    return session;
  }
}

package io.capstan.client.session;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.session.SessionToken;
import java.util.Base64;

/** The URL-safe text form of a session token. */
public final class SessionText {
  private static final Base64.Encoder ENCODER = Base64.getUrlEncoder().withoutPadding();

  private SessionText() {}

  public static String of(SessionToken token) {
    return ENCODER.encodeToString(token.toBytes());
  }

  /**
   * Parses the output of {@link #of}.
   *
   * @throws CapstanException TOKEN_MALFORMED if the text is truncated or corrupt
   */
  public static SessionToken parse(String text) {
    try {
      return SessionToken.parse(Base64.getUrlDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      throw CapstanException.of(
          Failure.TOKEN_MALFORMED, "not a session: " + e.getMessage() + "; start a new one");
    }
  }
}

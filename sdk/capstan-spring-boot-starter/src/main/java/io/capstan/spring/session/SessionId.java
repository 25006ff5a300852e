package io.capstan.spring.session;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * A session ID, which consists of two random UUIDs. Changing the ID replaces only the secret, so it
 * is one atomic write, and a concurrent logout under the old ID still finds the row.
 *
 * @param key the key of the session's row, which is never reused
 * @param secret the part that must match the row
 */
record SessionId(String key, String secret) {
  private static final Pattern TEXT = Pattern.compile("([0-9a-f-]{36})_([0-9a-f-]{36})");

  static SessionId random() {
    return new SessionId(UUID.randomUUID().toString(), "").rotate();
  }

  static Optional<SessionId> parse(String text) {
    var parts = TEXT.matcher(text);
    return parts.matches()
        ? Optional.of(new SessionId(parts.group(1), parts.group(2)))
        : Optional.empty();
  }

  SessionId rotate() {
    return new SessionId(key, UUID.randomUUID().toString());
  }

  /** Compares in constant time, because the holder of an old ID knows the key. */
  boolean matches(SessionRow row) {
    return MessageDigest.isEqual(
        secret.getBytes(StandardCharsets.UTF_8), row.secret().getBytes(StandardCharsets.UTF_8));
  }

  String text() {
    return key + "_" + secret;
  }
}

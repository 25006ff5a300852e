package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.UserRecord;
import io.capstan.runtime.Randoms;
import io.capstan.util.Sha256;
import io.capstan.v1.TokenHash;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Users' bearer tokens, of the form {@code capstan.NAME.SECRET}. The fixed prefix lets secret
 * scanners detect leaked tokens.
 *
 * <p>Secrets are long and random, so a single round of SHA-256 is sufficient for storing them.
 */
final class Tokens {
  private static final String PREFIX = "capstan.";
  private static final String BEARER = "Bearer ";
  private static final int SECRET_BYTES = 24;
  private static final int SALT_BYTES = 16;
  private static final RandomGenerator RANDOM = Randoms.system();

  private Tokens() {}

  /** Returns the token in an Authorization header, whose scheme is optional. */
  static String ofHeader(String authorization) {
    return authorization.startsWith(BEARER)
        ? authorization.substring(BEARER.length())
        : authorization;
  }

  static String create(String name) {
    String secret = Base64.getUrlEncoder().withoutPadding().encodeToString(random(SECRET_BYTES));
    return PREFIX + name + "." + secret;
  }

  static ByteString salt() {
    return ByteString.copyFrom(random(SALT_BYTES));
  }

  /** Returns the unverified user name in a token, or empty if the token is malformed. */
  static Optional<String> name(String token) {
    int end = token.lastIndexOf('.');
    return token.startsWith(PREFIX) && end > PREFIX.length()
        ? Optional.of(token.substring(PREFIX.length(), end))
        : Optional.empty();
  }

  static ByteString hash(ByteString salt, String token) {
    MessageDigest digest = Sha256.begin();
    digest.update(salt.toByteArray());
    return ByteString.copyFrom(digest.digest(token.getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns the stored hash, current or previous, that matches a token. Ignores expiry. */
  static Optional<ByteString> matchingHash(UserRecord user, String token) {
    if (areEqual(user.getTokenHash(), hash(user.getSalt(), token))) {
      return Optional.of(user.getTokenHash());
    }
    return user.getPreviousTokensList().stream()
        .filter(previous -> areEqual(previous.getSha256(), hash(previous.getSalt(), token)))
        .map(TokenHash::getSha256)
        .findFirst();
  }

  static boolean areEqual(ByteString one, ByteString other) {
    return MessageDigest.isEqual(one.toByteArray(), other.toByteArray());
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    RANDOM.nextBytes(bytes);
    return bytes;
  }
}

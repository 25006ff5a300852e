package io.capstan.server.security;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.UserChange;
import io.capstan.log.v1.UserRecord;
import io.capstan.v1.ExportedUser;
import io.capstan.v1.RotateTokenRequest;
import io.capstan.v1.TokenHash;
import io.capstan.v1.User;
import java.time.InstantSource;
import java.util.List;

/**
 * The steps of issuing, restoring and reporting tokens that depend on the current time.
 * Thread-safe.
 */
final class TokenLifecycle {
  private final InstantSource clock;

  TokenLifecycle(InstantSource clock) {
    this.clock = clock;
  }

  /** Throws INVALID_ARGUMENT if a period of the request is out of range. */
  static void check(RotateTokenRequest request) {
    checkPeriod("token_ttl_millis", request.getTokenTtlMillis());
    checkPeriod("overlap_millis", request.getOverlapMillis());
  }

  private static void checkPeriod(String field, long millis) {
    if (millis < 0 || millis > Limits.TTL_MILLIS_MAX) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "%s is %d; it must be between 0 and %d".formatted(field, millis, Limits.TTL_MILLIS_MAX));
    }
  }

  /**
   * Adds the hash of a new token to the change, and returns the token. 0 means no expiry or no
   * overlap.
   */
  String issue(UserChange.Builder change, long ttlMillis, long overlapMillis) {
    String token = Tokens.create(change.getName());
    long now = clock.millis();
    change.setSalt(Tokens.salt());
    change.setTokenHash(Tokens.hash(change.getSalt(), token));
    change.setTokenExpiresMillis(ttlMillis == 0 ? 0 : Math.addExact(now, ttlMillis));
    if (overlapMillis > 0) {
      change.getOverlapBuilder().setStartMillis(now).setEndMillis(now + overlapMillis);
    }
    return token;
  }

  /** Adds a backup's tokens to the change, with their original expiry. */
  void restore(UserChange.Builder change, TokenHash token) {
    change
        .setSalt(token.getSalt())
        .setTokenHash(token.getSha256())
        .setTokenExpiresMillis(token.getExpiresMillis())
        .addAllRestoredPreviousTokens(unexpired(token.getPreviousList()));
  }

  /** Returns the user as clients see it, with the end of any overlap in progress. */
  User listed(UserRecord record) {
    long end =
        unexpired(record.getPreviousTokensList()).stream()
            .mapToLong(TokenHash::getExpiresMillis)
            .max()
            .orElse(0);
    return record.getUser().toBuilder().setPreviousTokenExpiresMillis(end).build();
  }

  ExportedUser exported(UserRecord record) {
    User user = record.getUser();
    ExportedUser.Builder exported =
        ExportedUser.newBuilder().setName(user.getName()).addAllGrants(user.getGrantsList());
    if (user.getHasToken()) {
      exported
          .getTokenBuilder()
          .setSalt(record.getSalt())
          .setSha256(record.getTokenHash())
          .setExpiresMillis(user.getTokenExpiresMillis())
          .addAllPrevious(unexpired(record.getPreviousTokensList()));
    }
    return exported.build();
  }

  private List<TokenHash> unexpired(List<TokenHash> previous) {
    long now = clock.millis();
    return previous.stream().filter(token -> now < token.getExpiresMillis()).toList();
  }
}

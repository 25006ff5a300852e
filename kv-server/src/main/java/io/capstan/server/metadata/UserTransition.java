package io.capstan.server.metadata;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.UserChange;
import io.capstan.log.v1.UserRecord;
import io.capstan.v1.Grant;
import io.capstan.v1.TokenHash;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The metadata transitions for users. Pure. */
final class UserTransition {
  private static final int PREVIOUS_TOKENS_MAX = 8;

  private UserTransition() {}

  /** Creates a user, or updates the fields that the command sets. */
  static MetadataResult change(ClusterMetadata state, UserChange change) {
    Optional<UserRecord> existing =
        state.getUsersList().stream()
            .filter(user -> user.getUser().getName().equals(change.getName()))
            .findFirst();
    if (existing.isEmpty() && !change.hasGrants()) {
      return unknown(state, change.getName()); // The user may have just been removed.
    }
    UserRecord.Builder user = existing.orElse(UserRecord.getDefaultInstance()).toBuilder();
    user.getUserBuilder().setName(change.getName());
    if (change.hasGrants()) {
      user.getUserBuilder().clearGrants().addAllGrants(change.getGrants().getGrantsList());
    }
    if (!change.getTokenHash().isEmpty()) {
      List<TokenHash> previous =
          change.hasOverlap()
              ? overlapping(user.build(), change.getOverlap())
              : change.getRestoredPreviousTokensList();
      if (previous.size() > PREVIOUS_TOKENS_MAX) {
        return tooManyTokens(state, change.getName());
      }
      user.clearPreviousTokens().addAllPreviousTokens(previous);
      user.getUserBuilder().setHasToken(true).setTokenExpiresMillis(change.getTokenExpiresMillis());
      user.setSalt(change.getSalt()).setTokenHash(change.getTokenHash());
    }
    return MetadataTransition.done(without(state, change.getName()).addUsers(user).build());
  }

  /**
   * Returns the tokens that outlive a rotation. All valid tokens do, so that repeating a rotation
   * whose response was lost does not revoke the token in use. No token's lifetime is extended.
   */
  private static List<TokenHash> overlapping(UserRecord user, UserChange.Overlap overlap) {
    List<TokenHash> tokens = new ArrayList<>(user.getPreviousTokensList());
    if (user.getUser().getHasToken()) {
      long expires = user.getUser().getTokenExpiresMillis();
      tokens.add(
          TokenHash.newBuilder()
              .setSalt(user.getSalt())
              .setSha256(user.getTokenHash())
              .setExpiresMillis(expires == 0 ? Long.MAX_VALUE : expires)
              .build());
    }
    long end = overlap.getEndMillis();
    return tokens.stream()
        .filter(token -> token.getExpiresMillis() > overlap.getStartMillis())
        .map(token ->
            token.toBuilder().setExpiresMillis(Math.min(token.getExpiresMillis(), end)).build())
        .toList();
  }

  private static MetadataResult tooManyTokens(ClusterMetadata state, String name) {
    return MetadataTransition.refused(
        state,
        Failure.LIMIT_EXCEEDED,
        "user '%s' would have more than %d replaced tokens that are still valid; wait for an overlap to end, or revoke them all with a new token without an overlap"
            .formatted(name, PREVIOUS_TOKENS_MAX));
  }

  static MetadataResult remove(ClusterMetadata state, String name) {
    ClusterMetadata.Builder rest = without(state, name);
    return rest.getUsersCount() == state.getUsersCount()
        ? unknown(state, name)
        : MetadataTransition.done(rest.build());
  }

  /** Removes every grant that names the keyspace. */
  static void revoke(ClusterMetadata.Builder state, String keyspace) {
    for (UserRecord.Builder user : state.getUsersBuilderList()) {
      List<Grant> kept =
          user.getUser().getGrantsList().stream()
              .filter(grant -> !grant.getKeyspace().equals(keyspace))
              .toList();
      user.getUserBuilder().clearGrants().addAllGrants(kept);
    }
  }

  /** Moves the grants of a renamed keyspace. Those that already name the new name stay valid. */
  static void moveGrants(ClusterMetadata.Builder state, String from, String to) {
    for (UserRecord.Builder user : state.getUsersBuilderList()) {
      List<Grant> moved =
          user.getUser().getGrantsList().stream()
              .map(grant ->
                  grant.getKeyspace().equals(from)
                      ? grant.toBuilder().setKeyspace(to).build()
                      : grant)
              .distinct()
              .toList();
      user.getUserBuilder().clearGrants().addAllGrants(moved);
    }
  }

  private static MetadataResult unknown(ClusterMetadata state, String name) {
    return MetadataTransition.refused(
        state, Failure.INVALID_ARGUMENT, "there is no user '%s'".formatted(name));
  }

  private static ClusterMetadata.Builder without(ClusterMetadata state, String name) {
    List<UserRecord> others =
        state.getUsersList().stream()
            .filter(user -> !user.getUser().getName().equals(name))
            .toList();
    return state.toBuilder().setEpoch(state.getEpoch() + 1).clearUsers().addAllUsers(others);
  }
}

package io.capstan.server.membership;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.UserChange;
import io.capstan.log.v1.UserRecord;
import io.capstan.v1.Grant;
import java.util.List;
import java.util.Optional;

/** The metadata transitions for users. Pure. */
final class UserTransition {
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
      user.getUserBuilder().setHasToken(true).setTokenExpiresMillis(change.getTokenExpiresMillis());
      user.setSalt(change.getSalt()).setTokenHash(change.getTokenHash());
    }
    return MetadataTransition.done(without(state, change.getName()).addUsers(user).build());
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

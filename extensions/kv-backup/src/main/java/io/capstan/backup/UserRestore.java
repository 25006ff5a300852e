package io.capstan.backup;

import io.capstan.client.CapstanClient;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.v1.ExportedUser;
import io.capstan.v1.Grant;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.User;
import java.util.List;

/** The restore of a backup's users, with their grants and tokens. */
final class UserRestore {
  private UserRestore() {}

  /** Returns the users that the cluster does not have. */
  static List<ExportedUser> missing(CapstanClient client, List<ExportedUser> users) {
    List<String> present =
        client.admin().users().toCompletableFuture().join().stream().map(User::getName).toList();
    return users.stream().filter(user -> !present.contains(user.getName())).toList();
  }

  static void create(CapstanClient client, ExportedUser user) {
    var unused = client.admin().setUser(request(user)).toCompletableFuture().join();
  }

  private static SetUserRequest request(ExportedUser user) {
    SetUserRequest.Builder request = SetUserRequest.newBuilder().setName(user.getName());
    request
        .getGrantsBuilder()
        .addAllGrants(user.getGrantsList().stream().filter(UserRestore::canApply).toList());
    return (user.hasToken() ? request.setRestoredToken(user.getToken()) : request).build();
  }

  /**
   * Returns false for a grant on an invalid keyspace name. Release 2 accepted such grants, but they
   * never allowed anything.
   */
  static boolean canApply(Grant grant) {
    try {
      if (!grant.getKeyspace().isEmpty()) {
        Limits.checkKeyspaceName(grant.getKeyspace());
      }
      return true;
    } catch (CapstanException invalidName) {
      return false;
    }
  }
}

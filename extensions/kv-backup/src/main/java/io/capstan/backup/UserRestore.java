package io.capstan.backup;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Terminal;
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

  /** The users that a restore creates, and the names of those that it does not consider. */
  record Plan(List<ExportedUser> created, List<String> leftOut) {
    List<String> createdNames() {
      return names(created);
    }

    /** Creates the users that are still missing. */
    void apply(CapstanClient client, Retries retries, Terminal terminal) {
      if (!created.isEmpty()) {
        retries.run(() -> missing(client, created).forEach(user -> create(client, user)));
        terminal.say("restored users: " + String.join(", ", createdNames()));
      }
    }
  }

  /** Returns a plan that creates no user. */
  static Plan none(List<ExportedUser> users) {
    return new Plan(List.of(), names(users));
  }

  /**
   * Returns a plan that creates the missing users.
   *
   * @param onlyIfAllMissing true to create none if one exists, because the others may have been
   *     removed on purpose
   */
  static Plan plan(CapstanClient client, List<ExportedUser> users, boolean onlyIfAllMissing) {
    List<ExportedUser> missing = missing(client, users);
    return onlyIfAllMissing && missing.size() < users.size()
        ? none(missing)
        : new Plan(missing, List.of());
  }

  private static List<String> names(List<ExportedUser> users) {
    return users.stream().map(ExportedUser::getName).toList();
  }

  /** Returns the users that the cluster does not have. */
  private static List<ExportedUser> missing(CapstanClient client, List<ExportedUser> users) {
    List<String> present =
        client.admin().users().toCompletableFuture().join().stream().map(User::getName).toList();
    return users.stream().filter(user -> !present.contains(user.getName())).toList();
  }

  private static void create(CapstanClient client, ExportedUser user) {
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

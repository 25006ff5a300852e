package io.capstan.backup;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.ShellWords;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.ExportedUser;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.User;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/** The restore of a backup's grants on the restored keyspaces, for users that still exist. */
final class GrantRestore {
  /** The keyspace roles, each of which includes the earlier ones. */
  private static final List<Role> ROLES = List.of(Role.ROLE_READ, Role.ROLE_WRITE, Role.ROLE_ADMIN);

  /** The backup's grants on the restored keyspaces, by user. */
  private final Map<String, List<Grant>> backedUp;

  GrantRestore(List<ExportedUser> users, Set<String> keyspaces) {
    this.backedUp =
        users.stream()
            .collect(
                Collectors.toMap(
                    ExportedUser::getName,
                    user ->
                        user.getGrantsList().stream()
                            .filter(grant -> keyspaces.contains(grant.getKeyspace()))
                            .toList()));
  }

  /**
   * Warns of missing grants. Never fails, because the rows may already be restored.
   *
   * @param advice the words before the commands that add the grants
   */
  void report(CapstanClient client, Terminal terminal, String advice) {
    try {
      List<User> affected = affected(client);
      if (!affected.isEmpty()) {
        terminal.warn(
            "users lack grants that they have in the backup: %s. To grant them, %s: %s"
                .formatted(
                    describe(affected),
                    advice,
                    affected.stream().map(this::command).collect(Collectors.joining("; "))));
      }
    } catch (CompletionException e) {
      CapstanException refusal = CapstanException.from(e);
      // The administrator of a single keyspace can neither list users nor change their grants.
      if (refusal.failure() != Failure.PERMISSION_DENIED) {
        terminal.warn(
            "the users' grants could not be checked (%s); see: kv user list"
                .formatted(refusal.getMessage()));
      }
    }
  }

  /** Adds the missing grants, and leaves all other permissions and the tokens unchanged. */
  void add(CapstanClient client, Terminal terminal) {
    List<User> affected = affected(client);
    for (User user : affected) {
      var unused = client.admin().setUser(request(user)).toCompletableFuture().join();
    }
    if (!affected.isEmpty()) {
      terminal.say("restored grants: " + describe(affected));
    }
  }

  private List<User> affected(CapstanClient client) {
    if (backedUp.values().stream().allMatch(List::isEmpty)) {
      return List.of();
    }
    return client.admin().users().toCompletableFuture().join().stream()
        .filter(user -> !missing(user).isEmpty())
        .toList();
  }

  /** Returns the user's grants in the backup that no current grant includes. */
  List<Grant> missing(User user) {
    return backedUp.getOrDefault(user.getName(), List.of()).stream()
        .filter(wanted -> user.getGrantsList().stream().noneMatch(held -> includes(held, wanted)))
        .toList();
  }

  SetUserRequest request(User user) {
    List<Grant> missing = missing(user);
    SetUserRequest.Builder request = SetUserRequest.newBuilder().setName(user.getName());
    user.getGrantsList().stream()
        .filter(UserRestore::canApply)
        .filter(held -> missing.stream().noneMatch(added -> includes(added, held)))
        .forEach(request.getGrantsBuilder()::addGrants);
    request.getGrantsBuilder().addAllGrants(missing);
    return request.build();
  }

  /** Returns the command for {@link #request}. It replaces all grants, so it repeats the others. */
  private String command(User user) {
    StringBuilder text = new StringBuilder("kv user set " + ShellWords.quoted(user.getName()));
    for (Grant grant : request(user).getGrants().getGrantsList()) {
      text.append(" --").append(role(grant));
      if (grant.getRole() != Role.ROLE_BACKUP) {
        text.append(' ').append(grant.getKeyspace().isEmpty() ? "'*'" : grant.getKeyspace());
      }
    }
    return text.toString();
  }

  private static boolean includes(Grant grant, Grant other) {
    return (grant.getKeyspace().isEmpty() || grant.getKeyspace().equals(other.getKeyspace()))
        && ROLES.indexOf(grant.getRole()) >= ROLES.indexOf(other.getRole());
  }

  private String describe(List<User> users) {
    return users.stream()
        .flatMap(user -> missing(user).stream().map(grant -> describe(user, grant)))
        .collect(Collectors.joining(", "));
  }

  private static String describe(User user, Grant grant) {
    return "%s (%s on %s)".formatted(user.getName(), role(grant), grant.getKeyspace());
  }

  private static String role(Grant grant) {
    return grant.getRole().name().substring("ROLE_".length()).toLowerCase(Locale.ROOT);
  }
}

package io.capstan.server.security;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.UserChange;
import io.capstan.log.v1.UserRecord;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.Hellos;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.membership.MetadataApplier;
import io.capstan.server.membership.MetadataGroup;
import io.capstan.server.transport.PeerClient;
import io.capstan.transport.Certificates;
import io.capstan.v1.ExportUsersResponse;
import io.capstan.v1.ExportedUser;
import io.capstan.v1.Grant;
import io.capstan.v1.ListUsersResponse;
import io.capstan.v1.RemoveUserRequest;
import io.capstan.v1.RemoveUserResponse;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import io.capstan.v1.TokenHash;
import io.capstan.v1.User;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The operations that create, update, list and remove users. Thread-safe. */
public final class UserAccounts {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");

  /** Certificate names with fixed permissions, which users cannot have. */
  private static final List<String> RESERVED = List.of(Access.ADMIN, Certificates.NODE);

  private final MembershipView view;
  private final MetadataGroup metadata;
  private final PeerClient peers;
  private final InstantSource clock;

  public UserAccounts(
      MembershipView view, MetadataGroup metadata, PeerClient peers, InstantSource clock) {
    this.view = view;
    this.metadata = metadata;
    this.peers = peers;
    this.clock = clock;
  }

  public CompletionStage<SetUserResponse> set(SetUserRequest request) {
    checkName(request.getName());
    request.getGrants().getGrantsList().forEach(UserAccounts::checkGrant);
    return metadata.latest().thenCompose(state -> change(state, request));
  }

  private CompletionStage<SetUserResponse> change(ClusterState state, SetUserRequest request) {
    String name = request.getName();
    UserChange.Builder change = UserChange.newBuilder().setName(name);
    if (request.getGrants().getGrantsList().stream()
        .anyMatch(grant -> grant.getRole() == Role.ROLE_BACKUP)) {
      // Release 2 would treat this role as higher than ADMIN.
      state.requireFormat9("the backup role");
    }
    if (request.hasRestoredToken()) {
      TokenHash restored = request.getRestoredToken();
      change
          .setSalt(restored.getSalt())
          .setTokenHash(restored.getSha256())
          .setTokenExpiresMillis(restored.getExpiresMillis());
    }
    if (request.hasGrants()) {
      change.setGrants(request.getGrants());
    }
    String token = request.getNewToken() ? Tokens.create(name) : "";
    if (request.getNewToken()) {
      long ttlMillis = request.getTokenTtlMillis();
      change.setSalt(Tokens.salt());
      change.setTokenHash(Tokens.hash(change.getSalt(), token));
      change.setTokenExpiresMillis(ttlMillis == 0 ? 0 : Math.addExact(clock.millis(), ttlMillis));
    }
    return propose(state, MetadataCommand.newBuilder().setChangeUser(change).build())
        .thenApply(
            done ->
                SetUserResponse.newBuilder()
                    .setUser(
                        new ClusterState(done.getMetadata()).user(name).orElseThrow().getUser())
                    .setToken(token)
                    .build());
  }

  /** Removes a user, whose later requests are then rejected. */
  public CompletionStage<RemoveUserResponse> remove(RemoveUserRequest request) {
    return propose(view.get(), MetadataCommand.newBuilder().setRemoveUser(request).build())
        .thenApply(done -> RemoveUserResponse.getDefaultInstance());
  }

  /** Returns all users, read from the latest metadata. */
  public CompletionStage<ListUsersResponse> list() {
    return metadata
        .latest()
        .thenApply(
            state ->
                ListUsersResponse.newBuilder()
                    .addAllUsers(
                        state.metadata().getUsersList().stream().map(UserRecord::getUser).toList())
                    .build());
  }

  /** Returns all users with their token hashes, for a backup. */
  public CompletionStage<ExportUsersResponse> export() {
    return metadata
        .latest()
        .thenApply(
            state ->
                ExportUsersResponse.newBuilder()
                    .addAllUsers(
                        state.metadata().getUsersList().stream()
                            .map(UserAccounts::exported)
                            .toList())
                    .build());
  }

  private static ExportedUser exported(UserRecord record) {
    User user = record.getUser();
    ExportedUser.Builder exported =
        ExportedUser.newBuilder().setName(user.getName()).addAllGrants(user.getGrantsList());
    if (user.getHasToken()) {
      exported
          .getTokenBuilder()
          .setSalt(record.getSalt())
          .setSha256(record.getTokenHash())
          .setExpiresMillis(user.getTokenExpiresMillis());
    }
    return exported.build();
  }

  /**
   * Revokes the grants on a keyspace that is about to be dropped, one user at a time, if the
   * cluster can still be downgraded to release 2. Otherwise the drop itself revokes them
   * atomically.
   */
  public CompletionStage<Void> revokeBeforeDrop(String keyspace) {
    if (view.get().hasFormat9()) {
      return CompletableFuture.completedFuture(null);
    }
    return metadata
        .latest()
        .thenCompose(
            state -> {
              Predicate<Grant> revoked = grant -> grant.getKeyspace().equals(keyspace);
              Optional<User> holder =
                  state.metadata().getUsersList().stream()
                      .map(UserRecord::getUser)
                      .filter(user -> user.getGrantsList().stream().anyMatch(revoked))
                      .findFirst();
              if (holder.isEmpty() || !state.hasKeyspace(keyspace)) {
                return CompletableFuture.completedFuture(null);
              }
              UserChange.Builder change = UserChange.newBuilder().setName(holder.get().getName());
              change
                  .getGrantsBuilder()
                  .addAllGrants(
                      holder.get().getGrantsList().stream().filter(revoked.negate()).toList());
              return metadata
                  .propose(MetadataCommand.newBuilder().setChangeUser(change).build())
                  .thenCompose(done -> revokeBeforeDrop(keyspace));
            });
  }

  private CompletionStage<MetadataResult> propose(ClusterState state, MetadataCommand command) {
    if (state.metadata().getUsersCount() > 0) {
      // Users exist, so every metadata replica already supports this format.
      return metadata.propose(command);
    }
    return Hellos.of(peers, view.members())
        .thenCompose(
            hellos -> {
              Hellos.requireMetadataFormat(
                  state.metadataGroup().getReplicasList(), hellos, MetadataApplier.FORMAT_OF_USERS);
              return metadata.propose(command);
            });
  }

  /** Throws INVALID_ARGUMENT if a user name is malformed or reserved. */
  public static void checkName(String name) {
    if (!NAME.matcher(name).matches() || RESERVED.contains(name)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "\"%s\" is not a valid user name; a name has up to 64 letters, digits, '.', '_', '@' and '-', begins with a letter or digit, and is not one of %s"
              .formatted(name, RESERVED));
    }
  }

  private static void checkGrant(Grant grant) {
    if (grant.getRole() == Role.ROLE_UNSPECIFIED || grant.getRole() == Role.UNRECOGNIZED) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a grant needs a role: READ, WRITE, ADMIN or BACKUP");
    }
    if (grant.getKeyspace().isEmpty()) {
      return; // An empty name means all keyspaces; every client encodes '*' this way.
    }
    Limits.checkKeyspaceName(grant.getKeyspace());
    if (grant.getRole() == Role.ROLE_BACKUP) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "a backup covers the whole cluster, so the role BACKUP takes no keyspace");
    }
  }
}

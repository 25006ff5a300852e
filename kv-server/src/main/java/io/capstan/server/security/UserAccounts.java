package io.capstan.server.security;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.UserChange;
import io.capstan.log.v1.UserRecord;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Hellos;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.transport.PeerClient;
import io.capstan.transport.Certificates;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.ExportUsersResponse;
import io.capstan.v1.Grant;
import io.capstan.v1.ListUsersResponse;
import io.capstan.v1.RemoveUserRequest;
import io.capstan.v1.RemoveUserResponse;
import io.capstan.v1.Role;
import io.capstan.v1.RotateTokenRequest;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import io.capstan.v1.User;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The operations that create, update, list and remove users. Thread-safe. */
public final class UserAccounts {
  private static final Logger LOG = LoggerFactory.getLogger(UserAccounts.class);
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");

  /** Certificate names with fixed permissions, which users cannot have. */
  private static final List<String> RESERVED = List.of(Access.ADMIN, Certificates.NODE);

  private final MembershipView view;
  private final MetadataGroup metadata;
  private final PeerClient peers;
  private final TokenLifecycle tokens;
  private final ChangeQueue changes = new ChangeQueue();

  public UserAccounts(
      MembershipView view, MetadataGroup metadata, PeerClient peers, InstantSource clock) {
    this.view = view;
    this.metadata = metadata;
    this.peers = peers;
    this.tokens = new TokenLifecycle(clock);
  }

  public CompletionStage<SetUserResponse> set(SetUserRequest request) {
    checkName(request.getName());
    request.getGrants().getGrantsList().forEach(UserAccounts::checkGrant);
    return serialized(() -> metadata.latest().thenCompose(state -> change(state, request)));
  }

  private CompletionStage<SetUserResponse> change(ClusterState state, SetUserRequest request) {
    String name = request.getName();
    UserChange.Builder change = UserChange.newBuilder().setName(name);
    if (request.getGrants().getGrantsList().stream()
        .anyMatch(grant -> grant.getRole() == Role.ROLE_BACKUP)) {
      // Release 2 would treat this role as higher than ADMIN.
      state.require(Feature.BACKUP_ROLE);
    }
    if (request.hasGrants()) {
      change.setGrants(request.getGrants());
    }
    if (request.getNewToken()) {
      return commit(state, change, tokens.issue(change, request.getTokenTtlMillis(), 0));
    }
    if (request.hasRestoredToken()) {
      tokens.restore(change, request.getRestoredToken());
    }
    return commit(state, change, "");
  }

  /** Issues a new token, and keeps the user's earlier tokens valid during the overlap. */
  public CompletionStage<SetUserResponse> rotateToken(RotateTokenRequest request) {
    checkName(request.getName());
    TokenLifecycle.check(request);
    return serialized(() -> metadata.latest().thenCompose(state -> rotate(state, request)));
  }

  private CompletionStage<SetUserResponse> rotate(ClusterState state, RotateTokenRequest request) {
    UserChange.Builder change = UserChange.newBuilder().setName(request.getName());
    String token = tokens.issue(change, request.getTokenTtlMillis(), request.getOverlapMillis());
    return commit(state, change, token);
  }

  private CompletionStage<SetUserResponse> commit(
      ClusterState state, UserChange.Builder change, String token) {
    if (change.hasOverlap() || change.getRestoredPreviousTokensCount() > 0) {
      state.require(Feature.TOKEN_OVERLAP);
    }
    return propose(state, MetadataCommand.newBuilder().setChangeUser(change).build())
        .thenApply(
            done -> new ClusterState(done.getMetadata()).user(change.getName()).orElseThrow())
        .thenApply(user ->
            SetUserResponse.newBuilder().setUser(tokens.listed(user)).setToken(token).build());
  }

  /** Removes a user, whose later requests are then rejected. */
  public CompletionStage<RemoveUserResponse> remove(RemoveUserRequest request) {
    MetadataCommand remove = MetadataCommand.newBuilder().setRemoveUser(request).build();
    return serialized(() -> propose(view.get(), remove))
        .thenApply(done -> RemoveUserResponse.getDefaultInstance());
  }

  /** Returns all users, read from the latest metadata. */
  public CompletionStage<ListUsersResponse> list() {
    return metadata
        .latest()
        .thenApply(state ->
            ListUsersResponse.newBuilder()
                .addAllUsers(state.metadata().getUsersList().stream().map(tokens::listed).toList())
                .build());
  }

  /** Returns all users with their token hashes, for a backup. */
  public CompletionStage<ExportUsersResponse> export() {
    return metadata
        .latest()
        .thenApply(state ->
            ExportUsersResponse.newBuilder()
                .addAllUsers(
                    state.metadata().getUsersList().stream().map(tokens::exported).toList())
                .build());
  }

  /**
   * Drops a keyspace and revokes the grants on it. While the cluster can be downgraded to release
   * 2, the grants are revoked first, one user at a time. Otherwise the drop revokes them
   * atomically.
   */
  public CompletionStage<Void> dropKeyspace(DropKeyspaceRequest request) {
    MetadataCommand drop = MetadataCommand.newBuilder().setDropKeyspace(request).build();
    if (view.get().supports(Feature.ATOMIC_GRANT_REVOCATION)) {
      return metadata.propose(drop).thenAccept(done -> {});
    }
    String keyspace = request.getName();
    return changes.submit(() ->
        revoke(keyspace, state -> state.hasKeyspace(keyspace))
            .thenCompose(revoked -> metadata.propose(drop))
            .thenCompose(done -> revokeAfterDrop(keyspace, new ClusterState(done.getMetadata()))));
  }

  /** Revokes grants that another node wrote during a drop. Never fails: the drop has committed. */
  private CompletionStage<Void> revokeAfterDrop(String keyspace, ClusterState dropped) {
    if (holder(dropped, keyspace).isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return revoke(keyspace, state -> !state.hasKeyspace(keyspace))
        .exceptionally(failure -> {
          LOG.warn("Grants on dropped keyspace {} may remain; see kv user list", keyspace, failure);
          return null;
        });
  }

  /** Revokes the grants on a keyspace, one user at a time, as long as the condition holds. */
  private CompletionStage<Void> revoke(String keyspace, Predicate<ClusterState> condition) {
    return metadata
        .latest()
        .thenCompose(state -> {
          Optional<User> holder = holder(state, keyspace);
          if (holder.isEmpty() || !condition.test(state)) {
            return CompletableFuture.completedFuture(null);
          }
          return metadata
              .propose(revocation(holder.get(), keyspace))
              .thenCompose(done -> revoke(keyspace, condition));
        });
  }

  private static Optional<User> holder(ClusterState state, String keyspace) {
    return state.metadata().getUsersList().stream()
        .map(UserRecord::getUser)
        .filter(user ->
            user.getGrantsList().stream().anyMatch(grant -> grant.getKeyspace().equals(keyspace)))
        .findFirst();
  }

  private static MetadataCommand revocation(User user, String keyspace) {
    UserChange.Builder change = UserChange.newBuilder().setName(user.getName());
    change
        .getGrantsBuilder()
        .addAllGrants(
            user.getGrantsList().stream()
                .filter(grant -> !grant.getKeyspace().equals(keyspace))
                .toList());
    return MetadataCommand.newBuilder().setChangeUser(change).build();
  }

  /**
   * Serializes a change with this node's drops. Before format 9, a drop overwrites a user's whole
   * grant list unconditionally, which would undo a concurrent change to that user.
   */
  private <T> CompletionStage<T> serialized(Supplier<CompletionStage<T>> change) {
    return view.get().supports(Feature.ATOMIC_GRANT_REVOCATION)
        ? change.get()
        : changes.submit(change);
  }

  private CompletionStage<MetadataResult> propose(ClusterState state, MetadataCommand command) {
    if (state.metadata().getUsersCount() > 0) {
      // Users exist, so every metadata replica already supports this format.
      return metadata.propose(command);
    }
    return Hellos.of(peers, view.members())
        .thenCompose(hellos -> {
          Hellos.require(state.metadataGroup().getReplicasList(), hellos, Feature.USERS);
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

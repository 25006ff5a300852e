package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.ClusterViews;
import io.capstan.client.transport.AdminCalls;
import io.capstan.client.transport.BackupCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Ticker;
import io.capstan.v1.AdjustedShards;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.ExportUsersResponse;
import io.capstan.v1.ExportedUser;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HotKey;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.RaiseVersionsRequest;
import io.capstan.v1.ReplaceKeyspaceRequest;
import io.capstan.v1.ResetShardTimeRequest;
import io.capstan.v1.Retention;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.Store;
import io.capstan.v1.User;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What operators ask of a cluster. Stages fail with {@link CapstanException}.
 *
 * <p>A change is sent to one node after the other, and round after round until the deadline, only
 * while it certainly was not carried out; when that is not known the stage fails as
 * OUTCOME_UNKNOWN, and a look at {@link CapstanClient#cluster} tells.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Admin {
  /** For each step of a digest: the nodes read all their rows. */
  public static final Duration DIGEST_DEADLINE = Duration.ofMinutes(1);

  /** How often the view is asked for until it shows a new keyspace. */
  private static final int REFRESHES_MAX = 20;

  private static final Duration LEAST = Duration.ofMillis(100);

  /** For checkpoints: the node writes out what it has in memory, and may be busy with another. */
  private static final Duration CHECKPOINT_DEADLINE = Duration.ofMinutes(1);

  private final AdminCalls calls;
  private final BackupCalls backupCalls;
  private final ClusterViews views;
  private final FreshViews fresh;
  private final Executor later;
  private final Duration deadline;
  private final Ticker ticker;

  /**
   * @param later runs a task after a pause
   */
  Admin(
      AdminCalls calls,
      BackupCalls backupCalls,
      ClusterViews views,
      FreshViews fresh,
      Executor later,
      Ticker ticker,
      Duration deadline) {
    this.calls = calls;
    this.backupCalls = backupCalls;
    this.views = views;
    this.fresh = fresh;
    this.later = later;
    this.deadline = deadline;
    this.ticker = ticker;
  }

  /** The client's view shows the new keyspace when the stage completes, unless it takes long. */
  public CompletionStage<Keyspace> createKeyspace(String name, Mode mode, KeyspaceOptions options) {
    return create(
        CreateKeyspaceRequest.newBuilder().setName(name).setMode(mode).setOptions(options).build());
  }

  private CompletionStage<Keyspace> create(CreateKeyspaceRequest request) {
    return change((address, limit) -> calls.createKeyspace(address, request, limit), Admin::shows);
  }

  /**
   * The same with hash tags, for a STRONG keyspace: keys with the same {@code {tag}} lie in one
   * shard.
   *
   * @return without them when a node of an earlier release has decided
   */
  public CompletionStage<Keyspace> createTaggedKeyspace(String name, KeyspaceOptions options) {
    return create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_STRONG)
            .setOptions(options)
            .setHashTags(true)
            .build());
  }

  /**
   * The same for an EVENTUAL keyspace whose rows are linearizable registers: reads at level STRONG
   * see every write that has ended, and no leader is needed. Fails with VERSION_UNSUPPORTED until
   * all members answer and know of them.
   *
   * @return with plain rows when a node of an earlier release has decided
   */
  public CompletionStage<Keyspace> createRegisterKeyspace(String name, KeyspaceOptions options) {
    return create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_EVENTUAL)
            .setOptions(options)
            .setLinearizableRegister(true)
            .build());
  }

  /**
   * The same for an EVENTUAL keyspace that keeps siblings, for {@link
   * io.capstan.client.merge.AsyncSiblings} and the others of its package. Fails with
   * VERSION_UNSUPPORTED until all members answer and know of them.
   *
   * @return without them when a node of an earlier release has decided
   */
  public CompletionStage<Keyspace> createSiblingsKeyspace(String name, KeyspaceOptions options) {
    return create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_EVENTUAL)
            .setOptions(options)
            .setSiblings(true)
            .build());
  }

  /**
   * The same for a STRONG keyspace with history, for {@link ShardHistory}. Fails with
   * VERSION_UNSUPPORTED until all members answer and know of it.
   *
   * @return without history when a node of an earlier release has decided
   */
  public CompletionStage<Keyspace> createHistoryKeyspace(
      String name, Retention history, boolean hashTags, KeyspaceOptions options) {
    return create(
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_STRONG)
            .setOptions(options)
            .setHashTags(hashTags)
            .setHistory(history)
            .build());
  }

  /** Changes what the request has set. */
  public CompletionStage<Keyspace> alterKeyspace(AlterKeyspaceRequest request) {
    return change(
        (address, limit) -> calls.alterKeyspace(address, request, limit), (view, changed) -> true);
  }

  /** Drops a keyspace with all its rows, and revokes all grants on it. */
  public CompletionStage<Void> dropKeyspace(String name) {
    DropKeyspaceRequest request = DropKeyspaceRequest.newBuilder().setName(name).build();
    return change(
        (address, limit) -> calls.dropKeyspace(address, request, limit), (view, dropped) -> true);
  }

  /**
   * Atomically drops a keyspace, if it exists, and gives its name to another one. Grants on the
   * name stay. Fails with VERSION_UNSUPPORTED until an upgrade from release 2 is finished.
   */
  public CompletionStage<Keyspace> replaceKeyspace(String name, Keyspace replacement) {
    ReplaceKeyspaceRequest request =
        ReplaceKeyspaceRequest.newBuilder()
            .setName(name)
            .setReplacement(replacement.getIncarnation())
            .build();
    return look((address, limit) -> calls.replaceKeyspace(address, request, limit));
  }

  /**
   * Continues the row versions and revisions of a STRONG keyspace above any that another cluster
   * can have issued until now, and compacts the keyspace's history. Meant for restoring a backup of
   * that cluster. Fails with VERSION_UNSUPPORTED until an upgrade from release 2 is finished.
   *
   * @param above the highest version index or revision that the other cluster is known to have
   *     issued
   */
  public CompletionStage<Void> raiseVersions(String keyspace, long above) {
    RaiseVersionsRequest request =
        RaiseVersionsRequest.newBuilder().setKeyspace(keyspace).setAbove(above).build();
    return inAllShards(
        (address, shards, limit) ->
            calls.raiseVersions(address, request.toBuilder().addAllShards(shards).build(), limit));
  }

  /**
   * Lets TTLs and leases run again in shards whose time a wrong clock has moved into the future.
   * Nothing that has expired comes back. Fails with VERSION_UNSUPPORTED until an upgrade from
   * release 2 is finished.
   */
  public CompletionStage<Void> resetShardTime() {
    return inAllShards(
        (address, shards, limit) ->
            calls.resetShardTime(
                address, ResetShardTimeRequest.newBuilder().addAllShards(shards).build(), limit));
  }

  /** An idempotent request that a node carries out in those of the shards that it leads. */
  private interface ShardCall {
    CompletableFuture<AdjustedShards> send(
        String address, Collection<Integer> shards, Duration limit);
  }

  /** Asks one node after another, until each shard's leader has carried out the call. */
  private CompletionStage<Void> inAllShards(ShardCall call) {
    return fresh
        .within(deadline)
        .thenCompose(
            view -> {
              Set<Integer> left =
                  new ConcurrentSkipListSet<>(view.shards().stream().map(Shard::getId).toList());
              return look(
                  (address, limit) ->
                      call.send(address, left, limit)
                          .thenAccept(
                              done -> {
                                done.getShardsList().forEach(left::remove);
                                if (!left.isEmpty()) {
                                  throw CapstanException.of(
                                      Failure.UNAVAILABLE,
                                      "no leader was found for shards " + left);
                                }
                              }));
            });
  }

  /** The cluster with every change that was answered before this call. */
  public CompletionStage<ClusterView> latestCluster() {
    return look(calls::latestCluster).thenApply(ClusterView::new);
  }

  /** How one node is; fails as INVALID_ARGUMENT when no member has this id. */
  public CompletionStage<GetNodeStatusResponse> nodeStatus(String nodeId) {
    return asRead(
        fresh
            .within(deadline)
            .thenCompose(view -> calls.nodeStatus(address(view, nodeId), deadline)));
  }

  /**
   * The keys that one node has had the most requests for in the last seconds, the hottest first.
   */
  public CompletionStage<List<HotKey>> hotKeys(String nodeId) {
    return asRead(
            fresh
                .within(deadline)
                .thenCompose(view -> calls.hotKeys(address(view, nodeId), deadline)))
        .thenApply(GetNodeStatusResponse::getHotKeysList);
  }

  /**
   * Has a node replace its replica of a STRONG shard by a copy of another one; {@link #nodeStatus}
   * tells how far it is.
   *
   * @return the node that it is copied from, once the copy has begun
   */
  public CompletionStage<String> rebuild(String nodeId, int shard) {
    return fresh
        .within(deadline)
        .thenCompose(view -> calls.rebuildShard(address(view, nodeId), shard, deadline));
  }

  /**
   * Has a node use what the release cannot read that it was upgraded from: it cannot go back any
   * more. Fails as VERSION_UNSUPPORTED until all members answer and run this release.
   *
   * @param without members that need not answer
   */
  public CompletionStage<Void> finishUpgrade(String nodeId, Collection<String> without) {
    return fresh
        .within(deadline)
        .thenCompose(view -> calls.finishUpgrade(address(view, nodeId), without, deadline));
  }

  /**
   * Changes members, and has the cluster move replicas as it follows from that: {@link
   * CapstanClient#cluster} shows how far it is. With {@code plan_only} it only tells the moves.
   */
  public CompletionStage<ChangeNodesResponse> changeNodes(ChangeNodesRequest request) {
    return change(
        (address, limit) -> calls.changeNodes(address, request, limit), (view, moves) -> true);
  }

  /** Has the cluster forget a member that holds nothing any more. */
  public CompletionStage<Void> removeNode(String nodeId) {
    return change(
        (address, limit) -> calls.removeNode(address, nodeId, limit), (view, removed) -> true);
  }

  /** Lets a member that has lost its disk come back once with an empty one, under its own name. */
  public CompletionStage<Void> allowRejoin(String nodeId) {
    return look((address, limit) -> calls.allowRejoin(address, nodeId, limit));
  }

  /**
   * Returns all users with their token hashes, for a backup. Release 2 fails with
   * VERSION_UNSUPPORTED.
   */
  public CompletionStage<List<ExportedUser>> exportUsers() {
    return look(backupCalls::exportUsers).thenApply(ExportUsersResponse::getUsersList);
  }

  /** Creates a user, or changes one. A new token is in the answer, and nowhere else. */
  public CompletionStage<SetUserResponse> setUser(SetUserRequest request) {
    return change((address, limit) -> calls.setUser(address, request, limit), (view, set) -> true);
  }

  /** Removes a user: whatever the user sends from then on is refused. */
  public CompletionStage<Void> removeUser(String name) {
    return change(
        (address, limit) -> calls.removeUser(address, name, limit), (view, removed) -> true);
  }

  public CompletionStage<List<User>> users() {
    return look(calls::users);
  }

  /**
   * Has a node keep one of its stores as it is now, so that its files can be read.
   *
   * @param view by which the node was chosen
   * @param shards the STRONG shards, or slices of EVENTUAL keyspaces, that are wanted from it
   */
  public CompletionStage<NodeCheckpoint> checkpoint(
      ClusterView view, String nodeId, Store store, List<Integer> shards) {
    BeginCheckpointRequest request =
        BeginCheckpointRequest.newBuilder()
            .setStore(store)
            .addAllShards(shards)
            .setEpoch(view.epoch())
            .build();
    String address = address(view, nodeId);
    return asRead(
        backupCalls
            .begin(address, request, CHECKPOINT_DEADLINE)
            .thenApply(
                begun -> new NodeCheckpoint(backupCalls, address, CHECKPOINT_DEADLINE, begun)));
  }

  /**
   * Hashes every replica of every shard at the same entry of the shard's log: equal hashes mean
   * equal replicas. All members must be up. It may take {@link #DIGEST_DEADLINE}.
   */
  public CompletionStage<List<NodeDigest>> digest() {
    return digest(DIGEST_DEADLINE);
  }

  /** The same; each of its steps may take as long as the limit says. */
  public CompletionStage<List<NodeDigest>> digest(Duration limit) {
    return asRead(
        fresh.within(deadline).thenCompose(view -> new DigestRun(calls, view, limit).run()));
  }

  /** What changes nothing cannot have happened: not to know how it went is to be refused. */
  private static <T> CompletionStage<T> asRead(CompletionStage<T> answer) {
    return answer.exceptionallyCompose(
        failure -> {
          CapstanException cause = GrpcErrors.fromStatus(failure);
          return CompletableFuture.failedFuture(
              cause.failure() == Failure.DEADLINE_EXCEEDED
                      || cause.failure() == Failure.OUTCOME_UNKNOWN
                  ? CapstanException.of(Failure.UNAVAILABLE, cause.error().getMessage())
                  : cause);
        });
  }

  /** What was sent and not answered in time may have happened. */
  private static <T> CompletableFuture<T> asChange(CompletableFuture<T> answer) {
    return answer.exceptionallyCompose(
        failure -> {
          CapstanException cause = GrpcErrors.fromStatus(failure);
          return CompletableFuture.failedFuture(
              cause.failure() == Failure.DEADLINE_EXCEEDED
                  ? CapstanException.of(Failure.OUTCOME_UNKNOWN, cause.error().getMessage())
                  : cause);
        });
  }

  /** Sends a read or an idempotent change, which may be repeated after any transient failure. */
  private <T> CompletionStage<T> look(BiFunction<String, Duration, CompletableFuture<T>> call) {
    return change(
        (address, limit) -> asRead(call.apply(address, limit)).toCompletableFuture(),
        (view, answer) -> true);
  }

  private <T> CompletionStage<T> change(
      BiFunction<String, Duration, CompletableFuture<T>> call, BiPredicate<ClusterView, T> shown) {
    long deadlineNanos = ticker.nanos() + deadline.toNanos();
    return fresh
        .within(deadline)
        .thenCompose(
            view ->
                inRounds(
                    addresses(view),
                    address -> asChange(call.apply(address, left(deadlineNanos))),
                    deadlineNanos))
        .thenCompose(result -> seen(result, view -> shown.test(view, result), REFRESHES_MAX));
  }

  /** A call that begins at the last moment gets a little time all the same. */
  private Duration left(long deadlineNanos) {
    Duration left = Duration.ofNanos(deadlineNanos - ticker.nanos());
    return left.compareTo(LEAST) < 0 ? LEAST : left;
  }

  /** Refreshes the view after a change; that it cannot be had changes nothing about the result. */
  private <T> CompletableFuture<T> seen(T result, Predicate<ClusterView> shown, int refreshes) {
    return views
        .refresh()
        .thenCompose(
            view ->
                shown.test(view) || refreshes <= 1
                    ? CompletableFuture.completedFuture(result)
                    : CompletableFuture.completedFuture(result)
                        .thenComposeAsync(made -> seen(made, shown, refreshes - 1), later))
        .exceptionally(failure -> result);
  }

  private static boolean shows(ClusterView view, Keyspace made) {
    return view.keyspaces().stream()
        .anyMatch(keyspace -> keyspace.getIncarnation() >= made.getIncarnation());
  }

  /** Nobody can make a change while the metadata group has no leader: one comes soon. */
  private <T> CompletableFuture<T> inRounds(
      List<String> addresses, Function<String, CompletableFuture<T>> call, long deadlineNanos) {
    return tryEach(addresses, 0, call)
        .exceptionallyCompose(
            failure ->
                AdminCalls.mayTryElsewhere(failure) && deadlineNanos - ticker.nanos() > 0
                    ? CompletableFuture.completedFuture(addresses)
                        .thenComposeAsync(again -> inRounds(again, call, deadlineNanos), later)
                    : CompletableFuture.failedFuture(failure));
  }

  private static <T> CompletableFuture<T> tryEach(
      List<String> addresses, int next, Function<String, CompletableFuture<T>> call) {
    CompletableFuture<T> attempt = call.apply(addresses.get(next));
    if (next + 1 == addresses.size()) {
      return attempt;
    }
    return attempt.exceptionallyCompose(
        failure ->
            AdminCalls.mayTryElsewhere(failure)
                ? tryEach(addresses, next + 1, call)
                : CompletableFuture.failedFuture(failure));
  }

  /** The node that answered comes first. */
  private static List<String> addresses(ClusterView view) {
    return view.nodes().stream()
        .sorted(Comparator.comparing(node -> !node.getId().equals(view.answeredBy())))
        .map(Node::getAddress)
        .toList();
  }

  private static String address(ClusterView view, String nodeId) {
    return view.node(nodeId)
        .map(Node::getAddress)
        .orElseThrow(
            () ->
                CapstanException.of(
                    Failure.INVALID_ARGUMENT,
                    "no member has the id \""
                        + nodeId
                        + "\"; the members are "
                        + view.nodes().stream().map(Node::getId).toList()));
  }
}

package io.capstan.etcd.store;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.history.ChangeDispatcher;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.frontend.etcd.CallAbort;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.node.EtcdProvider.Backend;
import io.capstan.server.node.EtcdProvider.Settings;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Retention;
import io.capstan.v1.Role;
import io.etcd.jetcd.api.ResponseHeader;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The source of each call's {@link Store}. It creates the keyspace on first use. Thread-safe. */
public final class Stores {
  private static final Duration CREATION_TIMEOUT = Duration.ofSeconds(10);
  private static final int CREATION_ATTEMPTS = 25;
  private static final long PAUSE_MILLIS = 200;

  final AcknowledgedWrites acknowledged = new AcknowledgedWrites();
  final WriteSessions sessions;
  final ChangeDispatcher dispatcher =
      new ChangeDispatcher(Ticker.system(), Timers.system(), ChangeDispatcher.LOCAL);
  private final Backend backend;
  private final MemoryBudget budget;
  private final String keyspace;
  private final String nodeId;
  private final long memberId;
  private volatile @Nullable Binding binding;

  // Guarded by this.
  private @Nullable CompletableFuture<?> creation;

  public Stores(Settings settings, Backend backend, MemoryBudget budget) {
    this.backend = backend;
    this.sessions = new WriteSessions(backend.gateway());
    this.budget = budget;
    this.keyspace = settings.keyspace();
    this.nodeId = settings.nodeId();
    this.memberId = Store.memberId(settings.nodeId());
  }

  public Backend backend() {
    return backend;
  }

  public MemoryBudget budget() {
    return budget;
  }

  public String keyspace() {
    return keyspace;
  }

  public ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(backend.view().get().incarnation())
        .setMemberId(memberId)
        .setRevision(revision)
        .build();
  }

  /** Returns the shard of the etcd keys. Throws "no leader" until the cluster has formed. */
  public int shard() {
    return Binding.shardIn(cluster());
  }

  /**
   * Returns true if this node should know the shard's leader, because it has a replica, but does
   * not.
   */
  public boolean isLeaderless(String self) {
    ClusterState cluster = backend.view().get();
    if (!cluster.formed()) {
      return true;
    }
    int shard = Binding.shardIn(cluster);
    return cluster.shard(shard).getReplicasList().contains(self)
        && backend.node().leader(shard).isEmpty();
  }

  /** Returns true if this node has a replica of the shard. */
  public boolean hasReplica() {
    return cluster().shard(shard()).getReplicasList().contains(nodeId);
  }

  /** Throws unless the caller may currently read the keyspace. */
  public void checkReader(Caller caller) {
    backend.access().check(caller, Need.of(Role.ROLE_READ, keyspace));
  }

  /** Serves the current unary call, whose response must be small. */
  public <T> void answer(StreamObserver<T> answer, Function<Store, CompletionStage<T>> call) {
    Calls.answer(answer, with(call));
  }

  /**
   * Serves the current unary call with a memory account, which is open until the response is sent.
   */
  public <T> void answerWithinBudget(
      StreamObserver<T> answer, BiFunction<Store, MemoryAccount, CompletionStage<T>> call) {
    MemoryAccount account = budget.open(CallAbort.ofCurrentCall());
    var observer = (ServerCallStreamObserver<T>) answer;
    observer.setOnCloseHandler(account::close);
    observer.setOnCancelHandler(account::close);
    answer(answer, store -> call.apply(store, account));
  }

  /** Runs work with the caller and the deadline of the current gRPC call. */
  public <T> CompletionStage<T> with(Function<Store, CompletionStage<T>> work) {
    return with(Caller.current(), Context.current().getDeadline(), work);
  }

  /** Runs work for the caller of a stream. Each operation has the default timeout. */
  public <T> CompletionStage<T> with(Caller caller, Function<Store, CompletionStage<T>> work) {
    return with(caller, null, work);
  }

  private <T> CompletionStage<T> with(
      Caller caller, @Nullable Deadline deadline, Function<Store, CompletionStage<T>> work) {
    try {
      ClusterState cluster = cluster();
      if (cluster.hasKeyspace(keyspace)) {
        return work.apply(new Store(this, bind(cluster), caller, deadline));
      }
      checkReader(caller);
      return created(caller)
          .thenCompose(done -> work.apply(new Store(this, bind(cluster()), caller, deadline)));
    } catch (RuntimeException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
  }

  /** Returns the store of the latest call, even if its keyspace has been dropped since. */
  Store lastBound(Caller caller) {
    return new Store(this, requireNonNull(binding), caller, null);
  }

  private ClusterState cluster() {
    ClusterState cluster = backend.view().get();
    if (!cluster.formed()) {
      throw EtcdError.NO_LEADER.exception();
    }
    return cluster;
  }

  private Binding bind(ClusterState cluster) {
    Binding cached = binding;
    if (cached == null || !cached.cluster().equals(cluster)) {
      cached = Binding.of(cluster, keyspace, nodeId);
      binding = cached;
    }
    return cached;
  }

  private synchronized CompletionStage<?> created(Caller caller) {
    if (creation == null || creation.isDone()) {
      Need need = new Need(Role.ROLE_READ, keyspace, "create keyspace " + keyspace);
      var created =
          completedFuture(need)
              .thenComposeAsync(
                  audited ->
                      backend.access().perform(caller, audited, backend.workers(), () -> create(1)),
                  backend.workers());
      creation =
          Timers.system()
              .failAfter(CREATION_TIMEOUT, created)
              .exceptionally(failure -> {
                throw notCreated(failure);
              });
    }
    return creation;
  }

  /** Completes once this node knows the keyspace, whichever node created it. */
  private CompletionStage<Boolean> create(int attempt) {
    ClusterState cluster = cluster();
    if (cluster.hasKeyspace(keyspace)) {
      return completedFuture(true);
    }
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    command
        .getCreateKeyspaceBuilder()
        .setName(keyspace)
        .setMode(Mode.MODE_STRONG)
        .setOptions(KeyspaceOptions.getDefaultInstance())
        .setHashTags(cluster.layout().initialCount() > 1)
        .setHistory(Retention.getDefaultInstance());
    return backend
        .metadata()
        .propose(command.build())
        .thenApply(done -> true)
        .exceptionallyCompose(failure ->
            attempt < CREATION_ATTEMPTS
                    && (Calls.is(failure, Failure.KEYSPACE_EXISTS) || Calls.isTransient(failure))
                ? Calls.pause(PAUSE_MILLIS)
                    .thenComposeAsync(paused -> create(attempt + 1), backend.workers())
                : CompletableFuture.failedFuture(failure));
  }

  private RuntimeException notCreated(Throwable failure) {
    String reason =
        Futures.unwrap(failure) instanceof TimeoutException
            ? "the metadata group does not respond"
            : CapstanException.from(failure).error().getMessage();
    return Status.UNAVAILABLE
        .withDescription(
            "capstan: keyspace '%s' cannot be created now: %s".formatted(keyspace, reason))
        .asRuntimeException();
  }
}

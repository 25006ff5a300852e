package io.capstan.server.strong.shard;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.ShardCommand;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.server.core.Attempts;
import io.capstan.server.core.Attempts.Decision;
import io.capstan.server.core.Attempts.Policy;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.scheduling.SharedTimeouts.Alarm;
import io.capstan.server.transport.ReplicaPeers;
import io.capstan.server.transport.budget.ParsedSize;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client that finds a shard's leader on any node for an internal command, and its server.
 * Thread-safe.
 */
public final class LeaderCalls implements ShardCalls {
  /** The default time for retries, which covers the election of a new shard's first leader. */
  public static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final long RETRY_MILLIS = 20;

  /** The time after which other replicas are asked too, and the pause between such hedges. */
  private static final long HEDGE_MILLIS = 500;

  private static final long PREPARE_SEARCH_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long TRANSACTION_SEARCH_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Enough to pass a node that is down and follow a hint, however slow the network is. */
  private static final int SEARCH_ATTEMPTS_MIN = 3;

  private static final ParsedSize COMMAND_SIZE = new ParsedSize(Command.getDescriptor(), 64 << 20);

  /** The duration from which a command's stages are reported to the node that sent it. */
  private static final long REPORTED_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);

  private final String self;
  private final Supplier<ClusterState> cluster;
  private final LeaderCache leaders;
  private final ShardCalls local;
  private final ReplicaPeers peers;
  private final ReplicaRuntime runtime;

  /**
   * Creates the client and server.
   *
   * @param knownLeaders returns a shard's leader according to the local replica, or an empty string
   * @param local executes a command on this node's replica; may read from disk
   */
  public LeaderCalls(
      String self,
      Supplier<ClusterState> cluster,
      IntFunction<String> knownLeaders,
      ShardCalls local,
      ReplicaPeers peers,
      ReplicaRuntime runtime) {
    this.self = self;
    this.cluster = cluster;
    this.leaders = new LeaderCache(knownLeaders);
    this.local = local;
    this.peers = peers;
    this.runtime = runtime;
  }

  /** Returns this node's leader cache, which the gateway shares. */
  public LeaderCache cache() {
    return leaders;
  }

  /** Executes a command with the default timeout. */
  public CompletionStage<WriteOutcome> call(int shard, Command command) {
    return call(shard, command, runtime.ticker().nanos() + TIMEOUT.toNanos());
  }

  @Override
  public CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos) {
    return call(shard, command, deadlineNanos, Stages.NONE);
  }

  @Override
  public CompletionStage<WriteOutcome> call(
      int shard, Command command, long deadlineNanos, Stages stages) {
    Call call = new Call(shard, command, deadlineNanos, stages);
    String node = command.getSnapshot().getNode();
    if (node.isEmpty()) {
      call.attempt(leaders.firstForCommand(shard));
    } else {
      call.sendOnlyTo(node);
    }
    return call.result;
  }

  /** Executes another node's command on the local replica. The stage never fails. */
  public CompletionStage<ReplicaAnswer> answer(ReplicaRequest request) {
    ReplicaAnswer.Builder answer = ReplicaAnswer.newBuilder().setId(request.getId());
    return CompletableFuture.completedFuture(request.getShardCommand())
        .thenCompose(command -> execute(command, answer))
        .handle((outcome, failure) ->
            (failure == null
                    ? answer.setShardOutcome(outcome.toByteString())
                    : answer.setError(CapstanException.from(failure).error()))
                .build());
  }

  private CompletionStage<WriteOutcome> execute(
      ShardCommand request, ReplicaAnswer.Builder answer) {
    ClusterState state = cluster.get();
    if (!state.formed() || !state.supports(Feature.TRANSACTIONS)) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the metadata of node " + self + " is behind");
    }
    if (request.getClusterIncarnation() != state.incarnation()) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER, "the call is for another cluster with the same name");
    }
    long start = runtime.ticker().nanos();
    long deadline = start + TimeUnit.MILLISECONDS.toNanos(request.getTimeoutMillis());
    Command command = command(request.getCommand());
    Stages stages = new Stages(runtime.ticker(), start, !command.hasSnapshot());
    return local
        .call(request.getShard(), command, deadline, stages)
        .thenApply(outcome -> {
          long end = runtime.ticker().nanos();
          if (end - start >= REPORTED_NANOS_MIN) {
            answer.setStages(RemoteStages.report(stages.breakdown(start, end)));
          }
          return outcome;
        });
  }

  /** Returns the time that distance adds to a command: the call, an earlier entry and its own. */
  private long distanceNanos() {
    return 3 * runtime.roundTrips().longestNanos();
  }

  private static Command command(ByteString bytes) {
    try {
      var unused = COMMAND_SIZE.of(bytes.newCodedInput());
    } catch (IOException e) {
      throw malformed(e);
    }
    return parse(bytes, Command.parser());
  }

  private static CapstanException malformed(IOException cause) {
    return CapstanException.of(
        Failure.MALFORMED_FRAME, "a shard command is malformed: " + cause.getMessage());
  }

  private static <M> M parse(ByteString bytes, Parser<M> parser) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw malformed(e);
    }
  }

  /**
   * Returns how long a command looks for a leader while no node holds it. A prepare does not wait
   * for an election, because its transaction holds locks in other shards.
   */
  private static long searchNanos(Command command) {
    TransactionCommand message = command.getTransaction();
    if (!(command.hasTransaction() || command.hasSnapshot() || command.hasFindKey())
        || message.hasPause()) {
      return Long.MAX_VALUE;
    }
    return message.hasPrepare() ? PREPARE_SEARCH_NANOS : TRANSACTION_SEARCH_NANOS;
  }

  /**
   * The attempts of one command. Each starts when the previous one has failed or is overdue.
   * Overdue attempts stay open, and the first outcome wins. A failure of the call never proves that
   * the command had no effect, whatever its code (see {@link ShardCalls}).
   */
  private final class Call {
    private final CompletableFuture<WriteOutcome> result = new CompletableFuture<>();
    private final Set<String> holders = ConcurrentHashMap.newKeySet();
    private final long startNanos = runtime.ticker().nanos();
    private final int shard;
    private final Command command;
    private final long deadlineNanos;
    private final Stages stages;
    private int guesses;
    private int attempts;

    Call(int shard, Command command, long deadlineNanos, Stages stages) {
      this.stages = stages;
      this.shard = shard;
      this.command = command;
      this.deadlineNanos = deadlineNanos;
    }

    void attempt(String suggested) {
      if (result.isDone()) {
        return;
      }
      attempts++;
      String node;
      try {
        node = suggested.isEmpty() || holders.contains(suggested) ? guess() : suggested;
      } catch (CapstanException noReplica) {
        retry(noReplica, pauseMillis());
        return;
      }
      new Attempt(node).start();
    }

    /** Makes a single attempt, for a command that needs state in one node's memory. */
    void sendOnlyTo(String node) {
      Runnable timeOut = () -> giveUp(silent(node));
      Alarm alarm = runtime.scheduler().alarms().create(() -> runtime.replies().execute(timeOut));
      alarm.setNoLaterThan(deadlineNanos);
      Futures.onCompletion(
          CompletableFuture.completedFuture(node).thenCompose(this::send),
          (outcome, failure) -> {
            alarm.cancel();
            if (failure == null) {
              result.complete(outcome);
            } else if (isFinal(CapstanException.from(failure))) {
              result.completeExceptionally(failure);
            } else {
              giveUp(CapstanException.from(failure));
            }
          });
    }

    private static CapstanException silent(String node) {
      return CapstanException.of(Failure.UNAVAILABLE, "node " + node + " did not respond");
    }

    private static boolean isFinal(CapstanException cause) {
      return Attempts.REPEATABLE_WRITE.decide(Policy.SHARD_COMMAND, cause.failure())
          != Decision.RETRY;
    }

    private void giveUp(CapstanException cause) {
      result.completeExceptionally(
          CapstanException.of(
              Failure.UNAVAILABLE, "shard %d: %s".formatted(shard, cause.error().getMessage())));
    }

    /** Runs a callback, whose exception must not leave the caller waiting. */
    private void runStep(Runnable step) {
      try {
        step.run();
      } catch (RejectedExecutionException stopped) {
        result.completeExceptionally(
            CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down"));
      } catch (RuntimeException bug) {
        result.completeExceptionally(bug);
        throw bug;
      }
    }

    /** Returns the next replica in turn that does not hold the command. */
    private String guess() {
      Shard placed = cluster.get().layout().find(shard);
      if (placed == null) {
        throw CapstanException.of(Failure.UNAVAILABLE, "the shard is new or has been removed");
      }
      List<String> free =
          placed.getReplicasList().stream().filter(node -> !holders.contains(node)).toList();
      if (free.isEmpty()) {
        throw CapstanException.of(Failure.UNAVAILABLE, "no replica has responded");
      }
      return free.get(guesses++ % free.size());
    }

    /** One attempt. Its failure or its alarm continues the call, whichever comes first. */
    private final class Attempt {
      private final AtomicBoolean continued = new AtomicBoolean();
      private final Alarm alarm =
          runtime
              .scheduler()
              .alarms()
              .create(() -> runtime.replies().execute(() -> runStep(this::overdue)));
      private final String node;

      Attempt(String node) {
        this.node = node;
      }

      void start() {
        holders.add(node);
        setAlarm();
        Futures.onCompletion(
            CompletableFuture.completedFuture(node).thenCompose(Call.this::send),
            (outcome, failure) -> runStep(() -> ended(outcome, failure)));
      }

      private void setAlarm() {
        long now = runtime.ticker().nanos();
        alarm.setNoLaterThan(
            now
                + Math.min(
                    TimeUnit.MILLISECONDS.toNanos(HEDGE_MILLIS) + distanceNanos(),
                    deadlineNanos - now));
      }

      private void overdue() {
        String leader = leaders.known(shard);
        if (leader.equals(node) && millisLeft() > 0 && !continued.get()) {
          setAlarm();
        } else if (continued.compareAndSet(false, true)) {
          askOthersFirst();
          retry(silent(node).withTryNode(leader), 0);
        }
      }

      private void askOthersFirst() {
        Shard placed = cluster.get().layout().find(shard);
        if (placed != null) {
          leaders.skip(placed, node);
        }
      }

      private void ended(@Nullable WriteOutcome outcome, @Nullable Throwable failure) {
        boolean isCurrent = continued.compareAndSet(false, true);
        alarm.cancel();
        if (failure == null) {
          leaders.confirm(shard, node);
          result.complete(outcome);
          return;
        }
        CapstanException cause = CapstanException.from(failure);
        holders.remove(node);
        askOthersFirst();
        if (isFinal(cause)) {
          result.completeExceptionally(cause);
        } else if (isCurrent) {
          String hint = cause.error().getTryNode();
          retry(cause, hint.isEmpty() || holders.contains(hint) ? pauseMillis() : RETRY_MILLIS);
        }
      }
    }

    private CompletionStage<WriteOutcome> send(String node) {
      if (node.equals(self)) {
        return local.call(shard, command, deadlineNanos, stages);
      }
      var request =
          ShardCommand.newBuilder()
              .setClusterIncarnation(cluster.get().incarnation())
              .setShard(shard)
              .setCommand(command.toByteString())
              .setTimeoutMillis((int) millisLeft());
      RemoteStages remote = new RemoteStages(node);
      long sentNanos = runtime.ticker().nanos();
      return stages
          .during(
              remote, peers.replicate(node, ReplicaRequest.newBuilder().setShardCommand(request)))
          .thenApply(answer -> {
            remote.answered(answer.getStages(), runtime.ticker().nanos() - sentNanos);
            return parse(answer.getShardOutcome(), WriteOutcome.parser());
          });
    }

    private long millisLeft() {
      return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - runtime.ticker().nanos()));
    }

    private long pauseMillis() {
      return holders.isEmpty() ? RETRY_MILLIS : Math.min(HEDGE_MILLIS, millisLeft());
    }

    private boolean hasTime() {
      if (!holders.isEmpty()) {
        return millisLeft() > 0;
      }
      return millisLeft() > RETRY_MILLIS
          && (attempts < SEARCH_ATTEMPTS_MIN
              || runtime.ticker().nanos() - startNanos - distanceNanos() < searchNanos(command));
    }

    private void retry(CapstanException cause, long pauseMillis) {
      if (hasTime() && !cluster.get().isRetired(shard)) {
        Runnable again = () -> runStep(() -> attempt(cause.error().getTryNode()));
        var unused =
            runtime
                .timers()
                .schedule(
                    () -> runtime.replies().execute(again), pauseMillis, TimeUnit.MILLISECONDS);
      } else {
        giveUp(cause);
      }
    }
  }
}

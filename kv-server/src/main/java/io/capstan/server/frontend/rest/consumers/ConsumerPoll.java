package io.capstan.server.frontend.rest.consumers;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerGaps;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Change;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Scan;
import io.capstan.v1.Transact;
import io.capstan.watch.PreviousValues;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * One poll. Each round reads the consumer's rows, and then either changes them and starts over, or
 * answers. The instance takes part in the same division of slices as those of the Java client. Its
 * steps run one after another.
 */
final class ConsumerPoll {
  private static final int ROUNDS_MAX = 12;

  /** The longest wait of an instance that expects slices from another. */
  private static final Duration HANDOVER_WAIT = Duration.ofMillis(250);

  /**
   * The answer to a poll.
   *
   * @param active whether the instance owns slices
   * @param position present if there are changes
   */
  record Answer(boolean active, List<Change> changes, Optional<PollPosition> position) {
    static Answer empty(boolean active) {
      return new Answer(active, List.of(), Optional.empty());
    }
  }

  private final Call call;
  private final PollRequest poll;
  private final BulkWork work;
  private final StoreAccess store;
  private int rounds;
  private boolean joined;
  private boolean waited;

  ConsumerPoll(Call call, PollRequest poll, BulkWork work) {
    this.call = call;
    this.poll = poll;
    this.work = work;
    this.store = new StoreAccess(call, poll.store());
  }

  static CapstanException absent(ConsumerId id) {
    return CapstanException.of(
        Failure.ROW_ABSENT,
        id + " was deleted or never started; start a new instance to create it");
  }

  CompletionStage<Answer> run() {
    if (poll.previous()) {
      PreviousValues.require(call.keyspace());
    }
    return store
        .read(poll.id())
        .thenCompose(rows -> rows.state().isEmpty() ? create(rows) : join(rows));
  }

  private CompletionStage<Answer> again(boolean active) {
    return ++rounds < ROUNDS_MAX && !call.ended.isDone()
        ? run()
        : completedFuture(Answer.empty(active));
  }

  private CompletionStage<Answer> create(StoredRows rows) {
    if (!poll.create() || joined) {
      throw absent(poll.id());
    }
    Keyspace source = call.keyspace();
    long cluster = call.backend.state().incarnation();
    return new SourceFeed(call, source, poll.keys())
        .start(poll.start())
        .thenApply(start ->
            ConsumerState.newRecord(
                poll.keys(),
                cluster,
                source.getIncarnation(),
                call.backend.clock().millis(),
                start))
        .thenCompose(record -> store.commit(rows.creation(record)))
        .thenCompose(created -> again(false));
  }

  /** Sends the heartbeat, but not for an instance that would never take the slices it is due. */
  private CompletionStage<Answer> join(StoredRows rows) {
    ConsumerState state = rows.state().orElseThrow();
    Errors.require(
        poll.limit() == 0 || state.record().getKeys().equals(poll.keys()),
        "the stored consumer has another prefix; choose another name, or delete the consumer first");
    boolean active = state.shares().containsKey(poll.instance());
    if (joined && !state.alive().contains(poll.instance())) {
      return completedFuture(Answer.empty(active)); // The instance may have left during this poll.
    }
    if (joined) {
      return rebalance(rows);
    }
    joined = true;
    if (poll.limit() == 0) {
      return heartbeat().thenApply(sent -> Answer.empty(active));
    }
    // An instance that had no heartbeat may have been evicted since the rows were read.
    boolean wasAlive = state.alive().contains(poll.instance());
    return heartbeat().thenCompose(sent -> wasAlive ? rebalance(rows) : again(active));
  }

  private CompletionStage<Boolean> heartbeat() {
    byte[] key = poll.id().heartbeatKey(poll.instance());
    return store.commit(List.of(StoreAccess.put(key, ByteString.EMPTY, poll.instanceTimeout())));
  }

  private CompletionStage<Answer> rebalance(StoredRows rows) {
    ConsumerState state = rows.state().orElseThrow();
    boolean active = state.shares().containsKey(poll.instance());
    List<Transact.Step> moves = rows.rebalance(poll.instance(), state.target(poll.instance()));
    if (!moves.isEmpty()) {
      return store.commit(moves).thenCompose(moved -> again(active));
    }
    if (!active) {
      return call.backend.timers().delay(waitTime(state)).thenApply(over -> Answer.empty(false));
    }
    return store
        .commit(rows.obsoleteFailures())
        .thenCompose(deleted -> deleteHandledBacklog(rows, state))
        .thenCompose(deleted -> read(rows, state));
  }

  /** Deletes some rows of a backlog that all slices have left, or else its entry in the record. */
  private CompletionStage<Boolean> deleteHandledBacklog(StoredRows rows, ConsumerState state) {
    ConsumerRecord record = state.record();
    if (!record.hasBacklog() || Backlog.isIn(state.bookmark())) {
      return completedFuture(false);
    }
    ByteString prefix = ByteString.copyFrom(Backlog.prefix(poll.id(), record.getBacklog().getId()));
    Transact.Step last =
        rows.replace(poll.id().recordKey(), Backlog.withoutBacklog(record).toByteString());
    return store
        .scan(
            Scan.newBuilder()
                .setPrefix(prefix)
                .setKeysOnly(true)
                .setLimit(Limits.BATCH_OPERATIONS_MAX))
        .thenCompose(page ->
            store.commit(
                page.getRowsCount() == 0 && page.getNext().isEmpty()
                    ? List.of(last)
                    : page.getRowsList().stream()
                        .map(row -> StoreAccess.delete(row.getKey()))
                        .toList()));
  }

  private CompletionStage<Answer> read(StoredRows rows, ConsumerState state) {
    ConsumerRecord record = state.record();
    if (record.getClusterIncarnation() != call.backend.state().incarnation()) {
      throw ConsumerGaps.replaced(poll.id());
    }
    FeedBookmark share = state.assignment(poll.instance()).share();
    return completedFuture(record)
        .thenCompose(it -> new ShareReader(poll, it, feed(it), store, work).read(share))
        .exceptionally(failure -> {
          throw ConsumerGaps.explain(poll.id(), record, failure, this::currentSource);
        })
        .thenCompose(page ->
            page.changes().isEmpty()
                ? idle(rows, state, page)
                : completedFuture(answer(rows, page)));
  }

  private SourceFeed feed(ConsumerRecord record) {
    Keyspace source =
        call.backend.state().keyspace(poll.id().keyspace(), record.getKeyspaceIncarnation());
    return new SourceFeed(call, source, record.getKeys());
  }

  private Optional<Keyspace> currentSource() {
    ClusterState cluster = call.backend.state();
    return Optional.of(poll.id().keyspace())
        .filter(cluster::hasKeyspace)
        .map(name -> cluster.keyspace(name, 0));
  }

  private Answer answer(StoredRows rows, ChangePage page) {
    List<Change> changes = page.changes();
    PollPosition position =
        new PollPosition(
            poll.store(),
            poll.id(),
            poll.instance(),
            rows.version(poll.id().shareKey(poll.instance())),
            page.next(),
            rows.effects(),
            changes.size() == 1
                ? PreviousValues.without(changes.get(0)).toBuilder().clearAfter().build()
                : Change.getDefaultInstance());
    return new Answer(true, changes, Optional.of(position));
  }

  /** Stores the progress of an empty page, and then waits if there is nothing more to read. */
  private CompletionStage<Answer> idle(StoredRows rows, ConsumerState state, ChangePage page) {
    List<Transact.Step> progress =
        page.next().equals(page.from())
            ? List.of()
            : List.of(rows.share(poll.instance(), page.next()));
    return store
        .commit(progress)
        .thenCompose(stored -> {
          if (!stored || !page.caughtUp()) {
            return again(true);
          }
          return awaitChange(state, page.next());
        });
  }

  private CompletionStage<Answer> awaitChange(ConsumerState state, FeedBookmark share) {
    Duration wait = waitTime(state);
    if (waited || wait.isZero()) {
      return completedFuture(Answer.empty(true));
    }
    waited = true;
    return feed(state.record())
        .await(share, wait)
        .thenCompose(woken -> woken ? again(true) : completedFuture(Answer.empty(true)));
  }

  /** Leaves the client half of its instance timeout to send the next heartbeat. */
  private Duration waitTime(ConsumerState state) {
    Duration wait =
        Collections.min(
            List.of(
                poll.waitMax(),
                poll.instanceTimeout().dividedBy(2),
                call.remaining().dividedBy(2),
                state.isBalanced(poll.instance()) ? poll.waitMax() : HANDOVER_WAIT));
    return wait.isNegative() ? Duration.ZERO : wait;
  }
}

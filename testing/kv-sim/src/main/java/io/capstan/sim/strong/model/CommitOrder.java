package io.capstan.sim.strong.model;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.RequestId;
import io.capstan.v1.SliceRange;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The source of commit points. A write commits when a leader first applies its entry, or for a
 * transaction its <em>decide</em> entry. Only the identity and the success are taken from the log;
 * the effects come from the application's own record of the call.
 */
public final class CommitOrder implements WriteObserver {
  private final History history;
  private final Verdict verdict;
  private final Map<Id, Sent> requests = new HashMap<>();
  private final Map<ByteString, Sent> putsByValue = new HashMap<>();
  private final Map<String, Set<Key>> deleted = new HashMap<>();

  private record Id(int shard, long session, long sequence) {
    static Id of(OperationHeader header, long sequence) {
      RequestId id = header.getRequestId();
      return new Id(id.hasShard() ? id.getShard() : header.getShard(), id.getSession(), sequence);
    }

    static Id of(int shard, Command command) {
      return new Id(
          command.hasSessionShard() ? command.getSessionShard() : shard,
          command.getSession(),
          command.getSequence());
    }
  }

  private static final class Sent {
    final Call call;
    final List<Action> actions;
    final Set<Key> deleted = new HashSet<>();
    @Nullable ByteString version;
    boolean wasPacked;

    Sent(Call call) {
      this.call = call;
      this.actions = call.actions();
    }
  }

  public CommitOrder(History history, Verdict verdict) {
    this.history = history;
    this.verdict = verdict;
  }

  /**
   * Binds request ids to calls. A put names its call in its value, and other writes in their trace
   * context.
   */
  @Override
  public void sent(RequestFrame.Item item) {
    OperationHeader header = item.getHeader();
    Operation operation = item.getOperation();
    Id id = Id.of(header, header.getRequestId().getSequence());
    if (item.hasPuts()) {
      PackedPuts puts = item.getPuts();
      for (int i = 0; i < puts.getSequencesCount(); i++) {
        requests.putIfAbsent(Id.of(header, puts.getSequences(i)), putOf(puts.getValues(i)));
      }
    } else if (operation.hasPut()) {
      requests.putIfAbsent(id, putOf(operation.getPut().getValue()));
    } else if (id.session() != 0 && !operation.hasFindOutcome()) {
      requests.computeIfAbsent(id, unused -> new Sent(history.call(header.getTraceparent())));
    }
  }

  private Sent putOf(ByteString value) {
    return putsByValue.computeIfAbsent(
        value, unused -> new Sent(history.call(Call.writerOf(value.toStringUtf8()))));
  }

  @Override
  public void applied(int shard, List<Command> singles, List<WriteOutcome> outcomes) {
    for (int i = 0; i < singles.size(); i++) {
      Command single = singles.get(i);
      count(single, outcomes.get(i));
      boolean isWrite =
          single.getWrite().hasPut() || (single.getSequence() != 0 && !single.hasFindOutcome());
      if (isWrite && outcomes.get(i).getApplied()) {
        written(Id.of(shard, single), single, outcomes.get(i), singles.size() > 1);
      } else if (single.getMembersCount() > 0) {
        combined(shard, single, outcomes.get(i));
      }
    }
  }

  /** Commits the members of a decision in their order, with consecutive versions. */
  private void combined(int shard, Command decision, WriteOutcome whole) {
    if (!whole.getApplied()) {
      verdict.count(Count.REFUSED_COMBINATIONS, whole.getConflict() ? 0 : 1);
      return;
    }
    long first = ((LogVersion) Version.parse(whole.getVersion().toByteArray())).number();
    for (int i = 0; i < decision.getMembersCount(); i++) {
      Command member =
          decision.getMembers(i).getRequest().toBuilder()
              .setTransaction(decision.getTransaction())
              .build();
      written(Id.of(shard, member), member, withVersion(first + i), false);
      verdict.count(Count.COMBINED_BATCHES);
      verdict.count(Count.COMBINED_BATCHES_IN_FEEDS, member.hasSummary() ? 1 : 0);
    }
  }

  private static WriteOutcome withVersion(long number) {
    int positions = 1 << LogVersion.POSITION_BITS;
    LogVersion version = new LogVersion(number / positions, (int) (number % positions));
    return WriteOutcome.newBuilder().setVersion(ByteString.copyFrom(version.toBytes())).build();
  }

  private void written(Id id, Command command, WriteOutcome outcome, boolean isPacked) {
    // Only a broken server logs a put without its id.
    Sent sent = id.session() == 0 ? putsByValue.get(command.getWrite().getPut()) : requests.get(id);
    if (sent == null) {
      verdict.violated("no client has sent the applied request " + id);
    } else if (command.hasDeleteRange()) {
      deleteRange(sent, outcome.hasSlices() ? outcome.getSlices() : command.getSlices());
    } else if (outcome.getVersion().equals(sent.version)) {
      verdict.count(Count.DEDUPLICATED_RETRIES);
      verdict.count(Count.PACKED_RETRIES, isPacked ? 1 : 0);
      verdict.count(Count.SINGLE_RETRIES_OF_PACKED_PUTS, sent.wasPacked && !isPacked ? 1 : 0);
    } else {
      sent.version = outcome.getVersion();
      sent.wasPacked = isPacked;
      verdict.count(Count.PACKED_PUTS, isPacked ? 1 : 0);
      identify(sent.call, command, outcome);
      history.commit(sent.call, sent.actions);
      verdict.count(Count.COMMITS);
      if (command.getTransaction().hasAttempt()) {
        verdict.count(Count.COMMITS_ACROSS_SHARDS);
      }
    }
  }

  private static void identify(Call call, Command command, WriteOutcome outcome) {
    call.identify(command, outcome);
    if (command.getWrite().hasTouch() && !outcome.getExisted()) {
      call.actions().replaceAll(touch -> new Action.Read(touch.key(), null));
    }
  }

  /**
   * Applies one shard's step of a range deletion, except in slices that the request has covered.
   */
  private void deleteRange(Sent sent, SliceRange slices) {
    List<Action> deletes = new ArrayList<>();
    for (Action delete : sent.actions) {
      if (SliceRanges.contains(slices, delete.key().slice()) && sent.deleted.add(delete.key())) {
        deletes.add(delete);
      }
    }
    deleted.computeIfAbsent(sent.call.id(), unused -> new HashSet<>()).addAll(sent.deleted);
    history.apply(sent.call, deletes);
  }

  /** Checks that a finished range deletion has covered all its keys. */
  public void rangeDeleted(Call call) {
    verdict.require(
        deleted.getOrDefault(call.id(), Set.of()).containsAll(call.writtenKeys()),
        () -> "a range deletion skipped keys: " + call);
  }

  private void count(Command command, WriteOutcome outcome) {
    if (command.getTransaction().hasInquire()) {
      verdict.count(Count.INQUIRIES);
    }
    if (outcome.getConflict()) {
      verdict.count(Count.LOCK_CONFLICTS);
    }
  }
}

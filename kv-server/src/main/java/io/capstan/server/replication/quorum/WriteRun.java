package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumWrite;
import io.capstan.server.core.quorum.WriteEffect;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * An in-flight quorum write. After responding, it stays active until every replica has either
 * stored the row or has a hint. Thread-safe; effects run outside the lock.
 */
final class WriteRun implements QuorumOperations.Run {
  private final QuorumOperations owner;
  private final ReplicaKey key;
  private final Row row;
  private final long deadlineNanos;
  private final CompletableFuture<WriteResult> result = new CompletableFuture<>();
  private volatile boolean ended;
  // Guarded by this.
  private final QuorumWrite write;
  private final Set<String> hinted = new TreeSet<>();
  // Reachable nodes with a full disk. Written only before the first step.
  private final Set<String> full = new TreeSet<>();

  WriteRun(QuorumOperations owner, ReplicaKey key, Row row, QuorumWrite write, long deadlineNanos) {
    this.owner = owner;
    this.key = key;
    this.row = row;
    this.write = write;
    this.deadlineNanos = deadlineNanos;
  }

  CompletionStage<WriteResult> result() {
    return result;
  }

  void begin(List<String> nodes) {
    List<String> storing = nodes.stream().filter(node -> owner.canStore(node, row)).toList();
    full.addAll(nodes);
    full.removeIf(node -> storing.contains(node) || !owner.isReachable(node));
    step(() -> write.begin(storing));
  }

  @Override
  public boolean hasEnded() {
    return ended;
  }

  @Override
  public void sweep(long nowNanos) {
    if (deadlineNanos - nowNanos <= 0) {
      step(write::expired);
    }
  }

  private void step(Supplier<List<WriteEffect>> event) {
    List<WriteEffect> effects;
    boolean finished;
    synchronized (this) {
      effects = event.get();
      finished = write.isOver();
      for (WriteEffect effect : effects) {
        if (effect instanceof WriteEffect.Hint hint) {
          hinted.add(hint.node());
        }
      }
    }
    effects.forEach(this::execute);
    if (finished) {
      ended = true;
    }
  }

  private void execute(WriteEffect effect) {
    if (effect instanceof WriteEffect.Send send) {
      send(send.node());
    } else if (effect instanceof WriteEffect.Hint hint) {
      owner.keep(hint.node(), key, row);
    } else if (effect instanceof WriteEffect.Done done) {
      result.complete(new WriteResult(done.stored(), hinted(), done.superseded(), done.existed()));
    } else if (effect instanceof WriteEffect.Refused refused) {
      result.completeExceptionally(refusal(new TreeSet<>(refused.reachable())));
    } else if (effect instanceof WriteEffect.Unknown unknown) {
      result.completeExceptionally(
          CapstanException.of(
              Failure.OUTCOME_UNKNOWN,
              "the write needs %s of slice %d, but only %s acknowledged it in time"
                  .formatted(write.wanted(), key.slice(), new TreeSet<>(unknown.stored()))));
    }
  }

  private CapstanException refusal(Set<String> storing) {
    if (!full.isEmpty()) {
      return CapstanException.of(
          Failure.DISK_FULL,
          "the write needs %s of slice %d, and the disks of %s are full; free some space there"
              .formatted(write.wanted(), key.slice(), full));
    }
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the write needs %s of slice %d, and only %s can be reached; write %swhen more are back"
            .formatted(write.wanted(), key.slice(), storing, owner.advice(key, write.needed())));
  }

  private synchronized Set<String> hinted() {
    return Set.copyOf(hinted);
  }

  private void send(String node) {
    long sentNanos = owner.now();
    CompletionStage<Stored> sent;
    try {
      sent = owner.replica(node).store(key, row);
    } catch (RuntimeException e) {
      sent = CompletableFuture.failedFuture(e);
    }
    var unused =
        sent.whenComplete(
            (stored, failure) -> {
              owner.answered(node, sentNanos);
              if (failure != null) {
                step(() -> write.lost(node));
              } else {
                step(() -> write.stored(node, stored.superseded(), stored.hadValue()));
              }
            });
  }
}

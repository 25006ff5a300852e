package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.observability.tracing.Span;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A decorator that records a span for each replica call of a traced request. Thread-safe. */
public final class TracedReplica extends ForwardingReplica {
  private final Function<String, Span> begin;
  private final Function<Span, Replica> replica;

  /**
   * Wraps a replica.
   *
   * @param begin starts a span, given the operation's name
   * @param replica returns the replica to call within that span
   */
  private TracedReplica(
      Replica delegate, Function<String, Span> begin, Function<Span, Replica> replica) {
    super(delegate);
    this.begin = begin;
    this.replica = replica;
  }

  /** Returns a coordinator-side wrapper, whose spans last from request to response. */
  static Replica forCoordinator(Replica replica, String node, Span request) {
    return new TracedReplica(
        replica,
        verb -> request.begin(Span.Kind.CLIENT, verb, node).note("capstan.replica", node),
        replica::under);
  }

  /** Returns a replica-side wrapper, whose spans cover only the local work. */
  public static Replica forReplica(Replica delegate, Span parent) {
    return new TracedReplica(
        delegate, verb -> parent.begin(Span.Kind.SERVER, verb, ""), unused -> delegate);
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return traced("store", target -> target.store(key, row));
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return traced("read", target -> target.read(key));
  }

  @Override
  public CompletionStage<Confirmation<Optional<Row>>> confirm(ReplicaKey key, Leaf leaf) {
    return traced("read", target -> target.confirm(key, leaf));
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    return traced("scan", target -> target.page(request));
  }

  private <T> CompletionStage<T> traced(
      String verb, Function<Replica, CompletionStage<T>> request) {
    Span span = begin.apply(verb);
    CompletionStage<T> answer;
    try {
      answer = request.apply(replica.apply(span));
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return span.endWith(answer);
  }
}

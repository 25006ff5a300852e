package io.capstan.server.observability.tracing;

import io.capstan.error.CapstanException;
import java.util.concurrent.CompletionStage;

/**
 * A unit of work within a request's trace. Untraced requests, which are the majority, use the no-op
 * span {@link #none}. Thread-safe.
 *
 * <p>Row keys and values must never be recorded in a span.
 */
public interface Span {
  /** The relationship of a span to its parent, as in OpenTelemetry. */
  enum Kind {
    /** Handles a request from a client or another node. */
    SERVER,
    /** Sends a request to a node and waits for the response. */
    CLIENT,
    /** Performs local work. */
    INTERNAL
  }

  static Span none() {
    return NoSpan.INSTANCE;
  }

  /** Returns true if this span is part of a sampled trace. */
  boolean isTraced();

  /**
   * Starts a child span, which the caller must end.
   *
   * @param verb the action, which is the first part of the span's name
   * @param object the target of the action, or empty if the verb suffices
   */
  Span begin(Kind kind, String verb, String object);

  Span note(String attribute, String value);

  Span note(String attribute, long value);

  /** Returns the W3C trace context to propagate to another node; empty if untraced. */
  String traceparent();

  /** Ends this span with the name of an error, or with an empty string on success. */
  void end(String failure);

  /** Ends this span when the work completes, and only then completes the returned stage. */
  default <T> CompletionStage<T> endWith(CompletionStage<T> work) {
    return work.whenComplete((done, thrown) ->
        end(thrown == null ? "" : CapstanException.from(thrown).failure().name()));
  }
}

package io.capstan.server.observability.tracing;

import java.util.concurrent.CompletionStage;

/** The no-op span returned by {@link Span#none}. */
final class NoSpan implements Span {
  static final NoSpan INSTANCE = new NoSpan();

  private NoSpan() {}

  @Override
  public boolean isTraced() {
    return false;
  }

  @Override
  public Span begin(Kind kind, String verb, String object) {
    return this;
  }

  @Override
  public Span note(String attribute, String value) {
    return this;
  }

  @Override
  public Span note(String attribute, long value) {
    return this;
  }

  @Override
  public String traceparent() {
    return "";
  }

  @Override
  public void end(String failure) {}

  @Override
  public <T> CompletionStage<T> endWith(CompletionStage<T> work) {
    return work;
  }
}

package io.capstan.server.core.history;

import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Operations on lazy sequences that can be iterated more than once. */
final class Sequences {
  private Sequences() {}

  static <A, B> Iterable<B> map(Iterable<A> all, Function<A, B> function) {
    return () -> stream(all).map(function).iterator();
  }

  static <A> Iterable<A> filter(Iterable<A> all, Predicate<A> condition) {
    return () -> stream(all).filter(condition).iterator();
  }

  static <A> List<A> first(Iterable<A> all, int count) {
    return stream(all).limit(count).toList();
  }

  private static <A> Stream<A> stream(Iterable<A> all) {
    return StreamSupport.stream(all.spliterator(), false);
  }
}

package io.capstan;

import io.capstan.runtime.Futures;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Thrown by a {@link ConsumerDelivery} if the first pending change has failed on its own. */
final class ChangeFailed extends RuntimeException {
  private static final long serialVersionUID = 1;

  private static final int CAUSES_MAX = 32;
  private static final int TEXT_MAX = 500;

  /** The refusals that a change's contents can cause, unlike a revoked role or a restore. */
  private static final Set<io.capstan.error.Failure> CAUSED_BY_CONTENTS =
      EnumSet.of(
          io.capstan.error.Failure.INVALID_ARGUMENT,
          io.capstan.error.Failure.LIMIT_EXCEEDED,
          io.capstan.error.Failure.CROSS_SHARD,
          io.capstan.error.Failure.NOT_A_NUMBER,
          io.capstan.error.Failure.NUMBER_OVERFLOW,
          io.capstan.error.Failure.OLD_VALUE_TOO_LARGE,
          io.capstan.error.Failure.ROW_ABSENT,
          io.capstan.error.Failure.OUT_OF_BOUNDS);

  /**
   * Part of the message of a transaction that was too slow, for which the cluster may be at fault.
   */
  private static final String OVERDUE = "exceeded its time limit";

  ChangeFailed(Throwable thrown) {
    super(null, thrown, false, false);
  }

  /** Returns the exception of the handler, or of its commit. */
  Throwable thrown() {
    return Objects.requireNonNull(getCause());
  }

  /** Returns false if the cluster or the JVM is at fault, so that a good change would fail too. */
  boolean countsAgainstTheChange() {
    return causes(thrown()).stream().noneMatch(ChangeFailed::isEnvironmental);
  }

  private static boolean isEnvironmental(Throwable cause) {
    if (cause instanceof io.capstan.error.CapstanException failure) {
      return !CAUSED_BY_CONTENTS.contains(failure.failure())
          || failure.error().getMessage().contains(OVERDUE);
    }
    if (cause instanceof CapstanException failure) {
      return !CAUSED_BY_CONTENTS.contains(
          io.capstan.error.Failure.valueOf(failure.failure().name()));
    }
    return cause instanceof InterruptedException
        || cause instanceof OutOfMemoryError
        || cause instanceof LinkageError;
  }

  /** Returns an exception's text for operators, with its root cause if that says more. */
  static String describe(Throwable thrown) {
    List<Throwable> causes = causes(Futures.unwrap(thrown));
    Throwable root = causes.get(causes.size() - 1);
    String text = causes.get(0).toString();
    return causes.size() == 1 || text.contains(String.valueOf(root.getMessage()))
        ? shortened(text)
        : shortened(text) + "; caused by " + shortened(root.toString());
  }

  private static String shortened(String text) {
    return text.codePointCount(0, text.length()) <= TEXT_MAX
        ? text
        : text.substring(0, text.offsetByCodePoints(0, TEXT_MAX)) + "…";
  }

  private static List<Throwable> causes(Throwable thrown) {
    return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX).toList();
  }
}

package io.capstan.internal.sdk.consumer;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.SizeLimits;
import io.capstan.runtime.Futures;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Thrown by a {@link ConsumerDelivery} if the first pending change has failed on its own. */
public final class ChangeFailed extends RuntimeException {
  private static final long serialVersionUID = 1;

  private static final int CAUSES_MAX = 32;
  private static final int TEXT_MAX = 500;

  /** The refusals that a change's contents can cause, unlike a revoked role or a restore. */
  private static final Set<Failure> CAUSED_BY_CONTENTS =
      EnumSet.of(
          Failure.INVALID_ARGUMENT,
          Failure.LIMIT_EXCEEDED,
          Failure.CROSS_SHARD,
          Failure.NOT_A_NUMBER,
          Failure.NUMBER_OVERFLOW,
          Failure.OLD_VALUE_TOO_LARGE,
          Failure.ROW_ABSENT,
          Failure.OUT_OF_BOUNDS);

  /**
   * Part of the message of a transaction that was too slow, for which the cluster may be at fault.
   */
  private static final String OVERDUE = "exceeded its time limit";

  public ChangeFailed(Throwable thrown) {
    super(null, thrown, false, false);
  }

  /** Returns the exception of the handler, or of its commit. */
  Throwable thrown() {
    return Objects.requireNonNull(getCause());
  }

  /** Returns false if the cluster or the JVM is at fault, so that a good change would fail too. */
  public boolean countsAgainstTheChange(TypedFailures typed) {
    return causes(thrown()).stream().noneMatch(cause -> isEnvironmental(cause, typed));
  }

  private static boolean isEnvironmental(Throwable cause, TypedFailures typed) {
    if (cause instanceof CapstanException failure) {
      return !CAUSED_BY_CONTENTS.contains(failure.failure())
          || SizeLimits.isRefusal(failure)
          || failure.error().getMessage().contains(OVERDUE);
    }
    Failure code = typed.codeOf(cause);
    if (code != null) {
      return !CAUSED_BY_CONTENTS.contains(code) || SizeLimits.isRefusal(code, cause.getMessage());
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

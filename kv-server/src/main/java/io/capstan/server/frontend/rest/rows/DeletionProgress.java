package io.capstan.server.frontend.rest.rows;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.DeleteRangeResult;
import io.capstan.v1.DeleteResult;
import org.jspecify.annotations.Nullable;

/**
 * The result of a step of a range deletion, or of one of its concurrent writes.
 *
 * @param superseded the number of rows that remain because they have a later write
 * @param next the key to continue from, or empty if the range has ended
 * @param wrote whether a write was acknowledged that a refusal would conceal
 */
record DeletionProgress(
    long deleted,
    long superseded,
    ByteString next,
    boolean wrote,
    @Nullable CapstanException failure) {
  static DeletionProgress upTo(ByteString next) {
    return new DeletionProgress(0, 0, next, false, null);
  }

  static DeletionProgress of(DeleteRangeResult result) {
    return new DeletionProgress(
        result.getDeleted(), 0, result.getNext(), result.getDeleted() > 0, null);
  }

  /** Returns the result of a delete that stands for a number of rows. */
  static DeletionProgress of(DeleteResult result, int rows) {
    boolean lost = result.getSuperseded();
    return new DeletionProgress(
        result.getExisted() && !lost ? rows : 0, lost ? rows : 0, ByteString.EMPTY, !lost, null);
  }

  static DeletionProgress failed(Throwable failure, ByteString firstKey) {
    return new DeletionProgress(0, 0, firstKey, false, CapstanException.from(failure));
  }

  DeletionProgress plus(DeletionProgress other) {
    boolean isFirst =
        other.next.isEmpty() || (!next.isEmpty() && KeyRanges.ORDER.compare(next, other.next) < 0);
    return new DeletionProgress(
        deleted + other.deleted,
        superseded + other.superseded,
        isFirst ? next : other.next,
        wrote || other.wrote,
        failure == null || other.isUnknown() ? other.failure : failure);
  }

  private boolean isUnknown() {
    return failure != null && !failure.failure().definite();
  }

  /**
   * Throws if the count is unknown, or if the step was refused without any effect. After a partial
   * refusal, the caller gets the count, and its next request repeats the refused writes.
   */
  void check() {
    if (failure != null && isUnknown()) {
      throw CapstanException.of(
          failure.failure(),
          "this request deleted at least %d rows, and possibly more: %s"
              .formatted(deleted, failure.error().getMessage()));
    }
    if (failure != null && !wrote) {
      throw failure;
    }
  }
}

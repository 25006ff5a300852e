package io.capstan.sim.strong.model;

import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent.Cause;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import org.jspecify.annotations.Nullable;

/**
 * One committed write of one key, which a feed must report unless it deletes an absent row.
 *
 * @param position the position in the commit order
 */
record Mutation(
    Call call,
    Action action,
    @Nullable Cell before,
    @Nullable Cell after,
    int position,
    long nanos) {
  Cause cause() {
    if (after == null) {
      return Cause.CAUSE_DELETE;
    }
    return action instanceof Action.Touch ? Cause.CAUSE_TOUCH : Cause.CAUSE_PUT;
  }

  /** Returns true if a shard may apply this write out of order with other increments. */
  boolean mayCommute() {
    return call.isTransaction() && action instanceof Action.Add;
  }

  boolean isRangeDelete() {
    return call.committed() == null;
  }

  boolean expires() {
    return after != null && after.expires();
  }

  /** Returns true if the call had found the row absent. */
  boolean sawNoRow() {
    return call.actions().contains(new Action.Read(action.key(), null)) && after != null;
  }

  /** Returns true if the change names this write. Range deletions have no known version. */
  boolean isSourceOf(Change change) {
    if (!change.getEvent().hasDelta()) {
      return call.version().equals(change.getVersion());
    }
    // A sum has a version of its own. The id has the transaction's, and then the attempt's nonce.
    var id = change.getEvent().getTransaction().getId().asReadOnlyByteBuffer();
    return mayCommute()
        && id.getLong() == ((LogVersion) Version.parse(call.version().toByteArray())).number()
        && (call.nonce() == 0 || id.getLong() == call.nonce());
  }

  @Override
  public String toString() {
    return "#" + position + " " + call.id() + " " + action;
  }
}

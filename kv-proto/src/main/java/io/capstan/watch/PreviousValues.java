package io.capstan.watch;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.protocol.FeedOptions;
import io.capstan.v1.Change;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;

/** The rules by which readers receive the previous values of changes (protocols/feed.md R28). */
public final class PreviousValues {
  private PreviousValues() {}

  /** Returns true if the keyspace's new changes have previous values. */
  public static boolean areRecorded(Keyspace keyspace) {
    return keyspace.hasHistory() || keyspace.getFeed().getPrevious();
  }

  /** Throws OPERATION_UNSUPPORTED unless they {@linkplain #areRecorded are recorded}. */
  public static void require(Keyspace keyspace) {
    if (areRecorded(keyspace)) {
      return;
    }
    String name = keyspace.getName();
    throw CapstanException.of(
        Failure.OPERATION_UNSUPPORTED,
        keyspace.getMode() == Mode.MODE_EVENTUAL
            ? "keyspace '%s' is EVENTUAL, so its changes have no previous values; use a STRONG keyspace with --feed-previous"
                .formatted(name)
            : "keyspace '%s' does not record previous values; turn them on with kv keyspace alter %s%s --feed-previous"
                .formatted(name, name, FeedOptions.isOn(keyspace) ? "" : " --feed 24h"));
  }

  /** Returns a change whose previous value is unknown. */
  public static Change without(Change change) {
    return change.hasBefore() || change.getBeforeKnown()
        ? change.toBuilder().clearBefore().clearBeforeKnown().build()
        : change;
  }

  /** Returns a change with only the values that a request asks for. */
  public static Change select(ReadChanges request, Change change) {
    if (!request.getFeed().getKeysOnly()) {
      return request.getWantBefore() ? change : without(change);
    }
    return change.getAfter().getValue().isEmpty()
        ? without(change)
        : without(change).toBuilder().setAfter(RowRevision.getDefaultInstance()).build();
  }

  /**
   * Returns true if a feed's change must start a new page. With this rule, previous values make no
   * page larger than a full one that ends with the largest value, for which readers reserve memory.
   */
  public static boolean overflows(long pageBytes, Change change) {
    return pageBytes > 0
        && change.hasBefore()
        && change.hasEvent()
        && pageBytes + change.getSerializedSize() > Limits.SCAN_BYTES_MAX + Limits.VALUE_BYTES_MAX;
  }
}

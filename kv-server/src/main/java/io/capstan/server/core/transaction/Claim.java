package io.capstan.server.core.transaction;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The rows that a request or an intent needs, each in shared or exclusive mode. Two claims conflict
 * if they have a row in common that at least one needs exclusively.
 */
public sealed interface Claim {
  /** A claim that conflicts with every intent that writes. */
  Claim ALL_SHARED = new Range(key -> true, false);

  record Key(int keyspace, ByteString key) {}

  /** Individual rows. A key maps to true if it is needed exclusively. */
  record Keys(Map<Key, Boolean> exclusive) implements Claim {}

  /**
   * All rows that pass a test. Intents have no ranges, so ranges are not compared with each other.
   */
  record Range(Predicate<Key> contains, boolean exclusive) implements Claim {}

  /** Returns the claim of a read of individual rows. */
  static Claim reading(int keyspace, List<ByteString> keys) {
    Map<Key, Boolean> claimed = new HashMap<>();
    keys.forEach(key -> claimed.put(new Key(keyspace, key), false));
    return new Keys(claimed);
  }

  /** Returns the claim of a range with the bounds of a scan. */
  static Claim range(
      int keyspace, ByteString prefix, ByteString start, ByteString end, boolean exclusive) {
    Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
    return new Range(
        row ->
            row.keyspace() == keyspace
                && row.key().startsWith(prefix)
                && order.compare(row.key(), start) >= 0
                && (end.isEmpty() || order.compare(row.key(), end) < 0),
        exclusive);
  }

  static Claim of(Intent intent) {
    Map<Key, Boolean> claimed = new HashMap<>();
    for (Intent.Lock lock : intent.getLocksList()) {
      claimed.put(new Key(lock.getKeyspaceIncarnation(), lock.getKey()), lock.getExclusive());
    }
    return new Keys(claimed);
  }

  static Claim of(Command command) {
    int keyspace = command.getKeyspaceIncarnation();
    if (command.getMigration().hasFreeze()) {
      return new Range(key -> true, true);
    }
    if (command.hasDeleteRange()) {
      DeleteRange range = command.getDeleteRange();
      return range(keyspace, range.getPrefix(), range.getStart(), range.getEnd(), true);
    }
    Map<Key, Boolean> claimed = new HashMap<>();
    for (Write write :
        command.hasWrite() ? List.of(command.getWrite()) : command.getBatch().getWritesList()) {
      claimed.put(new Key(keyspace, write.getKey()), true);
    }
    for (TransactionStep step : command.getTransaction().getStepsList()) {
      claimed.put(
          new Key(step.getKeyspaceIncarnation(), step.getWrite().getKey()), Steps.writes(step));
    }
    return new Keys(claimed);
  }
}

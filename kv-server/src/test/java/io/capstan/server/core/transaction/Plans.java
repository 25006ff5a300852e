package io.capstan.server.core.transaction;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Row;
import io.capstan.server.core.SessionTable;
import io.capstan.server.strong.apply.Replica;
import io.capstan.v1.KeyRange;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Transactions for tests, on one key per shard. */
public final class Plans {
  public static final ByteString KEY = ByteString.copyFromUtf8("k");
  static final long SESSION = SessionTable.idOf(1, 0);

  private Plans() {}

  static TransactionStep step(Write write) {
    return TransactionStep.newBuilder()
        .setKeyspaceIncarnation(Replica.KEYSPACE)
        .setWrite(write)
        .build();
  }

  static TransactionStep bounded(String key, long delta, Bounds.Builder bounds) {
    return step(Commands.increment(key, delta)).toBuilder().setBounds(bounds).build();
  }

  /** Returns the condition that a range has exactly these rows. */
  static TransactionStep range(KeyRange keys, SortedMap<String, Row> rows) {
    RangeDigest digest = new RangeDigest();
    rows.forEach(
        (key, row) -> digest.add(Commands.text(key), ByteString.copyFrom(row.version().toBytes())));
    var step = TransactionStep.newBuilder().setKeyspaceIncarnation(Replica.KEYSPACE);
    step.getRangeBuilder()
        .setKeys(keys)
        .setSlices(SliceRanges.ALL)
        .setRows(rows.size())
        .setDigest(digest.finish());
    return step.build();
  }

  /**
   * Parses steps such as "0+ 1! 2?", which increments the row in shard 0, and requires that it is
   * absent in shard 1 and present in shard 2. "0<3" is a bounded increment whose sum must be below
   * 3, and "0#" requires an empty range. A sequence number of 0 means no request id.
   */
  public static Plan of(int sequence, String steps) {
    SortedMap<Integer, List<TransactionStep>> parts = new TreeMap<>();
    for (String text : steps.split(" ", -1)) {
      var step =
          TransactionStep.newBuilder()
              .setPosition(parts.size())
              .setKeyspaceIncarnation(Replica.KEYSPACE);
      Write.Builder write = step.getWriteBuilder().setKey(KEY);
      switch (text.charAt(1)) {
        case '+' -> write.setIncrement(1);
        case '!' -> write.getCheckBuilder().setAbsent(true);
        case '?' -> write.getCheckBuilder().setPresent(true);
        case '<' ->
            step.setWrite(write.setIncrement(1)).getBoundsBuilder().setMax(text.charAt(2) - '1');
        case '#' -> step.clearWrite().setRange(range(KeyRanges.ALL, new TreeMap<>()).getRange());
        default -> write.setGet(true);
      }
      parts.put(text.charAt(0) - '0', List.of(step.build()));
    }
    return new Plan(
        steps.charAt(0) - '0',
        Command.newBuilder()
            .setKeyspaceIncarnation(Replica.KEYSPACE)
            .setSession(sequence == 0 ? 0 : SESSION)
            .setSequence(sequence)
            .build(),
        parts);
  }
}

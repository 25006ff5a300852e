package io.capstan.server.core.transaction;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.server.core.SessionTable;
import io.capstan.server.strong.apply.Replica;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Transactions for tests, on one key per shard. */
public final class Plans {
  public static final ByteString KEY = ByteString.copyFromUtf8("k");
  static final long SESSION = SessionTable.idOf(1, 0);

  private Plans() {}

  /**
   * Parses steps such as "0+ 1! 2?", which increments the row in shard 0, and requires that it is
   * absent in shard 1 and present in shard 2. A sequence number of 0 means no request id.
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

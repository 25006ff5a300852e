package io.capstan.server.core.transaction;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.PendingTransactions;
import io.capstan.server.strong.apply.Replica;
import io.capstan.server.strong.apply.ShardContents;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One stored state of a real shard. Each command is applied by a replica that has just restarted
 * from that state. Equal states are the same object.
 */
final class ShardImage {
  record Result(ShardImage image, WriteOutcome outcome) {}

  final Replica replica;
  private final MemoryRowStore store;
  private final Map<List<Object>, ShardImage> known;
  private final Map<Command, Result> results = new HashMap<>();

  private ShardImage(MemoryRowStore store, Map<List<Object>, ShardImage> known) {
    store.flush();
    this.store = store;
    this.known = known;
    this.replica = new Replica(store);
  }

  /** Returns a shard with the session {@link Plans#SESSION}. */
  static ShardImage initial() {
    return new ShardImage(new MemoryRowStore(), new HashMap<>())
        .apply(Commands.openSession())
        .image();
  }

  PendingTransactions pending() {
    return replica.applier.transactions();
  }

  Result apply(Command command) {
    return results.computeIfAbsent(command, this::compute);
  }

  /** A command without any effect takes no log index, which keeps the number of states small. */
  private Result compute(Command command) {
    MemoryRowStore next = store.afterCrash();
    WriteOutcome outcome = new Replica(next).one(command);
    List<Object> contents = contents(next);
    return new Result(
        contents.equals(contents(store))
            ? this
            : known.computeIfAbsent(
                List.of(replica.index(), contents), unused -> new ShardImage(next, known)),
        outcome);
  }

  private static List<Object> contents(RowStore store) {
    List<Object> contents = new ArrayList<>();
    try (RowStore.View view = store.snapshot()) {
      contents.add(
          AppliedRecords.read(view, Replica.KEYS)
              .map(row -> List.of(row.getAbortedBelow(), row.getVersionOffset())));
      for (RowKey prefix : ShardContents.prefixes(view, Replica.KEYS)) {
        if (prefix.kind() != RowKey.Kind.APPLIED) {
          view.entries(prefix, new PageLimit(100, 1 << 20))
              .forEach(row ->
                  contents.add(
                      ByteString.copyFrom(row.key()).concat(ByteString.copyFrom(row.value()))));
        }
      }
    }
    return contents;
  }
}

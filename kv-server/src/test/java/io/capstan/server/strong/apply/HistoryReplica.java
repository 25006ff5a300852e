package io.capstan.server.strong.apply;

import static io.capstan.server.strong.apply.Replica.KEYSPACE;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.HistoryCommand;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.core.history.ChangeReads;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.core.history.RangeReads;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Retention;
import io.capstan.v1.RowRevision;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A test driver for a replica that has one keyspace with history. */
final class HistoryReplica {
  final RowStore store = new MemoryRowStore();
  Replica replica = new Replica(store);
  long nowMillis = 1_000_000;
  boolean format3;
  private final Retention retention;

  HistoryReplica(Retention retention) {
    this.retention = retention;
  }

  void restart() {
    replica = new Replica(store);
  }

  Command command(HistoryCommand.Builder command) {
    return Command.newBuilder()
        .setKeyspaceIncarnation(KEYSPACE)
        .setHistory(command.setRetention(retention))
        .build();
  }

  Command command(HistoryWrite.Builder write) {
    return command(HistoryCommand.newBuilder().setRequest(write));
  }

  List<WriteOutcome> apply(Command... commands) {
    return replica.apply(
        Commands.entry(nowMillis, commands).toBuilder().setRepeatsExpiry(format3).build());
  }

  WriteOutcome write(HistoryWrite.Builder write) {
    return apply(command(write)).get(0);
  }

  <T> T read(Function<HistoryView, T> reading) {
    return replica.rows.read(KEYSPACE, reading);
  }

  HistoryHead head() {
    return read(HistoryView::head);
  }

  /** Reads all rows of a range, in pages of at most {@code limit} rows. */
  List<RowRevision> rows(KeyRange keys, long revision, int limit) {
    Range first = Range.newBuilder().setKeys(keys).setRevision(revision).setLimit(limit).build();
    RangeResult page = RangeResult.newBuilder().setNext(first).build();
    List<RowRevision> rows = new ArrayList<>();
    while (page.hasNext()) {
      Range next = page.getNext();
      page = read(view -> RangeReads.page(view, next));
      rows.addAll(page.getRowsList());
    }
    return rows;
  }

  List<ChangesResult> pages(KeyRange keys, long from) {
    ReadChanges.Builder request = ReadChanges.newBuilder().setKeys(keys).setWantBefore(true);
    request.getFromBuilder().setRevision(from);
    List<ChangesResult> pages = new ArrayList<>();
    while (request.getFrom().getRevision() <= head().getRevision()) {
      ChangesResult page = read(view -> ChangeReads.page(view, request.build()));
      pages.add(page);
      request.setFrom(page.getNext());
    }
    return pages;
  }

  List<Change> changes(KeyRange keys, long from) {
    return pages(keys, from).stream().flatMap(page -> page.getChangesList().stream()).toList();
  }
}

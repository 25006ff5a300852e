package io.capstan.server.storage.rocksdb;

import static io.capstan.server.storage.rocksdb.GarbageEstimate.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The policy that selects key ranges for compaction. A range qualifies only if its garbage is a
 * large enough share of the files that overlap it, which keeps the work proportional to the
 * garbage. Pure.
 */
final class CompactionPlan {
  /** Less garbage than this is not worth a flush and a compaction. */
  static final long GARBAGE_BYTES_MIN = 256 << 10;

  // The file bytes that may be rewritten for each byte of garbage. Growing garbage gets the lowest
  // allowance, because waiting frees more for the same work.
  private static final int ALLOWANCE_GROWING = 3;
  private static final int ALLOWANCE_SETTLED = 10;
  private static final int ALLOWANCE_DISK_FULL = 50;

  private CompactionPlan() {}

  /** An SST file, with inclusive bounds and the uncompressed size of its entries. */
  record Table(int level, ByteString first, ByteString last, long bytes, long rawBytes) {}

  /** The key range [from, to). */
  record Span(ByteString from, ByteString to) {
    List<Table> overlapping(List<Table> tables) {
      return tables.stream()
          .filter(table -> KEY_ORDER.compare(table.first(), to) < 0)
          .filter(table -> KEY_ORDER.compare(table.last(), from) >= 0)
          .toList();
    }
  }

  /** Spans, and the amount by which their allowance exceeds their cost. */
  private record Choice(List<Span> spans, long gain) {
    static final Choice NONE = new Choice(List.of(), 0);

    Choice plus(Choice more) {
      return new Choice(
          Stream.concat(spans.stream(), more.spans.stream()).toList(), gain + more.gain);
    }
  }

  /**
   * Returns the ranges that are worth compacting.
   *
   * @param garbage the ledger's entries in key order
   */
  static List<Span> select(List<GarbageEstimate> garbage, List<Table> tables, boolean isDiskFull) {
    long bytes = garbage.stream().mapToLong(GarbageEstimate::bytes).sum();
    return bytes < GARBAGE_BYTES_MIN ? List.of() : best(garbage, tables, isDiskFull).spans();
  }

  /** Chooses between one span for all entries and the best choices for each half of them. */
  private static Choice best(
      List<GarbageEstimate> garbage, List<Table> tables, boolean isDiskFull) {
    ByteString to = garbage.stream().map(GarbageEstimate::to).max(KEY_ORDER).orElseThrow();
    Span span = new Span(garbage.get(0).from(), to);
    List<Table> rewritten = span.overlapping(tables);
    long allowance =
        garbage.stream().mapToLong(each -> each.bytes() * allowance(each, isDiskFull)).sum();
    // The fixed cost keeps entries that share no file yet, but share a memtable, in one span.
    long gain = allowance - bytes(rewritten) - GARBAGE_BYTES_MIN;
    int half = garbage.size() / 2;
    Choice halves =
        half == 0
            ? Choice.NONE
            : best(garbage.subList(0, half), rewritten, isDiskFull)
                .plus(best(garbage.subList(half, garbage.size()), rewritten, isDiskFull));
    return gain > halves.gain() ? new Choice(List.of(span), gain) : halves;
  }

  private static int allowance(GarbageEstimate garbage, boolean isDiskFull) {
    if (isDiskFull) {
      return ALLOWANCE_DISK_FULL;
    }
    return garbage.isGrowing() ? ALLOWANCE_GROWING : ALLOWANCE_SETTLED;
  }

  /** Splits a span at file boundaries into consecutive steps of about {@code stepBytes} each. */
  static List<Span> steps(Span span, List<Table> tables, long stepBytes) {
    List<Table> ordered = new ArrayList<>(span.overlapping(tables));
    ordered.sort(Comparator.comparing(Table::first, KEY_ORDER));
    List<Span> steps = new ArrayList<>();
    ByteString from = span.from();
    long bytes = 0;
    for (Table table : ordered) {
      if (bytes + table.bytes() > stepBytes
          && bytes > 0
          && KEY_ORDER.compare(table.first(), from) > 0) {
        steps.add(new Span(from, table.first()));
        from = table.first();
        bytes = 0;
      }
      bytes += table.bytes();
    }
    steps.add(new Span(from, span.to()));
    return steps;
  }

  /**
   * Returns the inputs with which a compaction of the span leaves level 0. RocksDB does not limit
   * their size: it takes all files that overlap transitively, and the base level's files under
   * them.
   */
  static List<Table> levelZeroInputs(Span span, List<Table> tables, int baseLevel) {
    List<Table> levelZero = tables.stream().filter(table -> table.level() == 0).toList();
    List<Table> inputs = span.overlapping(levelZero);
    if (inputs.isEmpty()) {
      return inputs;
    }
    int before;
    do {
      before = inputs.size();
      inputs = extent(inputs).overlapping(levelZero);
    } while (inputs.size() > before);
    return extent(inputs).overlapping(tables).stream()
        .filter(table -> table.level() <= baseLevel)
        .toList();
  }

  /** Returns the smallest span that contains the files, of which there must be at least one. */
  static Span extent(List<Table> tables) {
    ByteString last = tables.stream().map(Table::last).max(KEY_ORDER).orElseThrow();
    return new Span(
        tables.stream().map(Table::first).min(KEY_ORDER).orElseThrow(),
        ByteString.copyFrom(RowKey.successor(last.toByteArray())));
  }

  static long bytes(List<Table> tables) {
    return tables.stream().mapToLong(Table::bytes).sum();
  }
}

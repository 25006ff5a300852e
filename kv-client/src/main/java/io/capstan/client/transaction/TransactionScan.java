package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.GetResult;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that merges stored rows with a transaction's writes. It adds exactly the keys that it
 * passes to the read set, so rows beyond its limit cause no conflict. Does no I/O. Not thread-safe.
 */
final class TransactionScan {
  private final RangeQuery options;
  private final RangeQuery.@Nullable Filter filter;
  private final ReadSet reads;
  private final NavigableMap<ByteString, BufferedWrite> writes = new TreeMap<>(KeyRanges.ORDER);
  private final long nowMillis;
  private final List<ScanResult.Row> rows = new ArrayList<>();
  private TransactionRange rest;
  private boolean done;

  /** Whether the filter drops rows, so that small requests would make little progress. */
  private boolean sparse;

  TransactionScan(
      RangeQuery options, ReadSet reads, Collection<BufferedWrite> own, long nowMillis) {
    this.options = options;
    this.filter = options.filter();
    this.sparse = filter != null && filter.sparse();
    this.reads = reads;
    this.nowMillis = nowMillis;
    this.rest = options.range();
    for (BufferedWrite write : own) {
      if (rest.contains(write.key())) {
        writes.put(write.key().bytes(), write);
      }
    }
  }

  /**
   * Consumes the known rows. Returns the step that fetches more, or null at the end of the scan.
   */
  Transact.@Nullable Step advance() {
    while (!done && !rest.isEmpty()) {
      TransactionRange known = reads.knownHead(rest, options.reverse());
      if (known == null) {
        return rest.scan(pageRows(), options.reverse());
      }
      consume(known);
      skipTo(options.reverse() ? known.start() : known.end());
    }
    return null;
  }

  /** Adds the result of the step that {@link #advance} returned. */
  void add(ScanResult page, int snapshot) {
    reads.addPage(rest, options.reverse(), page, snapshot);
  }

  List<ScanResult.Row> rows() {
    return rows;
  }

  private int pageRows() {
    if (options.limit() == 0 || sparse) {
      return options.pageRows();
    }
    // Each write may have deleted one row of the page.
    int wanted = (int) Math.min(options.limit() - rows.size(), options.pageRows());
    return Math.min(wanted + rest.select(writes).size(), options.pageRows());
  }

  private void consume(TransactionRange known) {
    NavigableSet<ByteString> keys = new TreeSet<>(known.select(writes).navigableKeySet());
    reads.found(known).forEach(row -> keys.add(row.getKey()));
    for (ByteString key : options.reverse() ? keys.descendingSet() : keys) {
      try {
        done = emit(key) && rows.size() == options.limit();
      } catch (CapstanException failedIncrement) {
        reads.use(known.through(key, options.reverse()));
        throw failedIncrement;
      }
      if (done) {
        reads.use(known.through(key, options.reverse()));
        return;
      }
    }
    reads.use(known);
  }

  /** Adds the key's row to the result, and returns false if the scan omits it. */
  private boolean emit(ByteString key) {
    if (filter != null && !filter.matches().test(key)) {
      sparse = true;
      return false;
    }
    GetResult stored = reads.peek(new TransactionKey(rest.keyspace(), key));
    BufferedWrite write = writes.get(key);
    GetResult row = write == null ? stored : write.over(stored, nowMillis);
    if (row.getFound()) {
      rows.add(
          ScanResult.Row.newBuilder()
              .setKey(key)
              .setValue(options.keysOnly() ? ByteString.EMPTY : row.getValue())
              .setVersion(row.getVersion())
              .setExpiresAtMillis(row.getExpiresAtMillis())
              .build());
    }
    return row.getFound();
  }

  private void skipTo(ByteString bound) {
    ByteString next = filter == null || bound.isEmpty() ? bound : filter.skip().apply(bound);
    done |= next.isEmpty();
    rest = options.reverse() ? rest.to(next) : rest.from(next);
  }
}

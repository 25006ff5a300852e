package io.capstan;

import io.capstan.client.Row;
import io.capstan.client.ScanPage;
import io.capstan.client.Scanner;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One scan, page by page. Each page is a read of its own: rows of different pages may be of
 * different moments.
 *
 * <p>Thread safety: one page at a time.
 */
public final class Scan<K, V> {
  private final Caller caller;
  private final Scanner scanner;
  private final Function<Row, Entry<K, V>> entry;

  /** Fetched, and not given out yet: no row is passed over because one cannot be decoded. */
  private volatile @Nullable ScanPage fetched;

  private volatile boolean last;

  Scan(Caller caller, Scanner scanner, Function<Row, Entry<K, V>> entry) {
    this.caller = caller;
    this.scanner = scanner;
    this.entry = entry;
  }

  /** The next rows; none: the scan is at its end. A page that failed may be asked for again. */
  public CompletableFuture<List<Entry<K, V>>> next() {
    Caller told = last ? caller.unheard() : caller;
    return told.read("scan", null, sender -> page(sender).thenApply(this::entries));
  }

  private CompletionStage<ScanPage> page(Caller sender) {
    ScanPage known = fetched;
    return known == null
        ? scanner.nextPage(sender.keyspace().options().traceparent().orElse(""))
        : CompletableFuture.completedStage(known);
  }

  private List<Entry<K, V>> entries(ScanPage page) {
    fetched = page;
    List<Entry<K, V>> entries = page.rows().stream().map(entry).toList();
    caller.tell(page.receipts());
    last = page.last();
    fetched = null;
    return entries;
  }
}

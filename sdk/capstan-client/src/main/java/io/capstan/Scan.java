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
 * A paginated scan. Each page is a separate read, so the scan is not a consistent snapshot.
 *
 * <p>Thread safety: request only one page at a time.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Scan<K, V> {
  private final Caller caller;
  private final Scanner scanner;
  private final Function<Row, Entry<K, V>> entry;

  /** The page fetched but not yet returned, kept so that a decoding failure skips no rows. */
  private volatile @Nullable ScanPage fetched;

  private volatile boolean last;

  Scan(Caller caller, Scanner scanner, Function<Row, Entry<K, V>> entry) {
    this.caller = caller;
    this.scanner = scanner;
    this.entry = entry;
  }

  /**
   * Returns the next page, which is empty at the end of the scan. After a failure, call this again
   * to retry the same page.
   */
  public CompletableFuture<List<Entry<K, V>>> next() {
    Caller reporting = last ? caller.withoutListener() : caller;
    return reporting.read("scan", null, sender -> page(sender).thenApply(this::entries));
  }

  private CompletionStage<ScanPage> page(Caller sender) {
    ScanPage pending = fetched;
    return pending == null
        ? scanner.nextPage(sender.keyspace().options().traceparent().orElse(""))
        : CompletableFuture.completedStage(pending);
  }

  private List<Entry<K, V>> entries(ScanPage page) {
    fetched = page;
    List<Entry<K, V>> entries = page.rows().stream().map(entry).toList();
    caller.notifyListener(page.receipts());
    last = page.last();
    fetched = null;
    return entries;
  }
}

package io.capstan;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A paginated scan. Each page is a separate read; use a {@link Snapshot} to read all at one
 * instant.
 *
 * <p>Thread safety: request only one page at a time.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Scan<K, V> {
  private final PageReader<Entry<K, V>> pages;

  Scan(PageReader<Entry<K, V>> pages) {
    this.pages = pages;
  }

  /**
   * Returns the next page, which is empty at the end of the scan. After a failure, call this again
   * to retry the same page.
   */
  public CompletableFuture<List<Entry<K, V>>> next() {
    return pages.next();
  }

  Stream<Entry<K, V>> stream() {
    return pages.stream();
  }
}

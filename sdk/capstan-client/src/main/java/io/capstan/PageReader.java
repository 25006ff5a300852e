package io.capstan;

import io.capstan.client.Answer;
import io.capstan.client.Row;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanPosition;
import io.capstan.client.Scanner;
import io.capstan.limits.Limits;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** A reader of the decoded pages of one scan or query. Request only one page at a time. */
final class PageReader<T> {
  private final Caller caller;
  private final String verb;
  private final Scanner scanner;
  private final Function<Row, T> decode;

  /** The page fetched but not yet returned, kept so that a decoding failure skips no rows. */
  private volatile @Nullable ScanPage fetched;

  private volatile boolean last;

  PageReader(Caller caller, String verb, Scanner scanner, Function<Row, T> decode) {
    this.caller = caller;
    this.verb = verb;
    this.scanner = scanner;
    this.decode = decode;
  }

  /** Checks the size of a {@link RowPage}, and returns the number of rows to request at once. */
  static int rowsPerRequest(int size) {
    if (size < 1) {
      throw new IllegalArgumentException("a page must have at least 1 row, not " + size);
    }
    return Math.min(size, Limits.SCAN_ROWS_MAX);
  }

  /** Reads all rows up to a scanner's limit as one page. */
  static <T> Call<RowPage<T>> readAll(
      Caller caller, String verb, Function<Caller, Scanner> scanner, Function<Row, T> decode) {
    return caller.read(
        verb,
        null,
        sender ->
            scanner
                .apply(sender)
                .remaining()
                .thenApply(page -> sender.answered(new Answer<>(page, page.receipts()))),
        page ->
            new RowPage<>(
                page.rows().stream().map(decode).toList(),
                page.next().map(ScanPosition::toString)));
  }

  /** Returns the next page, which is empty at the end. A failed page can be requested again. */
  Call<List<T>> next() {
    return read(caller);
  }

  private Call<List<T>> read(Caller through) {
    if (last) {
      return caller
          .withoutListener()
          .read(verb, null, sender -> CompletableFuture.completedStage(List.of()));
    }
    return through.read(verb, null, this::page, this::decoded);
  }

  private CompletionStage<ScanPage> page(Caller sender) {
    ScanPage pending = fetched;
    return pending == null
        ? scanner.nextPage(sender.keyspace().options().traceparent().orElse(""))
        : CompletableFuture.completedStage(pending);
  }

  private List<T> decoded(ScanPage page) {
    fetched = page;
    List<T> items = page.rows().stream().map(decode).toList();
    Consumer<Receipt> receipts = caller.receipts();
    if (receipts != null) { // called here, so that its exception does not skip the page
      page.receipts().forEach(receipt -> receipts.accept(Receipt.of(receipt)));
    }
    last = page.last();
    fetched = null;
    return items;
  }

  /** Returns the remaining rows as a stream that blocks for each page. */
  Stream<T> stream() {
    int order = Spliterator.ORDERED | Spliterator.NONNULL;
    return StreamSupport.stream(Spliterators.spliteratorUnknownSize(new Items(), order), false);
  }

  private final class Items implements Iterator<T> {
    private Iterator<T> page = Collections.emptyIterator();
    private boolean ended;

    @Override
    public boolean hasNext() {
      if (!page.hasNext() && !ended) {
        page = read(caller.blocking()).await().iterator();
        ended = !page.hasNext();
      }
      return page.hasNext();
    }

    @Override
    public T next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return page.next();
    }
  }
}

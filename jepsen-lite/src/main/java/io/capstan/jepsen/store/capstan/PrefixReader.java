package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanRange;
import io.capstan.client.Session;
import io.capstan.client.Snapshot;
import io.capstan.client.TransactionContext;
import io.capstan.client.Transactions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.workload.ScanMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A reader of the few rows with a prefix, at one instant.
 *
 * @param options supplies the options of each store call
 */
public record PrefixReader(
    CapstanClient client,
    Session session,
    Supplier<RequestOptions> options,
    String keyspace,
    String prefix) {
  private static final Duration SNAPSHOT_LIFETIME = Duration.ofSeconds(30);
  private static final int SNAPSHOT_PAGE_ROWS = 2;

  /** Returns the rows in the order in which the store sent them. */
  public List<Row> read(ScanMethod method) {
    return switch (method) {
      case PAGE -> readPage();
      case SNAPSHOT -> readSnapshot();
      case TRANSACTION -> transactions().call(this::readIn);
    };
  }

  public List<Row> readIn(TransactionContext tx) {
    return tx.scan(keyspace, range());
  }

  ScanRange range() {
    return ScanRange.prefix(prefix.getBytes(UTF_8));
  }

  Keyspace rows() {
    return client.keyspace(keyspace).in(session).with(options.get().withLevel(Level.STRONG));
  }

  Transactions transactions() {
    return client.transactions().in(session).with(options.get());
  }

  /** Returns a row's key without the prefix, or the whole key of a row outside the range. */
  String name(Row row) {
    String key = new String(row.key(), UTF_8);
    return key.startsWith(prefix) ? key.substring(prefix.length()) : key;
  }

  private List<Row> readPage() {
    ScanPage page = CapstanCoordinator.await(rows().async().scan(range()).nextPage());
    if (!page.last()) {
      throw CapstanException.of(Failure.LIMIT_EXCEEDED, "the range needs more than one page");
    }
    return page.rows();
  }

  private List<Row> readSnapshot() {
    List<Row> found = new ArrayList<>();
    try (Snapshot snapshot = Snapshot.open(SNAPSHOT_LIFETIME, rows())) {
      snapshot.scan(rows(), range().pageRows(SNAPSHOT_PAGE_ROWS)).forEachRemaining(found::add);
    }
    return found;
  }
}

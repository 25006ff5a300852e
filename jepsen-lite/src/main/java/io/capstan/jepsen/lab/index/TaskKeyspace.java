package io.capstan.jepsen.lab.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.Transactions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.index.Task;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;

/** The operator's side of a run: the keyspace, its first rows, and its indexes. Thread-safe. */
final class TaskKeyspace {
  /** Rows that no query matches, and that make a build take many steps. */
  private static final int FILLER_ROWS = 2_000;

  private static final int ROWS_PER_TRANSACTION = 50;
  private static final Duration CHANGE_MAX = Duration.ofSeconds(10);
  private static final Duration BUILD_MAX = Duration.ofMinutes(1);
  private static final Duration LIFETIME = Duration.ofSeconds(2);

  private final CapstanClient client;
  private final AtomicInteger rebuilds = new AtomicInteger();

  TaskKeyspace(CapstanClient client) {
    this.client = client;
  }

  /** Creates the keyspace and its rows, and then builds the indexes. */
  void create() {
    CreateKeyspaceRequest request =
        CreateKeyspaceRequest.newBuilder()
            .setName(Board.KEYSPACE)
            .setMode(Mode.MODE_STRONG)
            .setHashTags(true)
            .build();
    Keyspaces.ensure(client, Board.KEYSPACE, () -> client.admin().createKeyspace(request));
    for (int first = 0; first < FILLER_ROWS; first += ROWS_PER_TRANSACTION) {
      putFiller(first);
    }
    for (Board board : Board.values()) {
      loading()
          .run(tx -> {
            for (int number = 0; number < Task.PER_BOARD; number++) {
              tx.put(Board.KEYSPACE, board.key(number), board.row(new Task(number, 0)));
            }
          });
    }
    if (!buildAll().stream().allMatch(IndexStatus::getReady)) {
      throw new IllegalStateException("the indexes were not built within " + BUILD_MAX);
    }
  }

  /** Writes rows that sort before and between the boards, so that a cursor divides the tasks. */
  private void putFiller(int first) {
    loading()
        .run(tx -> {
          for (int i = first; i < first + ROWS_PER_TRANSACTION; i++) {
            byte[] key = ((i % 2 == 0 ? "filler/" : "trailer/") + i).getBytes(UTF_8);
            tx.put(Board.KEYSPACE, key, Board.row("filler", new Task(i, 0)));
          }
        });
  }

  private Transactions loading() {
    return client.transactions().with(RequestOptions.DEFAULT.withDeadline(BUILD_MAX));
  }

  /** Builds {@link Board#BY_LABEL} if it is missing, lets it serve for a while, and drops it. */
  void rebuildOnce() {
    try {
      if (provide(List.of(Board.BY_LABEL), CHANGE_MAX).get(0).getReady()) {
        Await.sleep(LIFETIME);
        client
            .admin()
            .dropIndex(Board.KEYSPACE, Board.BY_LABEL.getName(), CHANGE_MAX)
            .toCompletableFuture()
            .join();
        rebuilds.incrementAndGet();
      }
    } catch (CompletionException e) {
      CapstanException error = CapstanException.from(e);
      // An earlier drop of unknown outcome can take effect late.
      boolean isDropped = error.failure() == Failure.INDEX_UNKNOWN;
      if (error.failure().definite() && !error.failure().retryable() && !isDropped) {
        throw error;
      }
    }
  }

  /** Returns how often an index was ready and has then been dropped. */
  int rebuilds() {
    return rebuilds.get();
  }

  /** Checks that both indexes become ready and count every row. The cluster must be at rest. */
  Verdict checkCounts() {
    long rows = FILLER_ROWS + (long) Board.values().length * Task.PER_BOARD;
    for (IndexStatus index : buildAll()) {
      if (!index.getReady() || index.getIndexedRows() != rows || index.getSkippedRows() != 0) {
        return new Verdict(
            Verdict.Kind.INVALID,
            "%s is %s, with %d of %d rows, and %d skipped"
                .formatted(
                    index.getDefinition().getName(),
                    index.getReady() ? "ready" : "not ready",
                    index.getIndexedRows(),
                    rows,
                    index.getSkippedRows()));
      }
    }
    return new Verdict(Verdict.Kind.VALID, "both indexes are ready, and have " + rows + " rows");
  }

  private List<IndexStatus> buildAll() {
    return provide(List.of(Board.BY_STATUS, Board.BY_LABEL), BUILD_MAX);
  }

  private List<IndexStatus> provide(List<IndexDefinition> indexes, Duration limit) {
    return client
        .admin()
        .provideIndexes(Board.KEYSPACE, indexes, limit)
        .toCompletableFuture()
        .join();
  }
}

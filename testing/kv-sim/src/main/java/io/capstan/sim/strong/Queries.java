package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanPage;
import io.capstan.client.Scanner;
import io.capstan.client.Snapshot;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.sim.strong.cluster.MetadataLog;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.Call;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Index;
import io.capstan.sim.strong.model.Query;
import io.capstan.sim.strong.model.QueryPages;
import io.capstan.v1.IndexQuery;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** One query of an index, with all its pages, and their checks. */
final class Queries {
  private final Application application;
  private final StrongRun run;
  private final RandomGenerator random;
  private final String keyspace;
  private final Query query;
  private final IndexQuery request;
  private final QueryPages pages;
  private int pagesRead;

  /** The values that were in intents when the latest page was requested or received. */
  private Set<String> unresolved = new HashSet<>();

  Queries(Application application, String keyspace, Query query, RandomGenerator random) {
    this.application = application;
    this.run = application.run;
    this.random = random;
    this.keyspace = keyspace;
    this.query = query;
    int limit = random.nextInt(3);
    this.request =
        query.toProto().setLimit(limit).setKeysOnly(limit == 0 && random.nextInt(6) == 0).build();
    this.pages = new QueryPages(query, run.keys.registers().in(keyspace).all(), run.verdict);
  }

  /** Returns a random query, usually of an index that exists. */
  static Queries any(Application application, RandomGenerator random) {
    StrongRun run = application.run;
    String keyspace = StrongPlan.oneOf(Keys.KEYSPACES, random);
    List<Index> existing = run.cluster.metadata().indexes(keyspace);
    Index index =
        StrongPlan.oneOf(
            existing.isEmpty() || random.nextInt(20) == 0 ? List.of(Index.values()) : existing,
            random);
    String key = run.keys.one(random).name();
    boolean isTagged = keyspace.equals(MetadataLog.TAGGED_KEYSPACE) && random.nextInt(3) == 0;
    String tag = isTagged ? key.substring(key.indexOf('{') + 1, key.indexOf('}')) : null;
    return new Queries(application, keyspace, Query.any(index, tag, random), random);
  }

  /** Reads page by page. Each page is a read of its own at the level. */
  CompletionStage<Void> inPages(Level level) {
    return countingBuilds(readPages(rows(level).query(request, 0, null), level));
  }

  private CompletionStage<Void> readPages(Scanner scanner, Level level) {
    Call call = begin();
    return scanner
        .nextPage()
        .thenCompose(page -> {
          check(call, level, claims(page));
          return page.last() ? Application.done() : readPages(scanner, level);
        });
  }

  /** Reads the first page at level BOUNDED. */
  CompletionStage<Void> bounded() {
    Duration bound = Duration.ofMillis(random.nextInt(1, 2_000));
    Call call = begin();
    return countingBuilds(
        rows(Level.bounded(bound))
            .query(request, 0, null)
            .nextPage()
            .thenAccept(page -> {
              run.verdict.count(Count.BOUNDED_QUERIES);
              claims(page).forEach(claim -> run.history.observedWithin(bound, bound, call, claim));
            }));
  }

  /** Reads all rows at level STRONG, as one snapshot. */
  CompletionStage<Void> whole() {
    Call call = begin();
    return countingBuilds(
        rows(Level.STRONG)
            .query(request, 0, null)
            .remaining()
            .thenAccept(page -> check(call, Level.STRONG, claims(page))));
  }

  /** Reads slowly from a held snapshot. All pages must fit one state during the opening call. */
  CompletionStage<Void> inHeldSnapshot() {
    Call call = begin();
    AsyncKeyspace rows = application.keyspace(keyspace);
    return countingBuilds(
        Snapshot.openAsync(Duration.ofMillis(random.nextInt(200, 8_000)), List.of(rows))
            .thenCompose(snapshot -> {
              int openedAt = run.history.position();
              long openedNanos = run.events.nowNanos();
              return readHeld(
                      snapshot.scanner(rows, request, 0, null),
                      claims -> {
                        call.actions().addAll(claims);
                        run.history.observed(call, call.actions(), openedAt, openedNanos);
                      })
                  .thenCompose(read -> snapshot.closeAsync());
            }));
  }

  private CompletionStage<Void> readHeld(Scanner scanner, Consumer<List<Action>> check) {
    return Timers.on(application.process)
        .delay(Duration.ofMillis(random.nextInt(40)))
        .thenCompose(due -> scanner.nextPage())
        .thenCompose(page -> {
          run.verdict.count(Count.HELD_QUERY_PAGES);
          check.accept(claims(page));
          return page.last() ? Application.done() : readHeld(scanner, check);
        });
  }

  private Call begin() {
    unresolved = run.cluster.intentValues();
    run.verdict.count(Count.QUERIES_WITH_INTENTS, unresolved.isEmpty() ? 0 : 1);
    return application.begin();
  }

  private List<Action> claims(ScanPage page) {
    List<QueryPages.Found> found =
        page.rows().stream()
            .map(row ->
                new QueryPages.Found(
                    new String(row.key(), UTF_8),
                    request.getKeysOnly() ? null : new String(row.value(), UTF_8)))
            .toList();
    count(found);
    pagesRead++;
    return pages.claims(found, page.last());
  }

  private void count(List<QueryPages.Found> found) {
    unresolved.addAll(run.cluster.intentValues());
    run.verdict.count(Count.QUERIED_ROWS, found.size());
    run.verdict.count(
        Count.QUERIED_ROWS_OF_INTENTS,
        found.stream().filter(row -> unresolved.contains(row.value())).count());
    run.verdict.count(
        Count.QUERIES_IN_MIGRATIONS, run.cluster.metadata().state().migrations().size());
    run.verdict.count(Count.TAG_QUERIES, request.hasTag() ? 1 : 0);
    run.verdict.count(Count.REVERSE_QUERIES, query.reverse() ? 1 : 0);
    run.verdict.count(Count.CONTINUED_QUERIES, pagesRead > 0 ? 1 : 0);
  }

  private void check(Call call, Level level, List<Action> claims) {
    call.actions().addAll(claims);
    if (level.equals(Level.EVENTUAL)) {
      run.verdict.count(Count.EVENTUAL_QUERIES);
      claims.forEach(claim -> run.history.observedSince(0, call, claim));
      return;
    }
    if (level.equals(Level.STRONG)) {
      run.verdict.count(Count.STRONG_QUERIES);
      run.verdict.count(Count.EXPIRED_MATCHES, run.history.expiriesIn(call));
      run.history.observed(call, claims);
    } else {
      run.verdict.count(Count.SESSION_QUERIES);
    }
    application.session.read(call, claims);
  }

  private CompletionStage<Void> countingBuilds(CompletionStage<Void> calls) {
    return calls.whenComplete((done, thrown) -> {
      if (thrown != null
          && Futures.unwrap(thrown) instanceof CapstanException error
          && error.failure() == Failure.INDEX_BUILDING) {
        run.verdict.count(Count.QUERIES_IN_BUILDS);
      }
    });
  }

  private AsyncKeyspace rows(Level level) {
    return application.keyspace(keyspace).with(RequestOptions.DEFAULT.withLevel(level));
  }
}

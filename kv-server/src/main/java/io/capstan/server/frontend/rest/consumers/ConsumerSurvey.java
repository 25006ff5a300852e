package io.capstan.server.frontend.rest.consumers;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.consumer.ConsumerCursors;
import io.capstan.consumer.ConsumerGaps;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.FailedChange;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.metadata.ClusterState;
import io.capstan.util.JsonWriter;
import io.capstan.util.JsonWriter.Fields;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.Scan;
import io.capstan.watch.FeedBookmarks;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One listing of the consumers that a keyspace stores, with their state and lag as in {@code kv
 * consumer list}. It reads with the caller's roles, and omits the consumers of keyspaces that the
 * caller may not read.
 */
public final class ConsumerSurvey {
  /** The result if there are no consumers. */
  public static final Fields NONE = json -> json.array("consumers", List.of());

  private static final int CONSUMERS_MAX = 200;
  private static final int PAGES_MAX = 32;
  private static final int CONCURRENT_CONSUMERS = 8;
  private static final int FAILURES_MAX = 5;
  private static final long NO_CHANGE = Long.MAX_VALUE;

  private final Call call;
  private final StoreAccess store;
  private final Predicate<String> readable;
  private final List<ConsumerId> ids = new ArrayList<>();

  /** Creates a survey. {@code readable} tests whether the caller may read a keyspace. */
  public ConsumerSurvey(Call call, String store, Predicate<String> readable) {
    this.call = call;
    this.store = new StoreAccess(call, store);
    this.readable = readable;
  }

  /**
   * Returns the fields {@code consumers} and {@code more}, which is true if the list is partial.
   */
  public CompletionStage<Fields> run() {
    call.routeTo(store.keyspace());
    var tagged = Scan.newBuilder().setPrefix(ByteString.copyFromUtf8("{")).setKeysOnly(true);
    return list(tagged.setLimit(Limits.SCAN_ROWS_MAX), PAGES_MAX)
        .thenCompose(more ->
            describeAll(ids.stream().limit(CONSUMERS_MAX).toList())
                .thenApply(all ->
                    json ->
                        json.field("more", more).objects("consumers", all, JsonWriter::include)));
  }

  /** Collects the ids, and returns true if there may be more. */
  private CompletionStage<Boolean> list(Scan.Builder range, int pagesLeft) {
    return call.scan(range.build(), /* reverse= */ false)
        .thenCompose(outcome -> {
          outcome.getScan().getRowsList().stream()
              .flatMap(row -> ConsumerId.ofRecordKey(row.getKey().toByteArray()).stream())
              .filter(id -> readable.test(id.keyspace()))
              .forEach(ids::add);
          ByteString next = outcome.getScan().getNext();
          boolean full = ids.size() > CONSUMERS_MAX;
          return next.isEmpty() || full || pagesLeft == 1
              ? completedFuture(full || !next.isEmpty())
              : list(range.setStart(next), pagesLeft - 1);
        });
  }

  private CompletionStage<List<Fields>> describeAll(List<ConsumerId> left) {
    int count = Math.min(left.size(), CONCURRENT_CONSUMERS);
    CompletionStage<List<Fields>> batch = completedFuture(List.of());
    for (ConsumerId id : left.subList(0, count)) {
      batch = batch.thenCombine(describe(id), ConsumerSurvey::concat);
    }
    return count == left.size()
        ? batch
        : batch.thenCompose(first ->
            describeAll(left.subList(count, left.size())).thenApply(rest -> concat(first, rest)));
  }

  private static List<Fields> concat(List<Fields> first, List<Fields> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  /** Returns no description if the consumer has just been deleted. */
  private CompletionStage<List<Fields>> describe(ConsumerId id) {
    return store
        .read(id)
        .thenCompose(rows ->
            rows.state().isEmpty()
                ? completedFuture(List.<Fields>of())
                : measure(rows.state().get()).thenApply(List::of))
        .exceptionally(thrown -> List.of(unmeasured(id, CapstanException.from(thrown))));
  }

  private CompletionStage<Fields> measure(ConsumerState state) {
    return completedFuture(state)
        .thenCompose(this::oldestUnhandled)
        .handle((oldest, thrown) ->
            json ->
                json.include(
                        thrown == null
                            ? measured(state, oldest)
                            : unmeasured(state.id(), explain(state, thrown)))
                    .field("instances", state.alive().size())
                    .objects(
                        "failures",
                        state.failing().stream().limit(FAILURES_MAX).toList(),
                        ConsumerSurvey::failure));
  }

  private Fields measured(ConsumerState state, long oldest) {
    String error = instanceError(state);
    String working = FeedBookmarks.isScanning(state.bookmark()) ? "scanning" : "running";
    String active = error == null && state.failing().isEmpty() ? working : "failing";
    long lag = oldest == NO_CHANGE ? 0 : Math.max(1, call.backend.clock().millis() - oldest);
    return json ->
        named(json, state.id())
            .field("state", state.alive().isEmpty() ? "stopped" : active)
            .field("lag_millis", lag)
            .optional("error", error);
  }

  private static @Nullable String instanceError(ConsumerState state) {
    return state.alive().stream()
        .map(state.errors()::get)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private static Fields unmeasured(ConsumerId id, CapstanException cause) {
    return json ->
        named(json, id)
            .field(
                "state", cause.failure() == Failure.REVISION_COMPACTED ? "needs-reset" : "unknown")
            .field("error", cause.error().getMessage());
  }

  private static JsonWriter named(JsonWriter json, ConsumerId id) {
    return json.field("keyspace", id.keyspace()).field("name", id.name());
  }

  private static void failure(JsonWriter json, FailedChange failed) {
    json.field("change", failed.id())
        .base64("key_base64", failed.key().toByteArray())
        .field("error", failed.error());
  }

  private CapstanException explain(ConsumerState state, Throwable thrown) {
    ClusterState cluster = call.backend.state();
    return ConsumerGaps.explain(
        state.id(),
        state.record(),
        thrown,
        () ->
            Optional.of(state.id().keyspace())
                .filter(cluster::hasKeyspace)
                .map(name -> cluster.keyspace(name, 0)));
  }

  /** Returns the commit time of the oldest unhandled change, or the start of an unfinished scan. */
  private CompletionStage<Long> oldestUnhandled(ConsumerState state) {
    ConsumerRecord record = state.record();
    ClusterState cluster = call.backend.state();
    if (record.getClusterIncarnation() != cluster.incarnation()) {
      throw ConsumerGaps.replaced(state.id());
    }
    var source = cluster.keyspace(state.id().keyspace(), record.getKeyspaceIncarnation());
    var pages =
        new ConsumerPages(
            state.id(),
            record,
            new SourceFeed(call, source, record.getKeys()),
            store,
            /* previous= */ false);
    FeedBookmark bookmark = state.bookmark();
    CompletionStage<FeedBookmark> anchored =
        ConsumerCursors.floatsAtOldest(bookmark)
            ? pages
                .feed()
                .oldest(bookmark)
                .thenApply(start -> ConsumerCursors.anchoredAtOldest(bookmark, record, start))
            : completedFuture(bookmark);
    long scanning = FeedBookmarks.isScanning(bookmark) ? record.getStartedMillis() : NO_CHANGE;
    return anchored.thenCompose(from -> oldest(pages, from, scanning));
  }

  /** Reads the next change of each shard. The call's deadline bounds the pages without one. */
  private static CompletionStage<Long> oldest(ConsumerPages pages, FeedBookmark left, long soFar) {
    if (left.getCursorsCount() == 0) {
      return completedFuture(soFar);
    }
    return pages
        .fetch(left, 1, /* keysOnly= */ true)
        .thenCompose(page -> {
          boolean found = !page.changes().isEmpty();
          long time = found ? page.changes().get(0).getEvent().getTimeMillis() : 0;
          FeedBookmark rest =
              found || page.caughtUp()
                  ? ConsumerCursors.outside(left, FeedBookmarks.span(page.next()))
                  : FeedBookmarks.update(left, page.next());
          return oldest(pages, rest, time > 0 ? Math.min(soFar, time) : soFar);
        });
  }
}

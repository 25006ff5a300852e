package io.capstan.client.admin;

import com.google.protobuf.ByteString;
import io.capstan.client.transport.AdminCalls;
import io.capstan.client.util.Stages;
import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.limits.Limits;
import io.capstan.v1.Conflict;
import io.capstan.v1.ConflictingWrite;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A paginated merge of the conflict journals of all nodes, which are read in parallel. A node that
 * fails is not queried again. Not thread-safe: one round of pages is processed at a time.
 */
public final class ConflictRun<T> {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final AdminCalls calls;
  private final List<Node> liveNodes;
  private final Duration deadline;
  private final long limit;
  private final Result<T> result;
  // Keyed by journal position.
  private final SortedMap<ByteString, Conflict> found = new TreeMap<>(ORDER);
  private final Map<String, CapstanException> failedNodes = new TreeMap<>();

  /** The constructor of the result, from the conflicts and the failures of nodes by id. */
  public interface Result<T> {
    T of(List<Conflict> conflicts, boolean more, Map<String, CapstanException> failedNodes);
  }

  private record Page(
      Node node, Optional<ListConflictsResponse> answer, Optional<CapstanException> failure) {}

  /** Creates a run with a per-page {@code deadline}. A {@code limit} of 0 means no limit. */
  public ConflictRun(
      AdminCalls calls, List<Node> nodes, Duration deadline, long limit, Result<T> result) {
    this.calls = calls;
    this.liveNodes = new ArrayList<>(nodes);
    this.deadline = deadline;
    this.limit = limit == 0 ? Long.MAX_VALUE : limit;
    this.result = result;
  }

  public CompletableFuture<T> run(ListConflictsRequest request) {
    long wanted = Math.min(Limits.SCAN_ROWS_MAX, limit - found.size());
    ListConflictsRequest page = request.toBuilder().setLimit((int) wanted).build();
    return Stages.allOf(liveNodes.stream().map(node -> fetchPage(node, page)).toList())
        .thenCompose(pages -> mergePages(request, pages));
  }

  private CompletableFuture<Page> fetchPage(Node node, ListConflictsRequest page) {
    return calls
        .conflicts(node.getAddress(), page, deadline)
        .handle((answer, failure) ->
            new Page(
                node,
                Optional.ofNullable(answer),
                Optional.ofNullable(failure).map(GrpcErrors::fromStatus)));
  }

  private CompletableFuture<T> mergePages(ListConflictsRequest request, List<Page> pages) {
    for (Page page : pages) {
      if (page.failure().isPresent()) {
        failedNodes.put(page.node().getId(), page.failure().get());
        liveNodes.remove(page.node());
      }
    }
    if (liveNodes.isEmpty()) {
      return CompletableFuture.failedFuture(failureToReport());
    }
    List<ListConflictsResponse> answers =
        pages.stream().flatMap(page -> page.answer().stream()).toList();
    ByteString end = end(answers);
    for (ListConflictsResponse answer : answers) {
      for (Conflict conflict : answer.getConflictsList()) {
        if (end == null || ORDER.compare(conflict.getPosition(), end) < 0) {
          found.merge(conflict.getPosition(), conflict, ConflictRun::merge);
        }
      }
    }
    return end == null || found.size() >= limit
        ? CompletableFuture.completedFuture(result(end != null || found.size() > limit))
        : run(request.toBuilder().setStart(end).build());
  }

  /** Returns the failure to report when all nodes have failed, preferring a permanent one. */
  private CapstanException failureToReport() {
    return failedNodes.values().stream()
        .min(Comparator.comparing(ConflictRun::isTransient))
        .orElseThrow();
  }

  private static boolean isTransient(CapstanException failure) {
    return failure.failure().retryable() || !failure.failure().definite();
  }

  /** Returns the position up to which all nodes have reported, or null if all reached the end. */
  private static @Nullable ByteString end(List<ListConflictsResponse> answers) {
    return answers.stream()
        .map(ListConflictsResponse::getNext)
        .filter(next -> !next.isEmpty())
        .min(ORDER)
        .orElse(null);
  }

  /** Merges two nodes' records of one lost write, which may name different winning writes. */
  private static Conflict merge(Conflict one, Conflict other) {
    Conflict first = ORDER.compare(one.getLostTo(), other.getLostTo()) <= 0 ? one : other;
    return withPresent(first, later(one.getPresent(), other.getPresent()));
  }

  private static ConflictingWrite later(ConflictingWrite one, ConflictingWrite other) {
    return ORDER.compare(one.getVersion(), other.getVersion()) >= 0 ? one : other;
  }

  private static Conflict withPresent(Conflict conflict, ConflictingWrite present) {
    return present.getVersion().isEmpty()
        ? conflict
        : conflict.toBuilder().setPresent(present).build();
  }

  private T result(boolean more) {
    Map<ByteString, ConflictingWrite> latest = new HashMap<>();
    found
        .values()
        .forEach(each -> latest.merge(each.getKey(), each.getPresent(), ConflictRun::later));
    List<Conflict> conflicts =
        found.values().stream()
            .limit(limit)
            .map(each -> withPresent(each, latest.getOrDefault(each.getKey(), each.getPresent())))
            .toList();
    return result.of(conflicts, more, Map.copyOf(failedNodes));
  }
}

package io.capstan.server.frontend.console;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.server.frontend.console.ClusterAnswers.Member;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;

/**
 * The members' responses to one request.
 *
 * @param missing the reason for each member that has no response, by node id
 */
record NodeReports<T>(SortedMap<String, T> byNode, SortedMap<String, String> missing) {
  /** A response, or a part of one, and the node that it is from. */
  record From<E>(String node, E item) {}

  /**
   * Asks the members that have just responded. Those of releases 1 to 4 are skipped, because they
   * would refuse another node, and audit each refusal.
   */
  static <T> CompletableFuture<NodeReports<T>> collect(
      List<Member> members, Function<String, CompletionStage<T>> request) {
    var reports = new NodeReports<T>(new ConcurrentSkipListMap<>(), new ConcurrentSkipListMap<>());
    return CompletableFuture.allOf(
            members.stream()
                .map(member -> reports.ask(member, request))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> reports);
  }

  private CompletableFuture<?> ask(Member member, Function<String, CompletionStage<T>> request) {
    if (member.status().isEmpty()) {
      missing.put(member.id(), "it is not responding");
    } else if (member.status().get().getEpoch() == 0) {
      missing.put(member.id(), "its release lacks this report");
    } else {
      return completedFuture(member.id())
          .thenCompose(request)
          .handle((response, failure) ->
              failure == null
                  ? byNode.put(member.id(), response)
                  : missing.put(member.id(), reason(failure)));
    }
    return completedFuture(false);
  }

  /** Leaves out the error's message, which may contain a key. */
  private static String reason(Throwable failure) {
    return "it failed with " + CapstanException.from(failure).failure().name();
  }

  /** Returns the elements of a list in all responses. */
  <E> List<From<E>> all(Function<T, List<E>> list) {
    return byNode.entrySet().stream()
        .flatMap(
            each -> list.apply(each.getValue()).stream().map(e -> new From<>(each.getKey(), e)))
        .toList();
  }

  void writeMissing(JsonWriter json) {
    json.map("missing", missing);
  }
}

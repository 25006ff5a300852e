package io.capstan.server.cluster.status;

import io.capstan.runtime.Timers;
import io.capstan.stopping.StopSurvey;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A test of this node's links to the other members. Unlike the periodic polls, it notices a cut
 * that began a moment ago. Thread-safe.
 *
 * @param others supplies the ids of the other members
 * @param ping sends a member a request that every release answers
 */
public record PeerProbe(
    Supplier<List<String>> others, Function<String, CompletionStage<?>> ping, Timers timers) {
  /** Returns the members that do not answer in time. Never fails. */
  CompletionStage<List<String>> unreachable() {
    List<String> peers = others.get();
    Set<String> answered = ConcurrentHashMap.newKeySet();
    CompletableFuture<?>[] calls =
        peers.stream()
            .map(peer -> ping.apply(peer).thenRun(() -> answered.add(peer)).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    return timers
        .failAfter(StopSurvey.PEER_TIMEOUT, CompletableFuture.allOf(calls))
        .handle((done, silence) -> peers.stream().filter(id -> !answered.contains(id)).toList());
  }
}

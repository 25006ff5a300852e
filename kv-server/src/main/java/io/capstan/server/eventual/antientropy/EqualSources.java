package io.capstan.server.eventual.antientropy;

import io.capstan.runtime.Flushes;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The search for the sources of a move or a rebuild that have exactly this node's rows, and so need
 * no merge. Many slices share a round trip. Unlike in {@link EqualSlices}, a source that differs or
 * fails does not affect the others. Confined to one thread, which it blocks.
 */
public final class EqualSources {
  /** The number of slices per round trip, whose requests fill a small part of a link's queue. */
  private static final int AT_ONCE = 1024;

  private final Function<String, Optional<Replica>> replicas;
  private final PeerTimeout timeout;
  private final Set<Replica> timedOut = new HashSet<>();

  /** A slice, this node's replica of it, and the nodes to compare it with. */
  public record Query(KeyspaceSlice slice, Replica local, List<String> sources) {}

  private record Digest(Replica replica, CompletionStage<SliceSum> sum) {}

  private record Sent(KeyspaceSlice slice, Digest local, Map<String, Digest> sources) {}

  public EqualSources(Function<String, Optional<Replica>> replicas, PeerTimeout timeout) {
    this.replicas = replicas;
    this.timeout = timeout;
  }

  /** Returns, for each slice that has any, the sources that matched one and the same digest. */
  public Map<KeyspaceSlice, Set<String>> find(List<Query> queries) throws InterruptedException {
    Map<KeyspaceSlice, Set<String>> equal = new HashMap<>();
    for (int from = 0; from < queries.size(); from += AT_ONCE) {
      List<Query> batch = queries.subList(from, Math.min(queries.size(), from + AT_ONCE));
      List<Sent> sent = new ArrayList<>();
      Flushes.after(() -> batch.forEach(query -> send(query).ifPresent(sent::add)));
      for (Sent each : sent) {
        Optional<SliceSum> local = await(each.local());
        for (Map.Entry<String, Digest> source : each.sources().entrySet()) {
          if (local.isPresent() && local.equals(await(source.getValue()))) {
            equal.computeIfAbsent(each.slice(), unused -> new HashSet<>()).add(source.getKey());
          }
        }
      }
    }
    return equal;
  }

  private Optional<Sent> send(Query query) {
    if (!mayAsk(query.local())) {
      return Optional.empty();
    }
    Map<String, Digest> sources = new HashMap<>();
    for (String node : query.sources()) {
      replicas
          .apply(node)
          .filter(this::mayAsk)
          .ifPresent(source -> sources.put(node, request(source, query.slice())));
    }
    return sources.isEmpty()
        ? Optional.empty()
        : Optional.of(new Sent(query.slice(), request(query.local(), query.slice()), sources));
  }

  private boolean mayAsk(Replica replica) {
    return replica.isReachable() && !timedOut.contains(replica);
  }

  private static Digest request(Replica replica, KeyspaceSlice slice) {
    return new Digest(replica, replica.sum(slice.keyspaceIncarnation(), slice.slice()));
  }

  /** Returns empty after a failure, which the caller's merge meets again and reports. */
  private Optional<SliceSum> await(Digest digest) throws InterruptedException {
    try {
      return timedOut.contains(digest.replica())
          ? Optional.empty()
          : Optional.of(timeout.answer(digest.sum()));
    } catch (ReplicaLostException e) {
      if (e.getCause() instanceof TimeoutException) {
        timedOut.add(digest.replica());
      }
      return Optional.empty();
    }
  }
}

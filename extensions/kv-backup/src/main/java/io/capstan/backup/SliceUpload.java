package io.capstan.backup;

import io.capstan.client.routing.ClusterView;
import io.capstan.ring.Token;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.v1.LoadFile;
import io.capstan.v1.LoadPosition;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.Quorum;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The restore of an EVENTUAL keyspace from files, several slices at a time. A slice is done once a
 * write quorum has all its files.
 */
final class SliceUpload {
  private final LoadCalls calls;
  private final Load load;
  private final Progress progress;
  private final OpenBackup backup;
  private final Path scratch;

  /** The replicas that each finished slice has not reached. */
  private final Map<Integer, Set<String>> missed = new ConcurrentHashMap<>();

  SliceUpload(LoadCalls calls, Load load, Progress progress, OpenBackup backup, Path scratch) {
    this.calls = calls;
    this.load = load;
    this.progress = progress;
    this.backup = backup;
    this.scratch = scratch;
  }

  Restored run() throws IOException {
    LongAdder rows = new LongAdder();
    LongAdder expired = new LongAdder();
    Workers.forEach(
        IntStream.range(0, Token.SLICES).boxed().toList(),
        slice -> {
          LoadPosition result = calls.retrying(view -> restore(view, slice));
          rows.add(result.getRows());
          expired.add(result.getExpired());
        });
    catchUp();
    return new Restored(rows.sum(), expired.sum());
  }

  /** Sends slices to the replicas that have returned, which is much faster than anti-entropy. */
  private void catchUp() throws IOException {
    missed.values().removeIf(Set::isEmpty);
    if (missed.isEmpty()) {
      return;
    }
    var unused = calls.retrying(view -> calls.refresh());
    progress.begin(
        "catching up replicas of " + load.target().getName(),
        missed.keySet().stream().mapToLong(slice -> backup.bytes(load.source(), slice)).sum());
    Workers.forEach(
        List.copyOf(missed.keySet()), slice -> calls.retrying(view -> restore(view, slice)));
    Set<String> behind = new TreeSet<>();
    missed.values().forEach(behind::addAll);
    if (!behind.isEmpty()) {
      progress.warn(
          "some rows of keyspace \"%s\" have not reached %s; reads at quorum one or local-majority can miss them until anti-entropy has copied them"
              .formatted(load.target().getName(), String.join(", ", behind)));
    }
  }

  private LoadPosition restore(ClusterView view, int slice) throws IOException {
    Attempt attempt = new Attempt(view, slice);
    LoadPosition result = attempt.run();
    long bytes = backup.bytes(load.source(), slice);
    if (attempt.receivers.isEmpty()) {
      progress.skip(bytes);
    } else {
      progress.copied(bytes);
    }
    return result;
  }

  /** One attempt at a slice, under one placement. */
  private final class Attempt {
    private final ClusterView view;
    private final LoadFile slice;
    private final SliceHolders holders;
    private final Map<String, LoadPosition> complete = new HashMap<>();

    /** The replicas that have ingested every file of this attempt. */
    private final Set<String> receivers = new HashSet<>();

    Attempt(ClusterView view, int slice) {
      this.view = view;
      this.slice = load.file().setSlice(slice).build();
      this.holders = new SliceHolders(view.toProto().getSliceReplicas(slice));
    }

    LoadPosition run() throws IOException {
      KeyspaceRows rows = backup.rowsOfSlice(load.source(), slice.getSlice(), load.clock());
      Supplier<KeyspaceRows.@Nullable Live> sorted =
          load.source().getSiblings() ? new SortedParts(rows)::next : rows::nextLive;
      KeyspaceRows.Live first = sorted.get();
      if (first == null) {
        return LoadPosition.newBuilder().setExpired(rows.expired()).build();
      }
      survey();
      LoadPosition result =
          receivers.isEmpty() ? complete.values().iterator().next() : sendAll(first, sorted, rows);
      missed.put(
          slice.getSlice(),
          holders.all().stream().filter(node -> !isCurrent(node)).collect(Collectors.toSet()));
      return result;
    }

    private void survey() {
      LoadRequest request = LoadRequest.newBuilder().setFile(slice).setGetPosition(true).build();
      calls
          .askAll(view, holders.all(), request)
          .forEach((node, response) -> {
            if (response.getPosition().getComplete()) {
              complete.put(node, response.getPosition());
            } else {
              receivers.add(node);
            }
          });
      requireQuorum();
    }

    private LoadPosition sendAll(
        KeyspaceRows.Live first, Supplier<KeyspaceRows.@Nullable Live> rest, KeyspaceRows rows)
        throws IOException {
      var result = LoadPosition.newBuilder();
      try (RowFile file = new RowFile(scratch, slice, load.stamp(), 0)) {
        for (KeyspaceRows.Live row = first; row != null; row = rest.get()) {
          if (!file.accepts(row.key(), RowFile.BYTES_MAX)) {
            send(file.end().finish(), result);
          }
          file.add(row);
          result.setRows(result.getRows() + 1);
        }
        send(file.end().finish(), result.setExpired(rows.expired()).setComplete(true));
      }
      return result.build();
    }

    private void send(RowFile.Built file, LoadPosition.Builder result) throws IOException {
      try (file) {
        var ingest = LoadRequest.newBuilder().setFile(file.name());
        ingest.getIngestBuilder().setSize(file.size()).setResult(result.setLastKey(file.lastKey()));
        receivers.retainAll(calls.upload(view, receivers, file, ingest.build()));
      }
      requireQuorum();
    }

    private boolean isCurrent(String node) {
      return complete.containsKey(node) || receivers.contains(node);
    }

    private void requireQuorum() {
      Quorum quorum = load.target().getOptions().getWriteQuorum();
      for (List<String> replicas : holders.written()) {
        // A restore has no region, and with a local default it must survive the loss of one.
        QuorumRule needed =
            switch (quorum) {
              case QUORUM_ALL -> QuorumRule.all(replicas);
              case QUORUM_EACH_MAJORITY -> QuorumRule.eachMajority(replicas, view::regionOf);
              default -> QuorumRule.majority(replicas);
            };
        if (!needed.isMetBy(this::isCurrent)) {
          throw calls.unavailable();
        }
      }
    }
  }
}

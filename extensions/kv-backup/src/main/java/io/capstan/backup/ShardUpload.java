package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.quorum.Quorums;
import io.capstan.v1.LoadPosition;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The restore of a STRONG keyspace from files. One pass over the backup in key order fills a file
 * for each shard. Workers send full files to the replicas, and commit them in order. Not
 * thread-safe.
 */
final class ShardUpload {
  /** The total size of the files that are being filled. */
  private static final long OPEN_BYTES_MAX = 1 << 30;

  private final LoadCalls calls;
  private final Load load;
  private final Progress progress;
  private final Map<Integer, Destination> shards = new TreeMap<>();

  /** A shard that needs the rows after {@code start}. */
  private static final class Destination {
    final ByteString start;
    final RowFile file;

    /** The shard's position once all files so far are committed. */
    CompletableFuture<LoadPosition> position;

    Destination(LoadPosition position, RowFile file) {
      this.start = position.getLastKey();
      this.file = file;
      this.position = CompletableFuture.completedFuture(position);
    }
  }

  ShardUpload(LoadCalls calls, Load load, Progress progress) {
    this.calls = calls;
    this.load = load;
    this.progress = progress;
  }

  Restored run(OpenBackup backup, Path scratch) throws IOException {
    ShardLayout layout = calls.view().layout();
    long rows = 0;
    for (ShardLayout.Part part : layout.parts(load.target())) {
      rows += begin(part.shard().getId(), scratch).getRows();
    }
    if (shards.isEmpty()) {
      return new Restored(rows, 0);
    }
    ByteString start =
        shards.values().stream()
            .map(shard -> shard.start)
            .min(KeyspaceRows.KEY_ORDER)
            .orElseThrow();
    KeyspaceRows source = backup.rowsFrom(load.source(), start, load.clock());
    try (Workers workers = new Workers()) {
      rows += distribute(source, layout, workers);
      for (Destination shard : shards.values()) {
        send(shard, workers);
      }
      workers.finish();
    } finally {
      shards.values().forEach(shard -> shard.file.close());
    }
    return new Restored(rows, source.expired());
  }

  private LoadPosition begin(int shard, Path scratch) throws IOException {
    LoadRequest request =
        LoadRequest.newBuilder().setFile(load.file().setShard(shard)).setGetPosition(true).build();
    LoadPosition position = calls.retrying(view -> calls.askAny(view, request)).getPosition();
    progress.skip(position.getBytes());
    if (!position.getComplete()) {
      var file =
          new RowFile(
              scratch, request.getFile(), position.getVersion(), position.getTimeOffsetMillis());
      shards.put(shard, new Destination(position, file));
    }
    return position;
  }

  /** Adds the rows that the shards lack to their files, and returns their number. */
  private long distribute(KeyspaceRows source, ShardLayout layout, Workers workers)
      throws IOException {
    long bytesMax = Math.min(RowFile.BYTES_MAX, OPEN_BYTES_MAX / shards.size());
    long rows = 0;
    for (var row = source.nextLive(); row != null; row = source.nextLive()) {
      calls.requireNotStopped();
      Destination shard =
          shards.get(layout.shardOf(load.target(), row.key().toByteArray()).getId());
      if (shard != null && KeyspaceRows.KEY_ORDER.compare(shard.start, row.key()) < 0) {
        if (!shard.file.accepts(row.key(), bytesMax)) {
          send(shard, workers);
        }
        shard.file.add(row);
        rows++;
      }
    }
    return rows;
  }

  private void send(Destination shard, Workers workers) throws IOException {
    if (shard.file.isEmpty()) {
      return;
    }
    RowFile.Filled filled = shard.file.end();
    CompletableFuture<LoadPosition> before = shard.position;
    CompletableFuture<LoadPosition> after = new CompletableFuture<>();
    shard.position = after;
    Workers.Task delivery =
        () -> {
          try (RowFile.Built file = filled.finish()) {
            after.complete(deliver(file, before));
          } catch (IOException | RuntimeException | Error e) {
            workers.fail(e); // before the next file fails for lack of this one
            after.cancel(false);
            throw e;
          }
        };
    try {
      workers.start(delivery);
    } catch (IOException | RuntimeException notStarted) {
      filled.writer().close();
      throw notStarted;
    }
  }

  private LoadPosition deliver(RowFile.Built file, CompletableFuture<LoadPosition> before)
      throws IOException {
    LoadPosition position =
        calls.retrying(view -> {
          Set<String> holders = stage(view, file);
          var commit =
              LoadRequest.newBuilder()
                  .setFile(file.name())
                  .setCommitAfter(before.join().getLastKey());
          return calls.askAny(view, holders, commit.build()).getPosition();
        });
    if (!position.getLastKey().equals(file.lastKey())) {
      throw CommandFailed.unavailable(
          "another command has restored rows of keyspace \"%s\" meanwhile"
              .formatted(load.target().getName()),
          "if none is running now, run the same command again");
    }
    progress.copied(file.size());
    return position;
  }

  /**
   * Stores a file on at least a majority of the replicas, so that its log entry does not delay
   * other writes.
   */
  private Set<String> stage(ClusterView view, RowFile.Built file) throws IOException {
    Shard shard = Objects.requireNonNull(view.layout().find(file.name().getShard()));
    Set<String> replicas = new TreeSet<>(shard.getReplicasList());
    replicas.addAll(shard.getNextReplicasList());
    LoadRequest seal = LoadRequest.newBuilder().setFile(file.name()).setSeal(file.size()).build();
    Set<String> holders = calls.upload(view, replicas, file, seal);
    if (!canCommit(shard, holders)) {
      throw calls.unavailable();
    }
    return holders;
  }

  /** Returns true if the holders of a file can commit its entry, both before and after a move. */
  static boolean canCommit(Shard shard, Set<String> holders) {
    return Stream.of(shard.getReplicasList(), shard.getNextReplicasList())
        .filter(voters -> !voters.isEmpty())
        .allMatch(voters ->
            voters.stream().filter(holders::contains).count() >= Quorums.majority(voters.size()));
  }
}

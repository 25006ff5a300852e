package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.WatchPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * The changes of a keyspace with history. Each shard is read at its leader, because a partitioned
 * follower would report no changes. Thread-safe.
 */
final class HistoryFeed implements ChangeFeed {
  private static final int WAIT_MILLIS = 3000;

  private final Call call;
  private final KeyRange keys;
  private final OperationHeader header;
  private final List<Integer> shards;
  private final WatchPosition.Builder reached;

  HistoryFeed(Call call, Keyspace keyspace, KeyRange keys, WatchPosition origin) {
    this.call = call;
    this.keys = keys;
    this.header =
        OperationHeader.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setLevel(Level.LEVEL_STRONG)
            .build();
    this.shards = shards(call.backend.state(), keyspace, keys);
    this.reached = origin.toBuilder();
  }

  private static List<Integer> shards(ClusterState state, Keyspace keyspace, KeyRange keys) {
    return state.layout().initialShardsOf(keyspace, keys).boxed().toList();
  }

  /** Starts at {@code resume}, or else at {@code revision}, or at the present if that is 0. */
  CompletionStage<ChangeFeed> open(Optional<WatchPosition> resume, long revision) {
    Errors.require(
        resume.isPresent() || revision <= 1 || shards.size() == 1,
        "each shard counts its own revisions; watch one key or one {tag}, or from revision 1");
    Errors.require(
        resume.isEmpty() || shards.stream().allMatch(resume.get()::containsShards),
        "the event id belongs to a watch of different keys");
    Optional<Position> first = revision == 0 ? Optional.empty() : Optional.of(before(revision));
    return CompletableFuture.allOf(
            shards.stream()
                .map(
                    shard ->
                        openShard(
                            shard, resume.map(at -> at.getShardsOrThrow(shard)).or(() -> first)))
                .toArray(CompletableFuture[]::new))
        .thenApply(all -> this);
  }

  /** Reads once without waiting, so that a compacted position fails the request itself. */
  private CompletableFuture<WatchPosition> openShard(int shard, Optional<Position> from) {
    ReadChanges.Builder read = ReadChanges.newBuilder().setShard(shard).setMaxBytes(1);
    from.ifPresent(read::setFrom);
    return execute(read)
        .thenApply(page -> advance(shard, from.orElse(page.getNext())))
        .toCompletableFuture();
  }

  @Override
  public List<Source> sources() {
    return shards.stream().<Source>map(shard -> maxBytes -> read(shard, maxBytes)).toList();
  }

  @Override
  public synchronized WatchPosition position() {
    return reached.build();
  }

  private synchronized WatchPosition advance(int shard, Position next) {
    return reached.putShards(shard, next).build();
  }

  private CompletionStage<Page> read(int shard, int maxBytes) {
    Position from = position().getShardsOrThrow(shard);
    return execute(
            ReadChanges.newBuilder()
                .setShard(shard)
                .setFrom(from)
                .setMaxBytes(maxBytes)
                .setWaitMillis(maxBytes == 0 ? 0 : WAIT_MILLIS))
        .thenApply(
            page ->
                new Page(page.getChangesList(), page.getWithheld(), () -> consume(shard, page)));
  }

  private CompletionStage<ChangesResult> execute(ReadChanges.Builder read) {
    Operation operation = Operation.newBuilder().setReadChanges(read.setKeys(keys)).build();
    return call.backend
        .gateway()
        .execute(call.caller, header, operation, call.timeout.plusMillis(read.getWaitMillis()))
        .thenApply(
            done -> {
              if (done.outcome().hasError()) {
                throw CapstanException.from(done.outcome().getError());
              }
              return done.outcome().getReadChanges();
            });
  }

  /** Returns one event per revision. Only the last revision of a page can be incomplete. */
  private ByteString consume(int shard, ChangesResult page) {
    TreeMap<Long, List<Change>> revisions =
        page.getChangesList().stream()
            .collect(Collectors.groupingBy(Change::getRevision, TreeMap::new, Collectors.toList()));
    List<ByteString> events = new ArrayList<>();
    revisions.forEach(
        (revision, changes) -> {
          Position next =
              revision.equals(revisions.lastKey()) ? page.getNext() : before(revision + 1);
          events.add(Events.change(advance(shard, next), origin(shard, revision), changes));
        });
    advance(shard, page.getNext());
    return ByteString.copyFrom(events);
  }

  private static JsonWriter.Fields origin(int shard, long revision) {
    return json -> json.field("shard", shard).field("revision", revision);
  }

  private static Position before(long revision) {
    return Position.newBuilder().setRevision(revision).build();
  }
}

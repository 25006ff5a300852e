package io.capstan.server.frontend.rest.rows;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.coordinator.request.StampFloors;
import io.capstan.server.coordinator.strong.RangeDeletes;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.crdt.CrdtCall;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * One bounded step of a range deletion. In a STRONG keyspace, each shard deletes its first rows. In
 * an EVENTUAL keyspace, the node lists a page of keys and deletes them individually.
 */
public record RangeDeleteRoute(Call call, BulkWork work) {
  private static final int EVENTUAL_ROWS_MAX = 250;

  /** The estimated memory of a write in flight, apart from its key and session token. */
  private static final int WRITE_BYTES = 8 << 10;

  /** One of a step's concurrent writes, and the key from which to continue if it is refused. */
  private record Deletion(
      ByteString firstKey, Function<Call, CompletionStage<DeletionProgress>> write) {}

  /** Plans the step again if a conversion has refused all of it, unless the caller forbids that. */
  public CompletionStage<WebResponse> serve() {
    DeletionBounds.check(call.query);
    boolean isPinned = call.incarnationOf(call.keyspaceName()) != 0;
    Keyspace keyspace = call.bindKeyspace();
    return serve(keyspace)
        .exceptionallyCompose(failure -> {
          if (isPinned
              || CapstanException.from(failure).failure() != Failure.KEYSPACE_GONE
              || !call.backend
                  .state()
                  .converted()
                  .hasReplaced(keyspace.getName(), keyspace.getIncarnation())) {
            return CompletableFuture.failedFuture(failure);
          }
          call.unbindKeyspace();
          return serve();
        });
  }

  private CompletionStage<WebResponse> serve(Keyspace keyspace) {
    call.idempotencyKey()
        .ifPresent(key -> StampFloors.checkRange(keyspace, key, call.backend.clock()));
    if (keyspace.getHashTags()) {
      DeletionBounds.requireTags(call.query);
    }
    PagedRange range = PagedRange.of(call, Cursors.Purpose.DELETION);
    Scan rest = range.resume(call.query.text("cursor")).build();
    DeletionBounds bounds = new DeletionBounds(call, work);
    CompletionStage<DeletionProgress> step =
        keyspace.getMode() == Mode.MODE_EVENTUAL
            ? deletePage(keyspace, rest, bounds)
            : bounds
                .checkFirstKey()
                .thenCompose(checked -> run(shards(keyspace, rest), ByteString.EMPTY));
    return step.thenApply(progress -> response(range, progress));
  }

  private static WebResponse response(PagedRange range, DeletionProgress progress) {
    progress.check();
    return Json.response(
        200,
        json -> {
          json.field("deleted", progress.deleted()).field("superseded", progress.superseded());
          range.cursors().write(json, progress.next());
        });
  }

  /**
   * Returns a deletion for each initial shard, which the gateway divides among the current ones.
   */
  private List<Deletion> shards(Keyspace keyspace, Scan rest) {
    var range =
        DeleteRange.newBuilder()
            .setPrefix(rest.getPrefix())
            .setStart(rest.getStart())
            .setEnd(rest.getEnd());
    return call.backend
        .state()
        .layout()
        .initialShardsOf(keyspace, Scans.keys(rest))
        .mapToObj(shard -> shard(range.setShard(shard).build()))
        .toList();
  }

  private static Deletion shard(DeleteRange range) {
    Operation delete = Operation.newBuilder().setDeleteRange(range).build();
    return new Deletion(
        RangeDeletes.start(range),
        fork ->
            fork.write(
                    delete,
                    (header, key) ->
                        header.setIdempotencyKey(IdempotencyKeys.forShard(key, range.getShard())))
                .thenApply(outcome -> DeletionProgress.of(outcome.getDeleteRange())));
  }

  private CompletionStage<DeletionProgress> deletePage(
      Keyspace keyspace, Scan rest, DeletionBounds bounds) {
    Scan scan = rest.toBuilder().setKeysOnly(true).setLimit(EVENTUAL_ROWS_MAX).build();
    // Deletes follow the listed rows through the session, unless a key fixes their stamps.
    Call lister = call.idempotencyKey().isPresent() ? call.fork() : call;
    return work.collect(
            lister, () -> lister.scan(scan, false), outcome -> reserved(outcome.getScan()))
        .thenApply(bounds::checked)
        .thenCompose(page -> run(rows(keyspace, page), page.getNext()));
  }

  private ScanResult reserved(ScanResult page) {
    int writeBytes = WRITE_BYTES + call.session().toBytes().length;
    call.reserve(page.getSerializedSize() + page.getRowsCount() * writeBytes);
    return page;
  }

  /** Returns a deletion for each plain row, and one for all the listed rows of a CRDT. */
  private List<Deletion> rows(Keyspace keyspace, ScanResult page) {
    boolean hasCrdts = keyspace.getSiblings() && call.backend.state().supports(Feature.CRDT_STATES);
    List<Deletion> deletions = new ArrayList<>();
    Map<CrdtKey, List<PartKey>> crdts = new LinkedHashMap<>();
    for (ScanResult.Row row : page.getRowsList()) {
      PartKey entry = hasCrdts ? PartKey.parse(row.getKey()).orElse(null) : null;
      if (entry == null) {
        deletions.add(row(row.getKey()));
      } else {
        crdts
            .computeIfAbsent(new CrdtKey(entry.key(), entry.kind()), unused -> new ArrayList<>())
            .add(entry);
      }
    }
    crdts.forEach((key, entries) -> deletions.add(crdt(key, entries)));
    return deletions;
  }

  private static Deletion row(ByteString key) {
    Operation delete = Operation.newBuilder().setDelete(Delete.newBuilder().setKey(key)).build();
    return new Deletion(
        key,
        fork ->
            fork.write(delete).thenApply(outcome -> DeletionProgress.of(outcome.getDelete(), 1)));
  }

  private static Deletion crdt(CrdtKey key, List<PartKey> entries) {
    return new Deletion(
        entries.get(0).row(),
        fork ->
            new CrdtCall(fork, key)
                .deleteRows(entries)
                .thenApply(result -> DeletionProgress.of(result, entries.size())));
  }

  private CompletionStage<DeletionProgress> run(List<Deletion> deletions, ByteString next) {
    List<Call> forks = new ArrayList<>();
    CompletionStage<DeletionProgress> sum = completedFuture(DeletionProgress.upTo(next));
    for (Deletion deletion : deletions) {
      Call fork = call.fork();
      forks.add(fork);
      var written =
          completedFuture(fork)
              .thenCompose(deletion.write())
              .exceptionally(failure -> DeletionProgress.failed(failure, deletion.firstKey()));
      sum = sum.thenCombine(written, DeletionProgress::plus);
    }
    return sum.thenCompose(progress ->
        work.compute(
            call,
            () -> {
              forks.forEach(call::join);
              return progress;
            }));
  }
}

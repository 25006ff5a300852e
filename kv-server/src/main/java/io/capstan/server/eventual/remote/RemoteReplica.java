package io.capstan.server.eventual.remote;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.Mutation;
import io.capstan.peer.v1.Mutations;
import io.capstan.peer.v1.ReadKeys;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.SliceSumAnswer;
import io.capstan.peer.v1.TreeParts;
import io.capstan.peer.v1.TreeSums;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.Confirmation;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.KnownRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.observability.tracing.Span;
import io.capstan.server.storage.ScanOrder;
import java.nio.ShortBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A {@link Replica} on another node, accessed over the stream to that node. Thread-safe. */
public final class RemoteReplica implements Replica {
  private final BooleanSupplier reachable;
  private final LongSupplier distanceNanos;
  private final Room room;
  private final Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peer;

  /**
   * Creates a client for a remote replica.
   *
   * @param reachable tests whether a stream exists and is making progress
   * @param peer assigns an id to a request and sends it
   */
  public RemoteReplica(
      BooleanSupplier reachable,
      Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peer,
      Ticker ticker) {
    this(reachable, () -> 0, peer, ticker);
  }

  /** Creates a client for a replica that may be in another region. */
  public RemoteReplica(
      BooleanSupplier reachable,
      LongSupplier distanceNanos,
      Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peer,
      Ticker ticker) {
    this(reachable, distanceNanos, peer, new Room(ticker));
  }

  private RemoteReplica(
      BooleanSupplier reachable,
      LongSupplier distanceNanos,
      Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peer,
      Room room) {
    this.reachable = reachable;
    this.peer = peer;
    this.distanceNanos = distanceNanos;
    this.room = room;
  }

  @Override
  public Replica under(Span parent) {
    String traceparent = parent.traceparent();
    return traceparent.isEmpty()
        ? this
        : through(request -> peer.apply(request.setTraceparent(traceparent)));
  }

  /** Returns a view that sends its requests with another function. */
  public Replica through(Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> sender) {
    return new RemoteReplica(reachable, distanceNanos, sender, room);
  }

  @Override
  public long distanceNanos() {
    return distanceNanos.getAsLong();
  }

  @Override
  public boolean isReachable() {
    return reachable.getAsBoolean();
  }

  @Override
  public boolean hasRoomFor(Row row) {
    return room.isFor(row);
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    var request = ReplicaRequest.newBuilder().setMutation(mutation(key, row));
    return send(key.keyspaceIncarnation(), request)
        .thenApply(answer -> ReplicaCodec.decode(answer.getStored()))
        .whenComplete((stored, failure) -> room.note(row, failure));
  }

  /** Sends one request for all rows, or one per row to a node that runs an earlier release. */
  @Override
  public CompletionStage<List<Stored>> storeAll(List<ReplicaWrite> rows) {
    if (rows.size() == 1) {
      return Replica.super.storeAll(rows);
    }
    var message = Mutations.newBuilder();
    rows.forEach(write -> message.addMutations(mutation(write.key(), write.row())));
    ReplicaWrite first = rows.get(0);
    return send(
            first.key().keyspaceIncarnation(), ReplicaRequest.newBuilder().setMutations(message))
        .thenApply(answer -> ReplicaCodec.decode(answer.getStoredRows(), rows.size()))
        .whenComplete((stored, failure) -> room.note(first.row(), failure))
        .exceptionallyCompose(failure ->
            CapstanException.from(failure).failure() == Failure.OPERATION_UNSUPPORTED
                ? Replica.super.storeAll(rows)
                : CompletableFuture.failedFuture(failure));
  }

  private static Mutation mutation(ReplicaKey key, Row row) {
    return Mutation.newBuilder().setKey(key.key()).setRow(ReplicaCodec.encode(row)).build();
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return send(key.keyspaceIncarnation(), ReplicaRequest.newBuilder().setRead(key.key()))
        .thenApply(answer -> ReplicaCodec.decode(answer.getRow()));
  }

  @Override
  public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
    return confirmAll(keys, new ArrayList<>()).thenApply(Confirmation::others);
  }

  @Override
  public CompletionStage<Confirmation<Optional<Row>>> confirm(ReplicaKey key, Leaf leaf) {
    var request =
        ReplicaRequest.newBuilder()
            .setRead(key.key())
            .setLeaves(ConfirmationCodec.encode(List.of(leaf)));
    return send(key.keyspaceIncarnation(), request)
        .thenApply(
            answer -> ConfirmationCodec.decode(answer, ReplicaCodec.decode(answer.getRow())));
  }

  @Override
  public CompletionStage<Confirmation<KeyRows>> confirmAll(
      List<ReplicaKey> keys, List<@Nullable Leaf> leaves) {
    var message = ReadKeys.newBuilder();
    keys.forEach(key -> message.addKeys(key.key()));
    var request =
        ReplicaRequest.newBuilder()
            .setReadKeys(message)
            .setLeaves(ConfirmationCodec.encode(leaves));
    return send(keys.get(0).keyspaceIncarnation(), request)
        .exceptionallyCompose(failure ->
            mayServeSingleKeys(CapstanException.from(failure).failure())
                ? CompletableFuture.completedFuture(ReplicaAnswer.getDefaultInstance())
                : CompletableFuture.failedFuture(failure))
        .thenApply(
            answer -> ConfirmationCodec.decode(answer, ReplicaCodec.decode(answer.getKeyRows())));
  }

  /**
   * Returns true if the node runs an earlier release, or may have refused only one key's slice. It
   * then counts as having skipped all keys, so that the coordinator does not wait for another node.
   */
  private static boolean mayServeSingleKeys(Failure refusal) {
    return refusal == Failure.OPERATION_UNSUPPORTED
        || refusal == Failure.EPOCH_STALE
        || refusal == Failure.NOT_A_REPLICA;
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    var page =
        io.capstan.peer.v1.RowPage.newBuilder()
            .addAllSlices(request.slices())
            .setPrefix(request.prefix())
            .setStart(request.start())
            .setEnd(request.end())
            .setLimit(request.rows())
            .setVersionsOnly(request.versionsOnly());
    if (request.subranges().bits() > 0) {
      page.setPartBits(request.subranges().bits())
          .addAllParts(request.subranges().numbers().stream().boxed().toList());
    }
    if (request.timeoutMillis() <= Integer.MAX_VALUE) {
      page.setTimeoutMillis((int) request.timeoutMillis());
    }
    var message = ReplicaRequest.newBuilder();
    if (request.order() == ScanOrder.FORWARD) {
      message.setPage(page);
    } else {
      message.setReversePage(page);
    }
    return send(request.keyspaceIncarnation(), message)
        .thenApply(answer -> ReplicaCodec.decode(answer.getPage()));
  }

  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    var wanted = io.capstan.peer.v1.SliceSum.newBuilder().setSlice(slice);
    return send(keyspaceIncarnation, ReplicaRequest.newBuilder().setSum(wanted))
        .thenApply(ReplicaAnswer::getSum)
        .thenApply(RemoteReplica::sum);
  }

  @Override
  public CompletionStage<MerkleResponse> tree(MerkleRequest request) {
    var wanted =
        TreeParts.newBuilder()
            .setSlice(request.slice())
            .setPartBits(request.subranges().bits())
            .addAllParts(request.subranges().numbers().stream().boxed().toList())
            .setBelow(request.below())
            .setSalt(request.salt())
            .setProof(request.isProof());
    return send(request.keyspaceIncarnation(), ReplicaRequest.newBuilder().setTree(wanted))
        .thenApply(ReplicaAnswer::getTree)
        .thenApply(answer -> new MerkleResponse(answer.getLeafBits(), sums(answer)));
  }

  private static List<Long> sums(TreeSums answer) {
    if (answer.getProofsCount() > 0) {
      return answer.getProofsList();
    }
    ShortBuffer sums = answer.getSums().asReadOnlyByteBuffer().asShortBuffer();
    return IntStream.range(0, sums.limit())
        .mapToObj(at -> Short.toUnsignedLong(sums.get(at)))
        .toList();
  }

  @Override
  public CompletionStage<KnownRows.Others> others(KnownRows known) {
    var message =
        io.capstan.peer.v1.KnownRows.newBuilder()
            .setSlice(known.slice())
            .setPartBits(known.subranges().bits())
            .addAllParts(known.subranges().numbers().stream().boxed().toList())
            .setStart(known.start())
            .setEnd(known.end())
            .addAllRows(known.rows())
            .setTimesOnly(true);
    return send(known.keyspaceIncarnation(), ReplicaRequest.newBuilder().setKnown(message))
        .thenApply(ReplicaAnswer::getOthers)
        .thenApply(ReplicaCodec::decode);
  }

  private static SliceSum sum(SliceSumAnswer answer) {
    return new SliceSum(answer.getRows(), answer.getHigh(), answer.getLow());
  }

  private CompletionStage<ReplicaAnswer> send(
      int keyspaceIncarnation, ReplicaRequest.Builder request) {
    return peer.apply(request.setKeyspaceIncarnation(keyspaceIncarnation));
  }

  /** The remote node's disk space status, inferred from its responses. */
  private static final class Room {
    // How long to stop sending rows to a node that has reported a full disk.
    private static final long FULL_NANOS = 1_000_000_000;

    private final Ticker ticker;
    // Null if the node has not reported a full disk, or has stored a row since.
    private volatile @Nullable Long fullSinceNanos;

    Room(Ticker ticker) {
      this.ticker = ticker;
    }

    boolean isFor(Row row) {
      Long since = fullSinceNanos;
      return row.isRemoval() || since == null || ticker.nanos() - since >= FULL_NANOS;
    }

    void note(Row row, @Nullable Throwable failure) {
      if (failure != null && CapstanException.from(failure).failure() == Failure.DISK_FULL) {
        fullSinceNanos = ticker.nanos();
      } else if (failure == null && !row.isRemoval()) {
        fullSinceNanos = null;
      }
    }
  }
}

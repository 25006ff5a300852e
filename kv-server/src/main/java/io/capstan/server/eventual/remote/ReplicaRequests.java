package io.capstan.server.eventual.remote;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.peer.v1.CloseStamps;
import io.capstan.peer.v1.Mutation;
import io.capstan.peer.v1.RemovableAnswer;
import io.capstan.peer.v1.RepairRequest;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.RowPage;
import io.capstan.peer.v1.SliceSumAnswer;
import io.capstan.peer.v1.StampsClosed;
import io.capstan.peer.v1.StoredRows;
import io.capstan.peer.v1.TreeParts;
import io.capstan.peer.v1.TreeSums;
import io.capstan.ring.KeySlices;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.purge.PurgeParticipant;
import io.capstan.server.eventual.quorum.KnownRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.ScanOrder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The handler for other coordinators' requests to this node's replicas.
 *
 * <p>Requests are fenced by keyspace incarnation and by slice placement, because a caller with an
 * outdated placement may no longer form a valid quorum (repair.md Q6). Thread-safe.
 */
public final class ReplicaRequests {
  private final Replica localReplica;
  private final Fence fence;
  private final StoreFence storeFence;
  private final Tracing tracing;
  private final PurgeParticipant purge;
  private final @Nullable WriteRelay relay;
  private final Predicate<RepairRequest> repair;

  /** A check that rejects requests based on outdated metadata. */
  public interface Fence {
    /**
     * Checks a request.
     *
     * @param epoch the sender's metadata epoch
     * @throws CapstanException if the keyspace incarnation is dropped or not yet known, or the
     *     slice has moved since that epoch
     */
    void check(int keyspaceIncarnation, int slice, long epoch);
  }

  /** A check that rejects rows from a sender that does not know that a keyspace is read-only. */
  public interface StoreFence {
    void check(int keyspaceIncarnation, long epoch);
  }

  /** Creates a handler that serves no other regions. */
  public ReplicaRequests(
      Replica localReplica, Fence fence, Tracing tracing, PurgeParticipant purge) {
    this(localReplica, fence, (keyspace, epoch) -> {}, tracing, purge, null, request -> true);
  }

  /** Creates a handler. {@code repair} starts anti-entropy, and returns true once it is done. */
  public ReplicaRequests(
      Replica localReplica,
      Fence fence,
      StoreFence storeFence,
      Tracing tracing,
      PurgeParticipant purge,
      @Nullable WriteRelay relay,
      Predicate<RepairRequest> repair) {
    this.relay = relay;
    this.repair = repair;
    this.localReplica = localReplica;
    this.fence = fence;
    this.storeFence = storeFence;
    this.tracing = tracing;
    this.purge = purge;
  }

  /** Handles one request. Errors are returned in the response, so the stage never fails. */
  public CompletionStage<ReplicaAnswer> answer(ReplicaRequest request) {
    CompletionStage<ReplicaAnswer.Builder> answer;
    try {
      answer = dispatch(request);
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return answer
        .exceptionally(e -> ReplicaAnswer.newBuilder().setError(CapstanException.from(e).error()))
        .thenApply(done -> done.setId(request.getId()).build());
  }

  private CompletionStage<ReplicaAnswer.Builder> dispatch(ReplicaRequest request) {
    int incarnation = request.getKeyspaceIncarnation();
    Replica local = localReplica.under(tracing.sender(request.getTraceparent()));
    if (request.hasRelay()) {
      relay().forward(request);
    }
    return switch (request.getKindCase()) {
      case MUTATION ->
          store(local, request, List.of(request.getMutation()))
              .thenApply(stored -> ReplicaAnswer.newBuilder().setStored(stored.getResults(0)));
      case MUTATIONS ->
          store(local, request, request.getMutations().getMutationsList())
              .thenApply(stored -> ReplicaAnswer.newBuilder().setStoredRows(stored));
      case READ -> read(local, request);
      case READ_KEYS -> readAll(local, request);
      case PAGE -> page(local, page(request, request.getPage(), ScanOrder.FORWARD));
      case REVERSE_PAGE -> page(local, page(request, request.getReversePage(), ScanOrder.REVERSE));
      case SUM -> {
        int slice = request.getSum().getSlice();
        fence.check(incarnation, slice, request.getEpoch());
        yield local
            .sum(incarnation, slice)
            .thenApply(sum -> ReplicaAnswer.newBuilder().setSum(encode(sum)));
      }
      case TREE -> {
        fence.check(incarnation, request.getTree().getSlice(), request.getEpoch());
        yield local
            .tree(merkleRequest(incarnation, request.getTree()))
            .thenApply(answer ->
                ReplicaAnswer.newBuilder().setTree(encode(answer, request.getTree().getProof())));
      }
      case KNOWN -> {
        fence.check(incarnation, request.getKnown().getSlice(), request.getEpoch());
        yield local
            .others(knownRows(incarnation, request.getKnown()))
            .thenApply(others ->
                ReplicaAnswer.newBuilder()
                    .setOthers(ReplicaCodec.encode(others, request.getKnown().getTimesOnly())));
      }
      case CLOSE_STAMPS -> close(incarnation, request.getCloseStamps());
      case REMOVABLE ->
          CompletableFuture.completedFuture(
              ReplicaAnswer.newBuilder()
                  .setRemovable(
                      encode(purge.removableFromMillis()).putAllDigests(purge.digests())));
      case RELAY_OUTCOME ->
          relay().outcome(request.getRelayOutcome()).thenApply(ReplicaAnswer::toBuilder);
      case REPAIR ->
          CompletableFuture.completedFuture(
              ReplicaAnswer.newBuilder().setRepaired(repair.test(request.getRepair())));
      case SHARD_COMMAND, KIND_NOT_SET -> throw unsupported();
    };
  }

  private WriteRelay relay() {
    if (relay == null) {
      throw unsupported();
    }
    return relay;
  }

  private static CapstanException unsupported() {
    return CapstanException.of(
        Failure.OPERATION_UNSUPPORTED, "this node does not support the request");
  }

  private CompletionStage<ReplicaAnswer.Builder> read(Replica local, ReplicaRequest request) {
    ReplicaKey key = key(request, request.getRead());
    Leaf leaf = ConfirmationCodec.leaves(request, 1).get(0);
    return leaf == null
        ? local
            .read(key)
            .thenApply(row -> ReplicaAnswer.newBuilder().setRow(ReplicaCodec.encode(row)))
        : local
            .confirm(key, leaf)
            .thenApply(
                done -> ConfirmationCodec.encode(done).setRow(ReplicaCodec.encode(done.others())));
  }

  private CompletionStage<ReplicaAnswer.Builder> readAll(Replica local, ReplicaRequest request) {
    List<ReplicaKey> keys = new ArrayList<>(request.getReadKeys().getKeysCount());
    request.getReadKeys().getKeysList().forEach(key -> keys.add(key(request, key)));
    return local
        .confirmAll(keys, ConfirmationCodec.leaves(request, keys.size()))
        .thenApply(
            done -> ConfirmationCodec.encode(done).setKeyRows(ReplicaCodec.encode(done.others())));
  }

  private CompletionStage<ReplicaAnswer.Builder> close(
      int keyspaceIncarnation, CloseStamps message) {
    CompletionStage<Void> done =
        message.getRelease()
            ? purge.release(keyspaceIncarnation, message.getRound())
            : purge.close(
                keyspaceIncarnation,
                message.getRound(),
                PurgeHorizon.of(message.getThroughMillis(), message.getSlicesList()));
    return done.thenApply(
        closed -> ReplicaAnswer.newBuilder().setStampsClosed(StampsClosed.getDefaultInstance()));
  }

  private static RemovableAnswer.Builder encode(Map<KeyspaceSlice, Long> removableFromMillis) {
    Map<Integer, Map<Integer, Long>> keyspaces = new TreeMap<>();
    removableFromMillis.forEach((slice, millis) ->
        keyspaces
            .computeIfAbsent(slice.keyspaceIncarnation(), unused -> new TreeMap<>())
            .put(slice.slice(), millis));
    RemovableAnswer.Builder answer = RemovableAnswer.newBuilder();
    keyspaces.forEach((keyspace, slices) ->
        answer
            .addKeyspacesBuilder()
            .setIncarnation(keyspace)
            .setFromMillis(Collections.min(slices.values()))
            .putAllSliceFromMillis(slices));
    return answer;
  }

  private CompletionStage<StoredRows.Builder> store(
      Replica local, ReplicaRequest request, List<Mutation> mutations) {
    List<ReplicaWrite> rows = new ArrayList<>(mutations.size());
    for (Mutation mutation : mutations) {
      ReplicaKey key = key(request, mutation.getKey());
      rows.add(new ReplicaWrite(key, ReplicaCodec.present(mutation.getRow())));
    }
    storeFence.check(request.getKeyspaceIncarnation(), request.getEpoch());
    return local
        .storeAll(rows)
        .thenApply(results -> {
          // Check again: a slice's new owner may have copied it before the row was synced.
          for (ReplicaWrite write : rows) {
            fence.check(request.getKeyspaceIncarnation(), write.key().slice(), request.getEpoch());
          }
          var answer = StoredRows.newBuilder();
          results.forEach(stored -> answer.addResults(ReplicaCodec.encode(stored)));
          return answer;
        });
  }

  private ReplicaKey key(ReplicaRequest request, ByteString key) {
    Limits.checkKey(key.size());
    int slice = KeySlices.of(request.getKeyspaceIncarnation(), key);
    fence.check(request.getKeyspaceIncarnation(), slice, request.getEpoch());
    return new ReplicaKey(request.getKeyspaceIncarnation(), slice, key);
  }

  private static CompletionStage<ReplicaAnswer.Builder> page(Replica local, PageRequest request) {
    return local
        .page(request)
        .thenApply(page -> ReplicaAnswer.newBuilder().setPage(ReplicaCodec.encode(page)));
  }

  private PageRequest page(ReplicaRequest request, RowPage page, ScanOrder order) {
    int incarnation = request.getKeyspaceIncarnation();
    checkPage(incarnation, page.getSlicesList(), request.getEpoch());
    int rows = Math.max(1, Math.min(page.getLimit(), Limits.SCAN_ROWS_MAX));
    return new PageRequest(
        incarnation,
        page.getSlicesList(),
        page.getPrefix(),
        page.getStart(),
        page.getEnd(),
        order,
        rows,
        Limits.SCAN_BYTES_MAX,
        page.getVersionsOnly(),
        page.getPartBits() == 0
            ? Subranges.ALL
            : Subranges.of(page.getPartBits(), page.getPartsList()),
        page.getTimeoutMillis() == 0 ? PageRequest.NO_TIMEOUT : page.getTimeoutMillis());
  }

  /**
   * Checks that this node holds at least one of the slices. Other replicas cover the rest, because
   * a scan groups slices by their placement at the time it began.
   */
  private void checkPage(int incarnation, List<Integer> slices, long epoch) {
    CapstanException notHeld = null;
    boolean holdsAny = false;
    for (int slice : slices) {
      try {
        fence.check(incarnation, slice, epoch);
        holdsAny = true;
      } catch (CapstanException e) {
        if (e.failure() != Failure.NOT_A_REPLICA) {
          throw e;
        }
        notHeld = e;
      }
    }
    if (notHeld != null && !holdsAny) {
      throw notHeld;
    }
  }

  private static MerkleRequest merkleRequest(int keyspaceIncarnation, TreeParts message) {
    return new MerkleRequest(
        keyspaceIncarnation,
        message.getSlice(),
        Subranges.of(message.getPartBits(), message.getPartsList()),
        message.getBelow(),
        message.getSalt(),
        message.getProof());
  }

  private static TreeSums encode(MerkleResponse answer, boolean isProof) {
    TreeSums.Builder sums = TreeSums.newBuilder().setLeafBits(answer.leafBits());
    if (isProof) {
      return sums.addAllProofs(answer.sums()).build();
    }
    ByteBuffer bytes = ByteBuffer.allocate(Short.BYTES * answer.sums().size());
    answer.sums().forEach(sum -> bytes.putShort(sum.shortValue()));
    return sums.setSums(ByteString.copyFrom(bytes.flip())).build();
  }

  private static KnownRows knownRows(
      int keyspaceIncarnation, io.capstan.peer.v1.KnownRows message) {
    return new KnownRows(
        keyspaceIncarnation,
        message.getSlice(),
        Subranges.of(message.getPartBits(), message.getPartsList()),
        message.getStart(),
        message.getEnd(),
        Set.copyOf(message.getRowsList()));
  }

  private static SliceSumAnswer encode(SliceSum sum) {
    return SliceSumAnswer.newBuilder()
        .setRows(sum.rows())
        .setHigh(sum.high())
        .setLow(sum.low())
        .build();
  }
}

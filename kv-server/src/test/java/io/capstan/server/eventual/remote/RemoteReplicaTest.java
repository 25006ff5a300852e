package io.capstan.server.eventual.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.ReplicaRequest.KindCase;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a remote replica returns the same results as a local one. */
class RemoteReplicaTest {
  private static final int KEYSPACE = 2;

  private final FakeReplica there = new FakeReplica();
  private final ReplicaRequests answering =
      new ReplicaRequests(
          there, (incarnation, slice, epoch) -> {}, Tracing.OFF, there.purgeParticipant());
  private final RemoteReplica remote =
      new RemoteReplica(() -> true, request -> answering.answer(request.build()), Ticker.system());

  @AfterEach
  void close() {
    there.close();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PageRequest request(ScanOrder order, int rows) {
    List<Integer> slices =
        List.of("ka", "kb", "kc").stream().map(RemoteReplicaTest::slice).toList();
    return new PageRequest(
        KEYSPACE, slices, text("k"), text(""), text("kc"), order, rows, 1 << 20, false);
  }

  private static int slice(String key) {
    return Token.sliceOf(text(key).toByteArray());
  }

  private void fill() {
    for (String key : List.of("ka", "kb", "kc")) {
      Row row = Row.of(new Stamp(HybridTime.ofMillis(1), 0, 0, 0), text("v"));
      there.with(new ReplicaKey(KEYSPACE, slice(key), text(key)), row);
    }
  }

  @ParameterizedTest
  @EnumSource
  void remotePagesMatchLocalPagesInEitherOrder(ScanOrder order) {
    fill();
    for (int rows = 1; rows < 4; rows++) {
      PageRequest request = request(order, rows);
      assertEquals(Await.result(there.page(request)), Await.result(remote.page(request)));
    }
  }

  @Test
  void severalKeysAreReadInOrderAndACorruptOneIsSkipped() {
    fill();
    List<ReplicaKey> keys =
        Stream.of("kc", "absent", "kb", "ka")
            .map(key -> new ReplicaKey(KEYSPACE, slice(key), text(key)))
            .toList();
    there.store.write(new RowStore.Batch().put(keys.get(2).toBytes(), new byte[20]));

    KeyRows rows = Await.result(remote.readAll(keys));

    assertEquals(
        List.of(true, true, false, true), IntStream.range(0, 4).mapToObj(rows::has).toList());
    assertEquals(Optional.empty(), Optional.ofNullable(rows.row(1)));
    assertEquals(there.held(keys.get(3)), Optional.ofNullable(rows.row(3)));
  }

  @Test
  void aNodeOfAnEarlierReleaseSkipsAllKeysInsteadOfFailing() {
    RemoteReplica older =
        new RemoteReplica(
            () -> true,
            request ->
                CompletableFuture.failedFuture(
                    CapstanException.of(Failure.OPERATION_UNSUPPORTED, "unknown request")),
            Ticker.system());

    KeyRows rows = Await.result(older.readAll(List.of(new ReplicaKey(KEYSPACE, 0, text("k")))));

    assertEquals(0, rows.size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void severalRowsTakeOneRequestOrOneEachOnAnEarlierRelease(boolean isEarlier) {
    fill();
    List<KindCase> sent = new CopyOnWriteArrayList<>();
    RemoteReplica peer =
        new RemoteReplica(
            () -> true,
            request -> {
              sent.add(request.getKindCase());
              return isEarlier && request.hasMutations()
                  ? CompletableFuture.failedFuture(
                      CapstanException.of(Failure.OPERATION_UNSUPPORTED, "unknown request"))
                  : answering.answer(request.build());
            },
            Ticker.system());
    List<ReplicaWrite> rows = List.of(write("ka", 0), write("kb", 2));

    List<Stored> results = Await.result(peer.storeAll(rows));

    assertEquals(List.of(true, false), results.stream().map(Stored::superseded).toList());
    assertEquals(Optional.of(rows.get(1).row()), there.held(rows.get(1).key()));
    assertEquals(
        isEarlier
            ? List.of(KindCase.MUTATIONS, KindCase.MUTATION, KindCase.MUTATION)
            : List.of(KindCase.MUTATIONS),
        sent);
  }

  @Test
  void severalRowsAreNotAcknowledgedIfOneSliceMovesWhileTheyAreStored() {
    List<ReplicaWrite> rows = List.of(write("ka", 1), write("kb", 1));
    ReplicaKey moving = rows.get(1).key();
    ReplicaRequests.Fence fence =
        (incarnation, slice, epoch) -> {
          if (slice == moving.slice() && there.held(moving).isPresent()) {
            throw CapstanException.of(Failure.EPOCH_STALE, "moved");
          }
        };
    var request = ReplicaRequest.newBuilder().setKeyspaceIncarnation(KEYSPACE);
    for (ReplicaWrite write : rows) {
      request
          .getMutationsBuilder()
          .addMutationsBuilder()
          .setKey(write.key().key())
          .setRow(ReplicaCodec.encode(write.row()));
    }

    ReplicaAnswer answer =
        Await.result(
            new ReplicaRequests(there, fence, Tracing.OFF, there.purgeParticipant())
                .answer(request.build()));

    assertEquals(Failure.EPOCH_STALE, Failure.of(answer.getError().getCode()));
  }

  private static ReplicaWrite write(String key, long millis) {
    return new ReplicaWrite(
        new ReplicaKey(KEYSPACE, slice(key), text(key)),
        Row.of(new Stamp(HybridTime.ofMillis(millis), 0, 0, 0), text("w")));
  }

  @Test
  void theCodecPreservesTheSeenVersion() {
    Stamp seen = new Stamp(HybridTime.ofMillis(1), 0, 0, 0);
    Row write = Row.of(new Stamp(HybridTime.ofMillis(2), 0, 0, 0), text("v"));
    for (Row row : List.of(write, write.withSeen(seen))) {
      assertEquals(row, ReplicaCodec.present(ReplicaCodec.encode(row)));
    }
  }

  @Test
  void aReversePageBeginsWithTheLastKey() {
    fill();
    RowPage page = Await.result(remote.page(request(ScanOrder.REVERSE, 1)));
    assertEquals(text("kb"), page.rows().get(0).key());
    assertEquals(text("ka"), page.next());
  }
}

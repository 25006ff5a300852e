package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.ring.Token;
import io.capstan.v1.CrdtRead;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutResult;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.RequestId;
import io.capstan.v1.ResponseFrame;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FramePackerTest {
  private static final PackSupport ALL = new PackSupport(true, true, true, true);
  private static final ByteString KEY = ByteString.copyFromUtf8("a");
  private static final OperationHeader HEADER =
      OperationHeader.newBuilder().setKeyspace("k").build();

  private static final Exchange.Listener IGNORED =
      new Exchange.Listener() {
        @Override
        public void answered(ResponseFrame.Item answer) {}

        @Override
        public void lost(boolean sent, CapstanException cause) {}
      };

  private static Exchange get(OperationHeader header, int replicaSet, Get.Builder get) {
    return new Exchange(
        split(header), Operation.newBuilder().setGet(get.setKey(KEY)).build(), replicaSet, IGNORED);
  }

  static AttemptHeader split(OperationHeader header) {
    return new AttemptHeader(
        header.toBuilder()
            .clearShard()
            .clearSlices()
            .clearSession()
            .clearStamp()
            .clearRequestId()
            .build(),
        header.hasShard() ? header.getShard() : AttemptHeader.NO_SHARD,
        header.hasSlices() ? header.getSlices() : null,
        header.getSession(),
        header.getStamp(),
        header.hasRequestId() ? header.getRequestId() : null);
  }

  private static Exchange get() {
    return get(HEADER, 0, Get.newBuilder());
  }

  /** Returns the ids of each item. The id of a single operation is negated. */
  private static List<List<Long>> items(boolean packs, Exchange... exchanges) {
    return items(new PackSupport(packs, packs, false, false), exchanges);
  }

  private static List<List<Long>> items(PackSupport support, Exchange... exchanges) {
    return frame(support, exchanges).stream().map(FramePackerTest::ids).toList();
  }

  private static List<RequestFrame.Item> frame(PackSupport support, Exchange... exchanges) {
    FramePacker frame = new FramePacker(support);
    for (int i = 0; i < exchanges.length; i++) {
      frame.add(i + 1, exchanges[i]);
    }
    return frame.finish().getItemsList();
  }

  private static List<Long> ids(RequestFrame.Item item) {
    if (item.hasPuts()) {
      return List.copyOf(item.getPuts().getIdsList());
    }
    return item.hasGets() ? List.copyOf(item.getGets().getIdsList()) : List.of(-item.getId());
  }

  @Test
  void manyReplicaSetsGetOnePackEach() {
    Exchange[] gets =
        IntStream.range(0, 60)
            .mapToObj(i -> get(HEADER, i % 20, Get.newBuilder()))
            .toArray(Exchange[]::new);

    assertEquals(20, items(true, gets).size());
  }

  @Test
  void getsArePackedByHeaderAndReplicaSet() {

    assertEquals(
        List.of(List.of(-2L), List.of(1L, 5L), List.of(3L), List.of(4L)),
        items(
            true,
            get(),
            strongPut(0, 1, 1, 1),
            get(HEADER.toBuilder().setSession(KEY).build(), 0, Get.newBuilder()),
            get(HEADER, 1, Get.newBuilder()),
            get()));
  }

  @Test
  void aNodeOfAnEarlierReleaseReceivesSingleGets() {
    assertEquals(List.of(List.of(-1L), List.of(-2L)), items(false, get(), get()));
  }

  @Test
  void getsWithOptionsOrATraceAreNotPacked() {
    assertEquals(
        List.of(List.of(-1L), List.of(-2L), List.of(-3L)),
        items(
            true,
            get(HEADER, 0, Get.newBuilder().setStampOnly(true)),
            get(HEADER, 0, Get.newBuilder().setCrdt(CrdtRead.getDefaultInstance())),
            get(HEADER.toBuilder().setTraceparent("00").build(), 0, Get.newBuilder())));
  }

  private static Exchange put(OperationHeader header, String stamp, Put.Builder put) {
    return new Exchange(
        split(header.toBuilder().setStamp(ByteString.copyFromUtf8(stamp)).build()),
        Operation.newBuilder().setPut(put.setKey(KEY)).build(),
        0,
        IGNORED);
  }

  private static Exchange put(String stamp) {
    return put(HEADER, stamp, Put.newBuilder());
  }

  @Test
  void stampedPutsArePackedByHeaderAndTimeToLive() {
    assertEquals(
        List.of(List.of(1L, 4L), List.of(2L), List.of(3L)),
        items(
            true,
            put("1"),
            put(HEADER, "2", Put.newBuilder().setTtlMillis(5)),
            put(HEADER.toBuilder().setKeyspace("other").build(), "3", Put.newBuilder()),
            put("4")));
    assertEquals(List.of(List.of(-1L), List.of(-2L)), items(false, put("1"), put("2")));
  }

  @Test
  void putsThatAreLargeOrNotPlainAreNotPacked() {
    assertEquals(
        List.of(List.of(-1L), List.of(-2L), List.of(-3L), List.of(-4L), List.of(-5L)),
        items(
            true,
            put(HEADER, "1", Put.newBuilder().setValue(ByteString.copyFrom(new byte[5_000]))),
            put(HEADER, "2", Put.newBuilder().setCrdt(CrdtUpdate.getDefaultInstance())),
            put(HEADER.toBuilder().setStampIsLater(true).build(), "3", Put.newBuilder()),
            put(HEADER.toBuilder().setSeenVersion(KEY).build(), "4", Put.newBuilder()),
            put(HEADER.toBuilder().setTraceparent("00").build(), "5", Put.newBuilder())));
  }

  private static Exchange strongPut(int shard, long session, long sequence, long firstIncomplete) {
    var id =
        RequestId.newBuilder()
            .setSession(session)
            .setSequence(sequence)
            .setFirstIncomplete(firstIncomplete);
    return put(HEADER.toBuilder().setShard(shard).setRequestId(id).build(), "", Put.newBuilder());
  }

  private static Exchange sessionGet(int shard, ByteString session) {
    return get(
        HEADER.toBuilder().setShard(shard).setSession(session).build(), shard, Get.newBuilder());
  }

  @Test
  void aMixedPackListsOnlyTheFieldsThatDiffer() {
    RequestFrame.Item shards = frame(ALL, sessionGet(2, KEY), sessionGet(0, KEY)).get(0);
    assertEquals(HEADER.toBuilder().setSession(KEY).build(), shards.getHeader());
    assertEquals(List.of(2, 0), shards.getGets().getShardsList());
    assertEquals(List.of(), shards.getGets().getSessionsList());

    RequestFrame.Item sessions =
        frame(ALL, sessionGet(2, KEY), sessionGet(2, ByteString.EMPTY)).get(0);
    assertEquals(HEADER.toBuilder().setShard(2).build(), sessions.getHeader());
    assertEquals(List.of(), sessions.getGets().getShardsList());
    assertEquals(List.of(KEY, ByteString.EMPTY), sessions.getGets().getSessionsList());
  }

  @Test
  void aMixedPackSpansReplicaSetsButNotModes() {
    assertEquals(
        List.of(List.of(1L, 3L), List.of(2L)),
        items(ALL, get(), sessionGet(0, KEY), get(HEADER, 7, Get.newBuilder())));
  }

  @Test
  void strongPutsArePackedByShardAndSession() {
    assertEquals(
        List.of(List.of(1L, 3L), List.of(4L), List.of(2L)),
        items(
            ALL,
            strongPut(0, 7, 1, 1),
            strongPut(1, 7, 2, 1),
            strongPut(0, 7, 3, 1),
            strongPut(0, 8, 4, 1)));
  }

  @Test
  void strongWritesKeepTheirOrder() {
    Exchange put = strongPut(0, 7, 1, 1);
    Exchange unpackable = put(put.header().toProto(), "", Put.newBuilder().setKeepExpiry(true));
    Exchange expiring = put(put.header().toProto(), "", Put.newBuilder().setTtlMillis(5));

    assertEquals(
        List.of(List.of(1L), List.of(-2L), List.of(3L), List.of(4L), List.of(5L)),
        items(ALL, put, unpackable, put, expiring, put));
  }

  @Test
  void aPackHasTheWindowOfItsNewestPut() {
    RequestFrame.Item item =
        frame(ALL, strongPut(0, 7, 50, 1), strongPut(0, 7, 60, 9), strongPut(0, 7, 9, 2)).get(0);

    assertEquals(9, item.getHeader().getRequestId().getFirstIncomplete());
    assertEquals(List.of(50L, 60L, 9L), item.getPuts().getSequencesList());
  }

  @Test
  void aPackNeverDeclaresOneOfItsPutsComplete() {
    assertEquals(2, frame(ALL, strongPut(0, 7, 1, 1), strongPut(0, 7, 2, 2)).size());
    assertEquals(2, frame(ALL, strongPut(0, 7, 2, 2), strongPut(0, 7, 1, 1)).size());
  }

  @Test
  void anUnpackedStrongPutHasItsOwnVersion() {
    var packed = ResponseFrame.Item.newBuilder();
    packed.getPutsBuilder().addVersions(ByteString.EMPTY).addVersions(KEY);

    assertEquals(
        KEY,
        FramePacker.unpack(packed.build(), 1, strongPut(0, 7, 1, 1))
            .getOutcome()
            .getPut()
            .getVersion());
  }

  @Test
  void anUnpackedPutHasItsOwnStampAndSupersededFlag() {
    var packed = ResponseFrame.Item.newBuilder();
    packed.getPutsBuilder().addIds(7).addIds(8).addSuperseded(1);

    PutResult first = FramePacker.unpack(packed.build(), 0, put("1")).getOutcome().getPut();
    PutResult second = FramePacker.unpack(packed.build(), 1, put("2")).getOutcome().getPut();

    assertEquals(PutResult.newBuilder().setVersion(ByteString.copyFromUtf8("1")).build(), first);
    assertEquals(
        PutResult.newBuilder().setVersion(ByteString.copyFromUtf8("2")).setSuperseded(true).build(),
        second);
  }

  @Test
  void anUnpackedReceiptHasTheVersionAndSliceOfItsKey() {
    ByteString version = ByteString.copyFromUtf8("second");
    var packed = ResponseFrame.Item.newBuilder();
    packed.getHeaderBuilder().getRowFloorsBuilder().setKeyspaceIncarnation(2);
    packed.getHeaderBuilder().getReceiptBuilder().setServedBy("n1");
    packed
        .getGetsBuilder()
        .addResults(GetResult.getDefaultInstance())
        .addResults(GetResult.newBuilder().setVersion(version));

    ResponseFrame.Item single = FramePacker.unpack(packed.build(), 1, get());

    assertEquals(
        Receipt.newBuilder()
            .setServedBy("n1")
            .setVersion(version)
            .setShard(Token.sliceOf(KEY.toByteArray()))
            .build(),
        single.getHeader().getReceipt());
  }
}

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
import io.capstan.v1.ResponseFrame;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FramePackerTest {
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
        header, Operation.newBuilder().setGet(get.setKey(KEY)).build(), replicaSet, IGNORED);
  }

  private static Exchange get() {
    return get(HEADER, 0, Get.newBuilder());
  }

  /** Returns the ids of each item. The id of a single operation is negated. */
  private static List<List<Long>> items(boolean packs, Exchange... exchanges) {
    FramePacker frame = new FramePacker(packs, packs);
    for (int i = 0; i < exchanges.length; i++) {
      frame.add(i + 1, exchanges[i]);
    }
    return frame.finish().getItemsList().stream().map(FramePackerTest::ids).toList();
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
    Operation put = Operation.newBuilder().setPut(Put.newBuilder().setKey(KEY)).build();

    assertEquals(
        List.of(List.of(-2L), List.of(1L, 5L), List.of(3L), List.of(4L)),
        items(
            true,
            get(),
            new Exchange(HEADER, put, 0, IGNORED),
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
        header.toBuilder().setStamp(ByteString.copyFromUtf8(stamp)).build(),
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

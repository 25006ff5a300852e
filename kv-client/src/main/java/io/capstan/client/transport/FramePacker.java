package io.capstan.client.transport;

import io.capstan.ring.Token;
import io.capstan.v1.GetResult;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.ArrayList;
import java.util.List;

/**
 * The builder of one request frame. It packs plain gets with the same header and replicas into one
 * item, which a node serves with one set of checks and one session token. Not thread-safe.
 */
final class FramePacker {
  /** The number of most recent packs that a get may join, which bounds the search. */
  private static final int PACKS_SEARCHED = 8;

  private final RequestFrame.Builder frame = RequestFrame.newBuilder();
  private final List<Pack> packs = new ArrayList<>();
  private final boolean packsGets;
  private int operations;

  private record Pack(OperationHeader header, int replicaSet, PackedGets.Builder gets) {}

  /** Creates an empty frame. {@code packsGets} is false if the node may not support packed gets. */
  FramePacker(boolean packsGets) {
    this.packsGets = packsGets;
  }

  void add(long id, Exchange exchange) {
    operations++;
    if (packsGets && exchange.isPackable()) {
      packFor(exchange).gets().addIds(id).addKeys(exchange.operation().getGet().getKey());
    } else {
      frame.addItems(
          RequestFrame.Item.newBuilder()
              .setId(id)
              .setHeader(exchange.header())
              .setOperation(exchange.operation()));
    }
  }

  private Pack packFor(Exchange get) {
    for (int i = packs.size() - 1; i >= Math.max(0, packs.size() - PACKS_SEARCHED); i--) {
      Pack pack = packs.get(i);
      if (pack.replicaSet() == get.replicaSet() && pack.header().equals(get.header())) {
        return pack;
      }
    }
    Pack pack = new Pack(get.header(), get.replicaSet(), PackedGets.newBuilder());
    packs.add(pack);
    return pack;
  }

  int operations() {
    return operations;
  }

  /** Returns the frame with all its items. Must be called once. */
  RequestFrame.Builder finish() {
    for (Pack pack : packs) {
      frame.addItems(RequestFrame.Item.newBuilder().setHeader(pack.header()).setGets(pack.gets()));
    }
    return frame;
  }

  /** Returns the response to the get at a position of a packed response. */
  static ResponseFrame.Item unpack(ResponseFrame.Item packed, int position, Exchange get) {
    if (packed.getOutcome().hasError()) {
      return packed;
    }
    GetResult result = packed.getGets().getResults(position);
    OutcomeHeader header = packed.getHeader();
    if (header.hasReceipt()) {
      Receipt.Builder receipt = header.getReceipt().toBuilder().setVersion(result.getVersion());
      if (header.hasRowFloors()) {
        receipt.setShard(Token.sliceOf(get.operation().getGet().getKey().toByteArray()));
      }
      header = header.toBuilder().setReceipt(receipt).build();
    }
    return ResponseFrame.Item.newBuilder()
        .setHeader(header)
        .setOutcome(Outcome.newBuilder().setGet(result))
        .build();
  }
}

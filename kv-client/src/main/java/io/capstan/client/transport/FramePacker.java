package io.capstan.client.transport;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.v1.GetResult;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.PutResult;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The builder of one request frame. It packs plain gets, and plain EVENTUAL puts, that have the
 * same header and replicas into one item, which a node serves with one set of checks and one
 * session token. Not thread-safe.
 */
final class FramePacker {
  /** The number of most recent packs for its replicas that an operation may join. */
  private static final int PACKS_SEARCHED = 8;

  private final RequestFrame.Builder frame = RequestFrame.newBuilder();
  // The packs by replica set, of which a node in a large cluster is in many.
  private final Map<Integer, List<Pack<PackedGets.Builder>>> gets = new LinkedHashMap<>();
  private final Map<Integer, List<Pack<PackedPuts.Builder>>> puts = new LinkedHashMap<>();
  private final boolean packsGets;
  private final boolean packsPuts;
  private int operations;

  /** The properties that all operations of a pack share. */
  private record Shared(int replicaSet, long ttlMillis, OperationHeader header) {}

  private record Pack<B>(Shared shared, B operations) {}

  /** Creates an empty frame. The flags say which packed items the node is known to accept. */
  FramePacker(boolean packsGets, boolean packsPuts) {
    this.packsGets = packsGets;
    this.packsPuts = packsPuts;
  }

  void add(long id, Exchange exchange) {
    operations++;
    OperationHeader header = exchange.header();
    if (packsGets && exchange.isPackableGet()) {
      packFor(gets, new Shared(exchange.replicaSet(), 0, header), PackedGets::newBuilder)
          .addIds(id)
          .addKeys(exchange.operation().getGet().getKey());
    } else if (packsPuts && exchange.isPackablePut()) {
      Put put = exchange.operation().getPut();
      OperationHeader unstamped = header.toBuilder().clearStamp().build();
      Shared shared = new Shared(exchange.replicaSet(), put.getTtlMillis(), unstamped);
      packFor(puts, shared, PackedPuts::newBuilder)
          .setTtlMillis(put.getTtlMillis())
          .addIds(id)
          .addKeys(put.getKey())
          .addValues(put.getValue())
          .addStamps(header.getStamp());
    } else {
      frame.addItems(item(header).setId(id).setOperation(exchange.operation()));
    }
  }

  private static <B> B packFor(Map<Integer, List<Pack<B>>> all, Shared shared, Supplier<B> empty) {
    List<Pack<B>> packs = all.computeIfAbsent(shared.replicaSet(), set -> new ArrayList<>());
    for (int i = packs.size() - 1; i >= Math.max(0, packs.size() - PACKS_SEARCHED); i--) {
      if (packs.get(i).shared().equals(shared)) {
        return packs.get(i).operations();
      }
    }
    Pack<B> pack = new Pack<>(shared, empty.get());
    packs.add(pack);
    return pack.operations();
  }

  private static RequestFrame.Item.Builder item(OperationHeader header) {
    return RequestFrame.Item.newBuilder().setHeader(header);
  }

  int operations() {
    return operations;
  }

  /** Returns the frame with all its items. Must be called once. */
  RequestFrame.Builder finish() {
    for (var packs : puts.values()) {
      packs.forEach(
          pack -> frame.addItems(item(pack.shared().header()).setPuts(pack.operations())));
    }
    for (var packs : gets.values()) {
      packs.forEach(
          pack -> frame.addItems(item(pack.shared().header()).setGets(pack.operations())));
    }
    return frame;
  }

  /** Returns the response to the operation at a position of a packed response. */
  static ResponseFrame.Item unpack(ResponseFrame.Item packed, int position, Exchange exchange) {
    if (packed.getOutcome().hasError()) {
      return packed;
    }
    var outcome = Outcome.newBuilder();
    ByteString key;
    ByteString version;
    if (packed.hasGets()) {
      GetResult result = packed.getGets().getResults(position);
      key = exchange.operation().getGet().getKey();
      version = result.getVersion();
      outcome.setGet(result);
    } else {
      boolean superseded = packed.getPuts().getSupersededList().contains(position);
      key = exchange.operation().getPut().getKey();
      version = exchange.header().getStamp();
      outcome.setPut(PutResult.newBuilder().setVersion(version).setSuperseded(superseded));
    }
    OutcomeHeader header = packed.getHeader();
    if (header.hasReceipt()) {
      Receipt.Builder receipt = header.getReceipt().toBuilder().setVersion(version);
      if (header.hasRowFloors()) {
        receipt.setShard(KeySlices.of(header.getRowFloors().getKeyspaceIncarnation(), key));
      }
      header = header.toBuilder().setReceipt(receipt).build();
    }
    return ResponseFrame.Item.newBuilder().setHeader(header).setOutcome(outcome).build();
  }
}

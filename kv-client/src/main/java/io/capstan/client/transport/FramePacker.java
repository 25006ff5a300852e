package io.capstan.client.transport;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.v1.GetResult;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PutResult;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The builder of one request frame. It packs plain gets and puts into items that a node serves with
 * one set of checks. A shard's STRONG writes keep their order in the frame. Not thread-safe.
 */
final class FramePacker {
  /** The number of most recent packs of its group that an operation may join. */
  private static final int PACKS_SEARCHED = 8;

  private final RequestFrame.Builder frame = RequestFrame.newBuilder();
  // The packs of gets and EVENTUAL puts by shard or replica set. Mixed packs are in group 0.
  private final Map<Integer, List<Pack>> gets = new LinkedHashMap<>();
  private final Map<Integer, List<Pack>> puts = new LinkedHashMap<>();

  /** The open pack of each shard. */
  private final Map<Integer, Pack> strongPuts = new LinkedHashMap<>();

  private final PackSupport support;
  private int operations;

  FramePacker(PackSupport support) {
    this.support = support;
  }

  void add(long id, Exchange exchange) {
    operations++;
    if (exchange.header().requestId() != null) {
      addStrongWrite(id, exchange);
    } else if (support.gets() && exchange.isPackableGet()) {
      packFor(gets, exchange).add(id, exchange);
    } else if (support.eventualPuts() && exchange.isPackablePut()) {
      packFor(puts, exchange).add(id, exchange);
    } else {
      addSingle(id, exchange);
    }
  }

  private void addStrongWrite(long id, Exchange exchange) {
    if (!support.strongPuts() || !exchange.isPackablePut()) {
      closeStrongPacks(); // a batch can span shards
      addSingle(id, exchange);
      return;
    }
    Pack pack = strongPuts.get(exchange.header().shard());
    if (pack == null || !pack.admits(exchange)) {
      if (pack != null) {
        frame.addItems(pack.toItem());
      }
      pack = new Pack.Puts(exchange);
      strongPuts.put(exchange.header().shard(), pack);
    }
    pack.add(id, exchange);
  }

  private void closeStrongPacks() {
    addItems(strongPuts.values());
    strongPuts.clear();
  }

  private void addSingle(long id, Exchange exchange) {
    frame.addItems(
        RequestFrame.Item.newBuilder()
            .setId(id)
            .setHeader(exchange.header().toProto())
            .setOperation(exchange.operation()));
  }

  private Pack packFor(Map<Integer, List<Pack>> groups, Exchange exchange) {
    int group = support.mixed() ? 0 : exchange.replicaSet();
    List<Pack> packs = groups.computeIfAbsent(group, unused -> new ArrayList<>());
    for (int i = packs.size() - 1; i >= Math.max(0, packs.size() - PACKS_SEARCHED); i--) {
      if (packs.get(i).admits(exchange)) {
        return packs.get(i);
      }
    }
    Pack pack =
        exchange.operation().hasGet()
            ? new Pack.Gets(exchange, support.mixed())
            : new Pack.Puts(exchange);
    packs.add(pack);
    return pack;
  }

  int operations() {
    return operations;
  }

  /** Returns the frame with all its items. Must be called once. */
  RequestFrame.Builder finish() {
    closeStrongPacks();
    puts.values().forEach(this::addItems);
    gets.values().forEach(this::addItems);
    return frame;
  }

  private void addItems(Collection<Pack> packs) {
    packs.forEach(pack -> frame.addItems(pack.toItem()));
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
      version =
          exchange.header().requestId() == null
              ? exchange.header().stamp()
              : packed.getPuts().getVersions(position);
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

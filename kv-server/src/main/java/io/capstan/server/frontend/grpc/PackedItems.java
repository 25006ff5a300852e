package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Logged;
import io.capstan.v1.Error;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.PackedGetResults;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPutResults;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.List;
import java.util.TreeSet;

/** Conversions for frame items that carry several gets or several puts. */
final class PackedItems {
  private PackedItems() {}

  /** Returns false if an item is packed and its lists do not have one entry per operation. */
  static boolean isWellFormed(RequestFrame.Item item) {
    return item.hasGets()
        ? !item.hasPuts() && isWellFormed(item.getGets())
        : !item.hasPuts() || isWellFormed(item.getPuts());
  }

  private static boolean isWellFormed(PackedGets gets) {
    int count = gets.getIdsCount();
    return count > 0
        && gets.getKeysCount() == count
        && (gets.getSessionsCount() == 0 || gets.getSessionsCount() == count)
        && (gets.getShardsCount() == 0 || gets.getShardsCount() == count);
  }

  private static boolean isWellFormed(PackedPuts puts) {
    int count = puts.getIdsCount();
    boolean identified =
        puts.getSequencesCount() == 0
            ? puts.getStampsCount() == count && !puts.getStampsList().contains(ByteString.EMPTY)
            : puts.getSequencesCount() == count && puts.getStampsCount() == 0;
    return count > 0
        && puts.getKeysCount() == count
        && puts.getValuesCount() == count
        && identified;
  }

  static boolean isPacked(RequestFrame.Item item) {
    return item.hasGets() || item.hasPuts();
  }

  static int operations(RequestFrame frame) {
    int operations = 0;
    for (RequestFrame.Item item : frame.getItemsList()) {
      operations += operations(item);
    }
    return operations;
  }

  static int operations(RequestFrame.Item item) {
    return Math.max(1, item.getGets().getIdsCount() + item.getPuts().getIdsCount());
  }

  static int operations(ResponseFrame.Item item) {
    return item.hasGets()
        ? item.getGets().getIdsCount()
        : Math.max(1, item.getPuts().getIdsCount());
  }

  /** Returns the total size of the values of packed puts. */
  static long valueBytes(List<RequestFrame.Item> items) {
    long bytes = 0;
    for (RequestFrame.Item item : items) {
      for (ByteString value : item.getPuts().getValuesList()) {
        bytes += value.size();
      }
    }
    return bytes;
  }

  /** Checks the limits that differ between the operations of a packed item. */
  static void checkLimits(RequestFrame.Item packed) {
    Limits.checkBatch(operations(packed));
    packed.getGets().getKeysList().forEach(key -> Limits.checkKey(key.size()));
    packed.getPuts().getKeysList().forEach(key -> Limits.checkKey(key.size()));
    packed.getPuts().getValuesList().forEach(value -> Limits.checkValue(value.size()));
  }

  /** Returns the operation at a position as an item of its own. */
  static RequestFrame.Item single(RequestFrame.Item packed, int position) {
    var item = RequestFrame.Item.newBuilder();
    if (packed.hasCaller()) {
      item.setCaller(packed.getCaller());
    }
    if (packed.hasGets()) {
      Get.Builder get = Get.newBuilder().setKey(packed.getGets().getKeys(position));
      return item.setId(packed.getGets().getIds(position))
          .setHeader(header(packed.getHeader(), packed.getGets(), position))
          .setOperation(Operation.newBuilder().setGet(get))
          .build();
    }
    PackedPuts puts = packed.getPuts();
    Put.Builder put =
        Put.newBuilder()
            .setKey(puts.getKeys(position))
            .setValue(puts.getValues(position))
            .setTtlMillis(puts.getTtlMillis());
    return item.setId(puts.getIds(position))
        .setHeader(header(packed.getHeader(), puts, position))
        .setOperation(Operation.newBuilder().setPut(put))
        .build();
  }

  private static OperationHeader header(OperationHeader shared, PackedGets gets, int position) {
    if (gets.getSessionsCount() == 0 && gets.getShardsCount() == 0) {
      return shared;
    }
    OperationHeader.Builder header = shared.toBuilder();
    if (gets.getSessionsCount() > 0) {
      header.setSession(gets.getSessions(position));
    }
    if (gets.getShardsCount() > 0) {
      header.setShard(gets.getShards(position)).clearSlices();
    }
    return header.build();
  }

  private static OperationHeader header(OperationHeader shared, PackedPuts puts, int position) {
    if (puts.getStampsCount() > 0) {
      return shared.toBuilder().setStamp(puts.getStamps(position)).build();
    }
    return shared.toBuilder()
        .setRequestId(shared.getRequestId().toBuilder().setSequence(puts.getSequences(position)))
        .build();
  }

  /** Returns the item that gives all operations of a packed or single item the same error. */
  static ResponseFrame.Item refused(RequestFrame.Item item, OperationResponse refusal) {
    var answer = ResponseFrame.Item.newBuilder().setOutcome(refusal.outcome());
    if (item.hasGets()) {
      answer.getGetsBuilder().addAllIds(item.getGets().getIdsList());
    } else if (item.hasPuts()) {
      answer.getPutsBuilder().addAllIds(item.getPuts().getIdsList());
    } else {
      answer.setId(item.getId());
    }
    return answer.build();
  }

  /** Returns the item that answers all puts of a subpack. */
  static ResponseFrame.Item answered(PackedPuts puts, PackPositions subpack, Answered response) {
    var results =
        PackedPutResults.newBuilder().addAllSuperseded(new TreeSet<>(response.superseded()));
    for (int i = 0; i < subpack.size(); i++) {
      results.addIds(puts.getIds(subpack.get(i)));
    }
    return ResponseFrame.Item.newBuilder()
        .setHeader(response.shared().header())
        .setOutcome(response.shared().outcome())
        .setPuts(results)
        .build();
  }

  /** Returns the item that answers the written puts of a subpack, which may be none. */
  static ResponseFrame.Item answered(PackedPuts puts, PackPositions subpack, Logged response) {
    var results = PackedPutResults.newBuilder();
    for (int i = 0; i < subpack.size(); i++) {
      ByteString version = response.versions().get(i);
      if (!version.isEmpty()) {
        results.addIds(puts.getIds(subpack.get(i))).addVersions(version);
      }
    }
    return ResponseFrame.Item.newBuilder().setHeader(response.header()).setPuts(results).build();
  }

  /** Returns the item that answers a subpack's gets that were not deferred, which may be none. */
  static ResponseFrame.Item answered(
      PackedGets gets, PackPositions subpack, PackedGetsResponse response) {
    var results = PackedGetResults.newBuilder();
    var item = ResponseFrame.Item.newBuilder();
    Error error = response.error();
    for (int i = 0; i < subpack.size(); i++) {
      GetResult result = response.result(i);
      if (result != null) {
        results.addIds(gets.getIds(subpack.get(i))).addResults(result);
      } else if (error != null) {
        results.addIds(gets.getIds(subpack.get(i)));
      }
    }
    if (error != null) {
      item.setOutcome(Outcome.newBuilder().setError(error));
    }
    return item.setHeader(response.header()).setGets(results).build();
  }
}

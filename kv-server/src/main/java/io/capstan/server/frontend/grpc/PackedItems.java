package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.v1.Error;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.PackedGetResults;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPutResults;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Conversions for frame items that carry several gets or several puts. */
final class PackedItems {
  private PackedItems() {}

  /** Returns false if an item is packed and its lists do not have one entry per operation. */
  static boolean isWellFormed(RequestFrame.Item item) {
    if (item.hasGets()) {
      PackedGets gets = item.getGets();
      return !item.hasPuts() && gets.getIdsCount() > 0 && gets.getIdsCount() == gets.getKeysCount();
    }
    PackedPuts puts = item.getPuts();
    int count = puts.getIdsCount();
    return !item.hasPuts()
        || (count > 0
            && puts.getKeysCount() == count
            && puts.getValuesCount() == count
            && puts.getStampsCount() == count
            && !puts.getStampsList().contains(ByteString.EMPTY));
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
    if (packed.hasGets()) {
      Get.Builder get = Get.newBuilder().setKey(packed.getGets().getKeys(position));
      return item.setId(packed.getGets().getIds(position))
          .setHeader(packed.getHeader())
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
        .setHeader(packed.getHeader().toBuilder().setStamp(puts.getStamps(position)))
        .setOperation(Operation.newBuilder().setPut(put))
        .build();
  }

  /** Returns each operation as an item of its own. */
  static List<RequestFrame.Item> singles(RequestFrame.Item packed) {
    return IntStream.range(0, operations(packed)).mapToObj(i -> single(packed, i)).toList();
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

  /** Returns the item that answers all puts. */
  static ResponseFrame.Item answered(RequestFrame.Item packed, Answered response) {
    return ResponseFrame.Item.newBuilder()
        .setHeader(response.shared().header())
        .setOutcome(response.shared().outcome())
        .setPuts(
            PackedPutResults.newBuilder()
                .addAllIds(packed.getPuts().getIdsList())
                .addAllSuperseded(new TreeSet<>(response.superseded())))
        .build();
  }

  /** Returns the item that answers all gets that were not deferred, which may be none. */
  static ResponseFrame.Item answered(RequestFrame.Item packed, PackedGetsResponse response) {
    PackedGets gets = packed.getGets();
    var results = PackedGetResults.newBuilder();
    var item = ResponseFrame.Item.newBuilder();
    Error error = response.error();
    for (int i = 0; i < gets.getIdsCount(); i++) {
      GetResult result = response.result(i);
      if (result != null) {
        results.addIds(gets.getIds(i)).addResults(result);
      } else if (error != null) {
        results.addIds(gets.getIds(i));
      }
    }
    if (error != null) {
      item.setOutcome(Outcome.newBuilder().setError(error));
    }
    return item.setHeader(response.header()).setGets(results).build();
  }

  /** Returns the gets that a response without an error has deferred. */
  static List<RequestFrame.Item> deferred(RequestFrame.Item packed, PackedGetsResponse response) {
    List<RequestFrame.Item> deferred = new ArrayList<>();
    for (int i = 0; i < operations(packed); i++) {
      if (response.result(i) == null) {
        deferred.add(single(packed, i));
      }
    }
    return deferred;
  }
}

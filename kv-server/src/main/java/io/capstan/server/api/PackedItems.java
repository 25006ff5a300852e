package io.capstan.server.api;

import io.capstan.server.coordinator.PackedResponse;
import io.capstan.v1.Error;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.PackedGetResults;
import io.capstan.v1.PackedGets;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.ArrayList;
import java.util.List;

/** Conversions for frame items that carry several gets. */
final class PackedItems {
  private PackedItems() {}

  /** Returns false if an item has packed gets whose ids and keys do not pair up. */
  static boolean isWellFormed(RequestFrame.Item item) {
    PackedGets gets = item.getGets();
    return !item.hasGets() || (gets.getIdsCount() > 0 && gets.getIdsCount() == gets.getKeysCount());
  }

  static int operations(RequestFrame.Item item) {
    return item.hasGets() ? item.getGets().getIdsCount() : 1;
  }

  static int operations(ResponseFrame.Item item) {
    return item.hasGets() ? item.getGets().getIdsCount() : 1;
  }

  /** Returns the get at a position as an item of its own. */
  static RequestFrame.Item single(RequestFrame.Item packed, int position) {
    Get.Builder get = Get.newBuilder().setKey(packed.getGets().getKeys(position));
    return RequestFrame.Item.newBuilder()
        .setId(packed.getGets().getIds(position))
        .setHeader(packed.getHeader())
        .setOperation(Operation.newBuilder().setGet(get))
        .build();
  }

  /** Returns the item that answers all gets that were not deferred, which may be none. */
  static ResponseFrame.Item answered(RequestFrame.Item packed, PackedResponse response) {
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
  static List<RequestFrame.Item> deferred(RequestFrame.Item packed, PackedResponse response) {
    List<RequestFrame.Item> deferred = new ArrayList<>();
    for (int i = 0; i < operations(packed); i++) {
      if (response.result(i) == null) {
        deferred.add(single(packed, i));
      }
    }
    return deferred;
  }
}

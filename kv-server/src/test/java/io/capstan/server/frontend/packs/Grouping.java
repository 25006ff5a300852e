package io.capstan.server.frontend.packs;

import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.RequestFrame;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** The ways to divide single items into packs. They share no code with the client. */
enum Grouping {
  SINGLE,
  PACKED,
  /** Single items and two packs of each kind, which leaves gaps in their sequence numbers. */
  SCATTERED;

  private record Kind(
      OperationHeader shared, Operation.KindCase operation, long ttlMillis, int lot) {}

  List<RequestFrame.Item> apply(List<RequestFrame.Item> singles, RandomGenerator random) {
    List<RequestFrame.Item> items = new ArrayList<>();
    Map<Kind, List<RequestFrame.Item>> packs = new LinkedHashMap<>();
    for (RequestFrame.Item item : singles) {
      if (this == SINGLE || (this == SCATTERED && random.nextInt(4) == 0)) {
        items.add(item);
      } else {
        packs
            .computeIfAbsent(
                kind(item, this == PACKED ? 0 : random.nextInt(2)), unused -> new ArrayList<>())
            .add(item);
      }
    }
    packs.forEach((kind, members) ->
        items.add(
            random.nextInt(items.size() + 1),
            kind.operation() == Operation.KindCase.GET ? gets(members) : puts(kind, members)));
    return items;
  }

  private static Kind kind(RequestFrame.Item item, int lot) {
    var shared = item.getHeader().toBuilder().clearSession().clearStamp();
    Operation operation = item.getOperation();
    if (operation.hasGet()) {
      shared.clearShard().clearSlices();
    } else if (shared.hasRequestId()) {
      shared.getRequestIdBuilder().clearSequence();
    }
    return new Kind(
        shared.build(), operation.getKindCase(), operation.getPut().getTtlMillis(), lot);
  }

  private static RequestFrame.Item gets(List<RequestFrame.Item> members) {
    var gets = PackedGets.newBuilder();
    members.forEach(get -> gets.addIds(get.getId()).addKeys(get.getOperation().getGet().getKey()));
    List<OperationHeader> headers = members.stream().map(RequestFrame.Item::getHeader).toList();
    var shared = headers.get(0).toBuilder();
    if (headers.stream().anyMatch(each -> !each.getSession().equals(shared.getSession()))) {
      shared.clearSession();
      headers.forEach(each -> gets.addSessions(each.getSession()));
    }
    if (headers.stream()
        .anyMatch(each ->
            each.getShard() != shared.getShard() || !each.getSlices().equals(shared.getSlices()))) {
      shared.clearShard().clearSlices();
      headers.forEach(each -> gets.addShards(each.getShard()));
    }
    return RequestFrame.Item.newBuilder().setHeader(shared).setGets(gets).build();
  }

  private static RequestFrame.Item puts(Kind kind, List<RequestFrame.Item> members) {
    var puts = PackedPuts.newBuilder().setTtlMillis(kind.ttlMillis());
    for (RequestFrame.Item item : members) {
      Put put = item.getOperation().getPut();
      puts.addIds(item.getId()).addKeys(put.getKey()).addValues(put.getValue());
      if (kind.shared().hasRequestId()) {
        puts.addSequences(item.getHeader().getRequestId().getSequence());
      } else {
        puts.addStamps(item.getHeader().getStamp());
      }
    }
    return RequestFrame.Item.newBuilder().setHeader(kind.shared()).setPuts(puts).build();
  }
}

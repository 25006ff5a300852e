package io.capstan.server.frontend.packs;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Poll;
import io.capstan.server.frontend.packs.FrameCall.Reply;
import io.capstan.server.frontend.packs.Request.Read;
import io.capstan.server.frontend.packs.Request.Write;
import io.capstan.server.testing.Await;
import io.capstan.v1.Outcome;
import io.capstan.v1.PackedGets;
import io.capstan.v1.RequestFrame;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The delivery of requests in random groupings. The model checks every response. Not thread-safe.
 */
final class Traffic {
  /** The paths that successful responses prove to have been taken. */
  enum Covered {
    STRONG_PUTS,
    EVENTUAL_PUTS,
    STRONG_GETS_OF_SEVERAL_SESSIONS,
    EVENTUAL_GETS_OF_SEVERAL_SESSIONS,
    GETS_OF_SEVERAL_SHARDS,
    PACKED_RETRY_OF_SINGLE_PUT,
    SINGLE_RETRY_OF_PACKED_PUT,
    RETRY_AT_ANOTHER_NODE
  }

  /** A frame in flight. An operation's id is its position in {@code requests}. */
  record Sent(String node, List<Request> requests, List<RequestFrame.Item> items, FrameCall call) {}

  private record Acknowledgment(String node, boolean isPacked) {}

  private final ModelCluster cluster;
  private final MapModel model;
  private final Random random;
  private final Set<Covered> covered = EnumSet.noneOf(Covered.class);
  private final Map<Write, Acknowledgment> firstAcknowledgments = new HashMap<>();

  Traffic(ModelCluster cluster, MapModel model, Random random) {
    this.cluster = cluster;
    this.model = model;
    this.random = random;
  }

  Set<Covered> covered() {
    return Set.copyOf(covered);
  }

  void complete(List<? extends Request> requests) {
    complete(requests, this::anyGrouping);
  }

  /**
   * Tries the nodes in turn until every request has succeeded or was abandoned, and returns the
   * outcomes.
   */
  Map<Request, Outcome> complete(List<? extends Request> requests, Supplier<Grouping> groupings) {
    Map<Request, Outcome> outcomes = new HashMap<>();
    Set<Request> open = new LinkedHashSet<>(requests);
    boolean ended =
        Poll.system()
            .until(
                Await.LONGEST,
                () -> {
                  for (String node : shuffled(cluster.running())) {
                    if (!open.isEmpty()) {
                      attempt(send(node, List.copyOf(open), groupings.get()), open, outcomes);
                    }
                  }
                  return open.isEmpty();
                });
    assertTrue(
        ended,
        () ->
            "still failing: "
                + open.stream().map(each -> each + ": " + outcomes.get(each)).toList());
    return outcomes;
  }

  private void attempt(Sent sent, Set<Request> open, Map<Request, Outcome> outcomes) {
    for (Reply reply : sent.call().awaitAll()) {
      Request request = sent.requests().get(reply.id());
      outcomes.put(request, reply.outcome());
      check(sent, reply);
      if (!reply.outcome().hasError()) {
        request.caller().saw(request.key(), version(request, reply), reply.item().getHeader());
        open.remove(request);
      } else if (request instanceof Write write
          && model.isRefused(write)
          && random.nextInt(20) == 0) {
        write.caller().forget(List.of(write));
        open.remove(write);
      }
    }
  }

  /** Sends the requests to all nodes at once, without waiting. */
  List<Sent> broadcast(List<? extends Request> requests) {
    return cluster.running().stream()
        .map(node -> send(node, List.copyOf(requests), anyGrouping()))
        .toList();
  }

  /** Ends the streams. Only the model learns the responses, so the callers must retry. */
  void loseResponses(List<Sent> frames, Function<FrameCall, List<Reply>> end) {
    frames.forEach(sent -> end.apply(sent.call()).forEach(reply -> check(sent, reply)));
  }

  Sent send(String node, List<Request> ordered, Grouping grouping) {
    List<Request> requests =
        grouping == Grouping.SCATTERED && random.nextBoolean() ? shuffled(ordered) : ordered;
    List<RequestFrame.Item> singles = new ArrayList<>();
    for (Request request : requests) {
      if (request instanceof Write write) {
        model.sent(write);
      }
      singles.add(
          RequestFrame.Item.newBuilder()
              .setId(singles.size())
              .setHeader(request.header())
              .setOperation(request.operation())
              .build());
    }
    List<RequestFrame.Item> items = grouping.apply(singles, random);
    return new Sent(node, requests, items, cluster.send(node, items, singles.size()));
  }

  private void check(Sent sent, Reply reply) {
    Request request = sent.requests().get(reply.id());
    if (reply.outcome().hasError()) {
      Failure failure = Failure.of(reply.outcome().getError().getCode());
      assertTrue(
          failure.mayPass() && failure != Failure.INTERNAL,
          () -> request + " with " + request.header() + " failed: " + reply.outcome());
      if (failure.definite() && request instanceof Write write) {
        model.refused(write);
      }
    } else if (request instanceof Write write) {
      model.observed(write.put().getValue(), version(write, reply));
      coverPut(sent, write, reply);
    } else {
      model.check((Read) request, reply.outcome().getGet());
      coverGet(sent, request, reply);
    }
  }

  private static ByteString version(Request request, Reply reply) {
    if (request instanceof Read) {
      return reply.outcome().getGet().getVersion();
    }
    return reply.isPacked() && !request.isStrong()
        ? request.header().getStamp()
        : reply.outcome().getPut().getVersion();
  }

  private void coverPut(Sent sent, Write write, Reply reply) {
    cover(
        write.isStrong() ? Covered.STRONG_PUTS : Covered.EVENTUAL_PUTS,
        reply.item().getPuts().getIdsCount() > 1);
    Acknowledgment first =
        firstAcknowledgments.putIfAbsent(write, new Acknowledgment(sent.node(), reply.isPacked()));
    if (first != null && write.isStrong()) {
      cover(Covered.PACKED_RETRY_OF_SINGLE_PUT, !first.isPacked() && reply.isPacked());
      cover(Covered.SINGLE_RETRY_OF_PACKED_PUT, first.isPacked() && !reply.isPacked());
      cover(Covered.RETRY_AT_ANOTHER_NODE, first.isPacked() && !first.node().equals(sent.node()));
    }
  }

  private void coverGet(Sent sent, Request get, Reply reply) {
    for (RequestFrame.Item item : sent.items()) {
      PackedGets pack = item.getGets();
      if (reply.item().getGets().getIdsCount() > 1
          && pack.getIdsList().contains((long) reply.id())) {
        cover(Covered.GETS_OF_SEVERAL_SHARDS, pack.getShardsCount() > 0);
        cover(
            get.isStrong()
                ? Covered.STRONG_GETS_OF_SEVERAL_SESSIONS
                : Covered.EVENTUAL_GETS_OF_SEVERAL_SESSIONS,
            pack.getSessionsCount() > 0);
      }
    }
  }

  private void cover(Covered path, boolean isTaken) {
    if (isTaken) {
      covered.add(path);
    }
  }

  private Grouping anyGrouping() {
    return random.nextInt(5) == 0
        ? Grouping.SINGLE
        : random.nextBoolean() ? Grouping.PACKED : Grouping.SCATTERED;
  }

  private <T> List<T> shuffled(List<T> list) {
    List<T> copy = new ArrayList<>(list);
    Collections.shuffle(copy, random);
    return copy;
  }
}

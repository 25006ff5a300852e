package io.capstan.etcd.extreme;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.runtime.Threads;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.RequestFrame;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;

/** Simultaneous bursts of legal requests that fill the memory budgets of all front ends. */
final class AllPortsBurst {
  private static final int COPIES = 120;

  private AllPortsBurst() {}

  /** Returns what went wrong. */
  static Set<String> run(SmallNode node) throws Exception {
    var header = OperationHeader.newBuilder().setKeyspace("strong");
    var put = PutRequest.newBuilder().setHeader(header);
    put.getPutBuilder()
        .setKey(ByteString.copyFromUtf8("x"))
        .setValue(ByteString.copyFrom(new byte[Limits.VALUE_BYTES_MAX]));
    var gets = RequestFrame.newBuilder().setFormat(1);
    for (int i = 0; i < SmallNode.VALUES; i++) {
      gets.addItemsBuilder()
          .setId(i)
          .setHeader(header)
          .getOperationBuilder()
          .getGetBuilder()
          .setKey(ByteString.copyFromUtf8(SmallNode.key(i)));
    }
    String range =
        ExtremeHttp.request(
            "POST", "/v3/kv/range", "", "{\"key\":\"Ymln\",\"range_end\":\"eQ==\",\"limit\":5}");
    String batch =
        ExtremeHttp.request(
            "POST",
            "/v1/keyspaces/history/batch",
            "",
            " ".repeat(3_000_000) + "{\"gets\":[{\"key\":\"big/0\"}]}");
    return concurrently(
        List.of(
            () ->
                RawClient.call(
                    new Rpc(KeyValueGrpc.getPutMethod(), node.dataPort),
                    put.build().toByteString(),
                    COPIES,
                    10,
                    false),
            () ->
                RawClient.call(
                    new Rpc(KeyValueGrpc.getPipelineMethod(), node.dataPort),
                    gets.build().toByteString(),
                    COPIES / 4,
                    10,
                    false),
            () -> RawClient.send(node.etcdPort, range, COPIES / 3, false),
            () -> RawClient.send(node.adminPort, batch, COPIES / 3, false)));
  }

  private static Set<String> concurrently(List<Callable<Set<String>>> bursts) throws Exception {
    ExecutorService clients = Threads.fixed("burst", bursts.size());
    try {
      Set<String> problems = new HashSet<>();
      for (var burst : clients.invokeAll(bursts)) {
        problems.addAll(burst.get());
      }
      return problems;
    } finally {
      clients.shutdown();
    }
  }
}

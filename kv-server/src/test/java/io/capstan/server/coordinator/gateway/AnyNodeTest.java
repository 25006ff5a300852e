package io.capstan.server.coordinator.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.BatchGet;
import io.capstan.v1.BatchGetRequest;
import io.capstan.v1.Get;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.ScanResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Generated stubs against three nodes, each of which holds only a part of the rows. */
class AnyNodeTest {
  private static final List<ByteString> KEYS =
      IntStream.range(10, 40).mapToObj(i -> ByteString.copyFromUtf8("k" + i)).toList();

  @TempDir private static Path directory;
  private static ThreeNodes nodes;

  private final OperationHeader.Builder header = OperationHeader.newBuilder();
  private int calls;

  @BeforeAll
  static void start() throws IOException {
    nodes =
        ThreeNodes.serving(
            directory,
            "--strong-shards=4",
            "--replication=1",
            "--timeout-peer-call=25s",
            "--timeout-drain=0");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"strong", "eventual"})
  void everyNodeServesEveryKeyAndScansThemInOrder(String keyspace) {
    fill(keyspace);
    for (ByteString key : KEYS) {
      var get = GetRequest.newBuilder().setHeader(header).setGet(Get.newBuilder().setKey(key));
      assertEquals(key, nextNode().get(get.build()).getResult().getValue());
    }
    assertEquals(KEYS, scan(false));
    List<ByteString> descending = scan(true);
    Collections.reverse(descending);
    assertEquals(KEYS, descending);
  }

  @Test
  void aBatchGetSpansTheNodesOfAnEventualKeyspace() {
    fill("eventual");
    var batch =
        BatchGetRequest.newBuilder()
            .setHeader(header)
            .setBatchGet(BatchGet.newBuilder().addAllKeys(KEYS));
    List<GetResult> rows = nextNode().batchGet(batch.build()).getResult().getResultsList();
    assertEquals(KEYS, rows.stream().map(GetResult::getValue).toList());
  }

  private void fill(String keyspace) {
    header.setKeyspace(keyspace);
    for (ByteString key : KEYS) {
      var put =
          PutRequest.newBuilder()
              .setHeader(header)
              .setPut(Put.newBuilder().setKey(key).setValue(key));
      header.setSession(nextNode().put(put.build()).getHeader().getSession());
    }
  }

  private List<ByteString> scan(boolean reverse) {
    List<ByteString> keys = new ArrayList<>();
    var request = ScanKeyspaceRequest.newBuilder().setHeader(header).setReverse(reverse);
    var range = Scan.newBuilder().setPrefix(ByteString.copyFromUtf8("k")).setLimit(7);
    ScanResult page = ScanResult.getDefaultInstance();
    do {
      request.setScan(reverse ? range.setEnd(page.getNext()) : range.setStart(page.getNext()));
      page = nextNode().scanKeyspace(request.build()).getResult();
      page.getRowsList().forEach(row -> keys.add(row.getKey()));
    } while (!page.getNext().isEmpty());
    return keys;
  }

  private KeyValueGrpc.KeyValueBlockingStub nextNode() {
    return nodes.data(1 + calls++ % 3).withDeadlineAfter(Await.LONGEST);
  }
}

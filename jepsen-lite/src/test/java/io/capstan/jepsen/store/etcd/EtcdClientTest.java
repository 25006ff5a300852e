package io.capstan.jepsen.store.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.transport.UnusedPorts;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.DeleteRangeResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EtcdClientTest {
  private static final Duration LONG_DEADLINE = Duration.ofSeconds(30);
  private static final Duration SHORT_DEADLINE = Duration.ofMillis(300);
  private static final ResponseHeader HEADER =
      ResponseHeader.newBuilder().setRevision(7).setRaftTerm(2).build();

  /** The requests that the server received, in order. */
  private final List<Object> asked = new CopyOnWriteArrayList<>();

  private volatile RangeResponse rows = RangeResponse.newBuilder().setHeader(HEADER).build();

  /** Replaces the server's normal response, if set. */
  private volatile @Nullable Consumer<StreamObserver<?>> responseOverride;

  private Server server;
  private EtcdNodes nodes;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                InsecureServerCredentials.create())
            .addService(new Kv())
            .build()
            .start();
    int port = server.getPort();
    nodes = new EtcdNodes(node -> "127.0.0.1:" + port);
    Poll.system()
        .until(
            LONG_DEADLINE,
            () -> client(LONG_DEADLINE).call(request("read", null)).type() == Event.Type.OK);
    asked.clear();
  }

  @AfterEach
  void stop() {
    nodes.close();
    server.shutdownNow();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        " 3 | etcdserver: key is not provided                                      | FAIL",
        " 3 | etcdserver: request is too large                                     | FAIL",
        "14 | etcdserver: no leader                                                | FAIL",
        "14 | etcdserver: not capable                                              | FAIL",
        " 8 | etcdserver: too many requests                                        | FAIL",
        " 2 | raft proposal dropped                                                | FAIL",
        "14 | etcdserver: request timed out                                        | INFO",
        "14 | etcdserver: request timed out, possibly due to previous leader failure| INFO",
        "14 | etcdserver: leader changed                                           | INFO",
        "14 | etcdserver: server stopped                                           | INFO",
        " 8 | etcdserver: mvcc: database space exceeded                            | INFO",
        "14 | transport is closing                                                 | INFO",
        " 2 | context deadline exceeded                                            | INFO",
      })
  void onlyADefiniteRefusalIsRecordedAsAFailedWrite(int code, String message, Event.Type type) {
    responseOverride =
        answer -> answer.onError(Status.fromCodeValue(code).withDescription(message).asException());
    EtcdClient client = client(LONG_DEADLINE);

    Reply write = client.call(request("write", "v"));
    assertEquals(type, write.type());
    assertEquals(message, write.receipt());
    assertEquals(type, client.call(request("delete", null)).type());
    assertEquals(type, client.call(request("cas", "[a b]")).type());
    assertEquals(Event.Type.FAIL, client.call(request("read", null)).type());
    // The append's initial read fails, so nothing is written.
    assertEquals(Event.Type.FAIL, client.call(request("append", "a")).type());
  }

  @Test
  void aWriteThatWasNotSentHasFailed() {
    int port = UnusedPorts.one();
    try (EtcdNodes absent = new EtcdNodes(node -> "127.0.0.1:" + port)) {
      EtcdClient client = new EtcdClient(absent, false, LONG_DEADLINE, Ticker.system());

      assertEquals(Event.Type.FAIL, client.call(request("write", "v")).type());
    }
  }

  @Test
  void aWriteThatTimesOutIsIndeterminate() {
    responseOverride = answer -> {};

    assertEquals(Event.Type.INFO, client(SHORT_DEADLINE).call(request("write", "v")).type());
    assertEquals(Event.Type.FAIL, client(SHORT_DEADLINE).call(request("read", null)).type());
  }

  @Test
  void aWriteOnABrokenConnectionIsIndeterminateAndNotRetried() {
    responseOverride = answer -> server.shutdownNow();

    assertEquals(Event.Type.INFO, client(LONG_DEADLINE).call(request("write", "v")).type());
    assertEquals(1, asked.size(), asked::toString);
  }

  @Test
  void readsAreSerializableOnlyWhenConfigured() {
    Reply linearizable = client(LONG_DEADLINE).call(request("read", null));
    var unused =
        new EtcdClient(nodes, true, LONG_DEADLINE, Ticker.system()).call(request("read", null));

    assertEquals(Reply.ok(null, "n1", "revision 7 term 2"), linearizable);
    assertEquals(
        List.of(false, true),
        asked.stream().map(range -> ((RangeRequest) range).getSerializable()).toList());
  }

  @Test
  void anUpdateWhoseComparisonNeverSucceedsFails() {
    AtomicLong minutes = new AtomicLong();
    Ticker everLater = () -> Duration.ofMinutes(minutes.incrementAndGet()).toNanos();
    EtcdClient client = new EtcdClient(nodes, false, Duration.ofMinutes(10), everLater);

    Reply reply = client.call(request("increment", "1"));

    assertEquals(Event.Type.FAIL, reply.type(), reply::toString);
    assertTrue(asked.size() > 2, asked::toString);
  }

  @ParameterizedTest
  @ValueSource(strings = {"increment", "append"})
  void anUnparsableRowIsNotModified(String operation) {
    rows =
        rows.toBuilder()
            .addKvs(KeyValue.newBuilder().setValue(ByteString.copyFromUtf8("abc")))
            .build();

    Reply reply = client(LONG_DEADLINE).call(request(operation, "1"));

    assertEquals(Reply.fail("cannot parse the row: abc"), reply);
    assertEquals(1, asked.size());
  }

  private EtcdClient client(Duration limit) {
    return new EtcdClient(nodes, false, limit, Ticker.system());
  }

  private static Request request(String operation, @Nullable String value) {
    return new Request(operation, "k", value, "n1");
  }

  /** A fake etcd KV service in which every transaction's comparison fails. */
  private final class Kv extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
      answer(request, rows, answer);
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> answer) {
      answer(request, PutResponse.getDefaultInstance(), answer);
    }

    @Override
    public void deleteRange(
        DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> answer) {
      answer(request, DeleteRangeResponse.getDefaultInstance(), answer);
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> answer) {
      answer(request, TxnResponse.getDefaultInstance(), answer);
    }

    private <T> void answer(Object request, T response, StreamObserver<T> answer) {
      asked.add(request);
      Consumer<StreamObserver<?>> other = responseOverride;
      if (other == null) {
        answer.onNext(response);
        answer.onCompleted();
      } else {
        other.accept(answer);
      }
    }
  }
}

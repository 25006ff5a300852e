package io.capstan.server.strong.raft.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.peer.v1.RaftMessage;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.server.testing.Await;
import io.capstan.transport.HttpProxy;
import io.capstan.transport.UnusedPorts;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RaftLinksTest {
  private static final RaftPeerId PEER = RaftPeerId.valueOf("n2.d1");

  private final RaftLoop loop = new RaftLoop();
  private final Endpoint logged = new Endpoint("127.0.0.1", UnusedPorts.one());
  private final List<Channel> accepted = new CopyOnWriteArrayList<>();
  private final List<Server> servers = new ArrayList<>();
  private final CompletableFuture<Object> hungUp = new CompletableFuture<>();
  private volatile Optional<String> moved = Optional.empty();
  private final RaftTransport transport =
      RaftTransport.of(
              InsecureServerCredentials.create(),
              InsecureChannelCredentials.create(),
              accepted::add)
          .withAddresses(peerId -> moved);
  private RaftLinks links = links(Duration.ofMinutes(1));

  private RaftLinks links(Duration timeout) {
    RaftLinks created = new RaftLinks(transport, loop, timeout);
    created.add(List.of(RaftPeer.newBuilder().setId(PEER).setAddress(logged.toString()).build()));
    return created;
  }

  @AfterEach
  void close() {
    servers.forEach(Server::shutdownNow);
    links.close();
    loop.close();
  }

  @Test
  void aConnectionGoesThroughTheRegionsProxy() throws IOException {
    listen(logged, 7);
    try (var proxy = new ServerSocket(0, 1, InetAddress.getByName(logged.host()))) {
      proxy.setSoTimeout(30_000);
      ManagedChannel channel =
          HttpProxy.using(
              logged.host() + ":" + proxy.getLocalPort(),
              () -> transport.connect(logged.toString(), loop));
      var unused = channel.getState(/* requestConnection= */ true);

      try (Socket tunnel = proxy.accept()) {
        var request = new BufferedReader(new InputStreamReader(tunnel.getInputStream(), US_ASCII));
        assertEquals("CONNECT " + logged + " HTTP/1.1", request.readLine());
        assertEquals(List.of(), accepted);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void aFailedOrUnansweredRequestDoesNotAffectOthers() throws IOException {
    listen(logged, 7);

    var unanswered = append(Script.IGNORE);
    var failed = append(Script.FAIL);

    assertEquals(7, answeringTerm());
    assertTrue(failure(failed).toString().contains("refused by the test"));
    assertFalse(unanswered.isDone());
    assertEquals(1, accepted.size());
  }

  @Test
  void aSilentConnectionIsReplaced() throws IOException {
    listen(logged, 7);
    links = links(Duration.ofMillis(1));

    assertInstanceOf(TimeoutException.class, failure(append(Script.IGNORE)));

    Await.until("a new connection is answered", () -> answeringTerm() == 7);
  }

  @Test
  @Tag("slow")
  void anIdleBulkConnectionThatIsDroppedSilentlyIsReplaced() throws IOException {
    listen(logged, 7);
    links = links(Duration.ofSeconds(2));
    assertEquals(7, answeringTerm());
    bulkAppend(0).join();
    Channel bulk = accepted.get(accepted.size() - 1);

    bulk.pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object bytes) {
                ((ByteBuf) bytes).release();
              }
            });

    Await.until("the sender closes it", () -> !bulk.isOpen());
    assertEquals(7, bulkAppend(0).join().body().getTerm());
  }

  @Test
  @Tag("slow")
  void aLargeAppendOnASlowLinkMayOutlastTheTimeout() throws IOException {
    listen(logged, 7);
    links = links(Duration.ofSeconds(2));
    assertEquals(7, answeringTerm());
    bulkAppend(0).join();
    accepted
        .get(accepted.size() - 1)
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              private long dueNanos = loop.nanos();

              @Override
              public void channelRead(ChannelHandlerContext context, Object bytes) {
                dueNanos += 4000L * ((ByteBuf) bytes).readableBytes(); // 250 kB/s
                var unused =
                    loop.schedule(() -> context.fireChannelRead(bytes), dueNanos - loop.nanos());
              }
            });

    assertEquals(7, bulkAppend(1 << 20).join().body().getTerm());
  }

  private CompletableFuture<RaftReply<AppendEntriesReplyProto>> bulkAppend(int bytes) {
    var request = AppendEntriesRequestProto.newBuilder();
    request.getServerRequestBuilder().setCallId(Script.ANSWER).setRequestorId(PEER.toByteString());
    request
        .addEntriesBuilder()
        .getStateMachineLogEntryBuilder()
        .setLogData(ByteString.copyFrom(new byte[bytes]));
    return links.call(PEER, RaftMethod.APPEND_ENTRIES, request.build(), Priority.BULK);
  }

  @Test
  void requestsFollowAVoterThatMoves() throws IOException {
    Endpoint other = new Endpoint("127.0.0.1", UnusedPorts.one());
    listen(logged, 1);
    listen(other, 2);
    assertEquals(1, answeringTerm());

    moved = Optional.of(other.toString());

    Await.until("the new address answers", () -> answeringTerm() == 2);
  }

  @Test
  void aPeerIsReachedBeforeAndAfterItsUpgrade() throws Exception {
    Server old =
        NettyServerBuilder.forAddress(new InetSocketAddress(logged.host(), logged.port()))
            .executor(loop)
            .addService(LegacyProtocol.service(handler(1), loop))
            .build()
            .start();
    servers.add(old);
    assertTrue(append(Script.ANSWER).join().hasReaders());
    assertInstanceOf(
        UnsupportedOperationException.class,
        failure(
            links.call(
                PEER,
                RaftMethod.TERM_CHECK,
                TermCheckRequest.getDefaultInstance(),
                Priority.NORMAL)));
    assertTrue(failure(append(Script.FAIL)).toString().contains("refused by the test"));
    assertEquals(1, answeringTerm());

    old.shutdownNow().awaitTermination();
    listen(logged, 2);

    Await.until("the new server answers", () -> answeringTerm() == 2);
    assertFalse(
        append(Script.ANSWER).join().hasReaders(), "only the shared stream reports readers");
  }

  @Test
  void closingFailsPendingCallsAndThePeerNotices() throws IOException {
    listen(logged, 7);
    var pending = append(Script.IGNORE);
    assertEquals(7, answeringTerm());

    links.close();

    assertInstanceOf(IOException.class, failure(pending));
    assertEquals(PEER, hungUp.join());
  }

  @Test
  void aPeerIsNotReadWhileItsRepliesBackUp() throws IOException {
    listen(logged, 7);
    assertEquals(7, answeringTerm());
    Channel connection = accepted.get(0);
    var http2 = connection.pipeline().get(Http2ConnectionHandler.class).connection();
    connection.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    var stream =
        CompletableFuture.supplyAsync(() -> http2.stream(http2.remote().lastStreamCreated()), loop)
            .join();

    List<CompletableFuture<?>> replies = new ArrayList<>();
    while (CompletableFuture.supplyAsync(
            () -> http2.local().flowController().unconsumedBytes(stream) < 10_000, loop)
        .join()) {
      assertTrue(replies.size() < 30_000, "the server keeps reading");
      var request = AppendEntriesRequestProto.newBuilder();
      request
          .getServerRequestBuilder()
          .setCallId(Script.ANSWER)
          .setRequestorId(PEER.toByteString());
      for (int i = 0; i < 10; i++) {
        replies.add(links.call(PEER, RaftMethod.APPEND_ENTRIES, request.build(), Priority.NORMAL));
      }
    }

    connection.unsafe().outboundBuffer().setUserDefinedWritability(1, true);
    replies.forEach(CompletableFuture::join);
  }

  @Test
  void theMessagesOfOneEventLoopIterationShareAFrame() {
    List<Runnable> tasks = new ArrayList<>();
    List<Integer> frames = new ArrayList<>();
    Outbox outbox = new Outbox(tasks::add, frame -> frames.add(frame.getMessagesCount()));

    IntStream.range(0, 16).forEach(id -> outbox.send(RaftMessage.newBuilder().setId(id).build()));
    tasks.forEach(Runnable::run);

    assertEquals(List.of(16), frames);
  }

  /** The server's reaction to an append, which the append carries as its call id. */
  private static final class Script {
    static final int ANSWER = 1;
    static final int FAIL = 2;
    static final int IGNORE = 3;
  }

  private CompletableFuture<RaftReply<AppendEntriesReplyProto>> append(int script) {
    var request = AppendEntriesRequestProto.newBuilder();
    request.getServerRequestBuilder().setCallId(script).setRequestorId(PEER.toByteString());
    return links.call(PEER, RaftMethod.APPEND_ENTRIES, request.build(), Priority.BACKGROUND);
  }

  private long answeringTerm() {
    return append(Script.ANSWER)
        .handle((reply, failure) -> failure == null ? reply.body().getTerm() : 0)
        .join();
  }

  private static Throwable failure(CompletableFuture<?> reply) {
    return Objects.requireNonNull(assertThrows(CompletionException.class, reply::join).getCause());
  }

  private void listen(Endpoint address, long term) throws IOException {
    servers.add(transport.listen(address, handler(term), loop));
  }

  private RaftHandler handler(long term) {
    return (RaftHandler)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftHandler.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "hasReaders", "isUnfitToLead" -> false;
                  case "leaderHungUp" -> hungUp.complete(arguments[0]);
                  default -> answer((AppendEntriesRequestProto) arguments[0], term);
                });
  }

  private static CompletableFuture<AppendEntriesReplyProto> answer(
      AppendEntriesRequestProto request, long term) {
    long script = request.getServerRequest().getCallId();
    if (script == Script.FAIL) {
      throw new IllegalStateException("refused by the test");
    }
    var reply = AppendEntriesReplyProto.newBuilder().setTerm(term);
    reply.getServerReplyBuilder().setCallId(script);
    return script == Script.IGNORE
        ? new CompletableFuture<>()
        : CompletableFuture.completedFuture(reply.build());
  }
}

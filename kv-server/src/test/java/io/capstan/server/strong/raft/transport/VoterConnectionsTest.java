package io.capstan.server.strong.raft.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerRpc;
import org.junit.jupiter.api.Test;

class VoterConnectionsTest {
  private static final List<RaftPeer> VOTERS =
      Stream.of("n1", "n2", "n3").map(id -> RaftPeer.newBuilder().setId(id).build()).toList();
  private static final RaftGroupMemberId SELF =
      RaftGroupMemberId.valueOf(RaftPeerId.valueOf("n1"), RaftGroupId.randomId());

  private final AtomicLong seconds = new AtomicLong();
  private final BlockingQueue<RequestVoteRequestProto> asked = new LinkedBlockingQueue<>();
  private final VoterConnections connections =
      new VoterConnections(() -> seconds.get() * 1_000_000_000L);
  private final AtomicInteger refusals = new AtomicInteger();

  private final RaftServerRpc peers =
      (RaftServerRpc)
          Proxy.newProxyInstance(
              RaftServerRpc.class.getClassLoader(),
              new Class<?>[] {RaftServerRpc.class},
              (proxy, method, arguments) -> {
                asked.add((RequestVoteRequestProto) arguments[0]);
                if (refusals.getAndDecrement() > 0) {
                  throw new IOException("connection refused");
                }
                return RequestVoteReplyProto.getDefaultInstance();
              });

  private String next() throws InterruptedException {
    RequestVoteRequestProto request = asked.poll(60, TimeUnit.SECONDS);
    assertTrue(request.getPreVote(), "anything else starts an election");
    return request.getServerRequest().getReplyId().toStringUtf8();
  }

  @Test
  void connectionsToOtherVotersAreWarmedOncePerMinute() throws InterruptedException {
    connections.open(peers, SELF, VOTERS);
    assertEquals(List.of("n2", "n3"), Stream.of(next(), next()).sorted().toList());

    connections.open(peers, SELF, VOTERS);
    assertNull(asked.poll(50, TimeUnit.MILLISECONDS));

    seconds.set(60); // they may have restarted
    connections.open(peers, SELF, VOTERS);
    assertEquals(List.of("n2", "n3"), Stream.of(next(), next()).sorted().toList());
  }

  @Test
  void aFailedWarmUpIsRetried() throws InterruptedException {
    refusals.set(1);
    connections.open(peers, SELF, VOTERS.subList(0, 2));
    assertEquals("n2", next());
    while (asked.isEmpty()) { // until the failure is noted
      seconds.addAndGet(5);
      connections.open(peers, SELF, VOTERS.subList(0, 2));
      Thread.onSpinWait();
    }
    assertEquals("n2", next());
  }
}

package io.capstan.server.strong.raft;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** The in-process Ratis client that submits the log entries of one replica. Thread-safe. */
final class EntrySubmitter {
  private final long lineage;
  private final RaftServer.Division division;
  private final RaftClientAsynchronousProtocol ratis;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();
  private final Queue<Long> replied = new ConcurrentLinkedQueue<>();

  EntrySubmitter(long lineage, RaftServer.Division division) {
    this.lineage = lineage;
    this.division = division;
    // A division handles requests on the caller's thread; the server would add two thread hops.
    this.ratis =
        division instanceof RaftClientAsynchronousProtocol direct
            ? direct
            : division.getRaftServer();
  }

  /**
   * Returns the result of applying the entry, or a failure that {@link SubmitOutcome} has
   * classified.
   */
  CompletionStage<Object> submit(byte[] entry) {
    long callId = callIds.incrementAndGet();
    try {
      var reply = ratis.submitClientRequestAsync(request(callId, entry));
      return SubmitOutcome.of(lineage, reply.whenComplete((done, failed) -> replied.add(callId)));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(SubmitOutcome.failure(lineage, e));
    }
  }

  /**
   * Builds a request that also evicts the received replies from Ratis's retry cache. A reply holds
   * the outcomes of a whole entry, which would otherwise survive young collections until they
   * expire.
   */
  private RaftClientRequest request(long callId, byte[] entry) {
    List<Long> evicted = new ArrayList<>();
    for (Long id = replied.poll(); id != null; id = replied.poll()) {
      evicted.add(id);
    }
    return RaftClientRequest.newBuilder()
        .setClientId(clientId)
        .setServerId(division.getId())
        .setGroupId(division.getMemberId().getGroupId())
        .setCallId(callId)
        .setRepliedCallIds(evicted)
        .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)))
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }
}

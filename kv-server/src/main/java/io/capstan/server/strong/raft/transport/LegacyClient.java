package io.capstan.server.strong.raft.transport;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.RaftMessage;
import io.capstan.peer.v1.RaftMessage.Kind;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;

/**
 * The sender of requests to a peer that uses the {@link LegacyProtocol}. As in Ratis, each group
 * has a long-lived stream for entries and one for heartbeats, and other requests are calls of their
 * own. Confined to the {@link RaftLoop}.
 */
final class LegacyClient {
  private final ManagedChannel channel;
  private final Consumer<RaftMessage> replies;
  private final Map<StreamKey, Call> streams = new HashMap<>();
  private final Set<Call> open = new HashSet<>();

  private record StreamKey(RaftGroupIdProto group, boolean heartbeats) {}

  LegacyClient(ManagedChannel channel, Consumer<RaftMessage> replies) {
    this.channel = channel;
    this.replies = replies;
  }

  /** Sends a message, whose body is the encoding of {@code request}. */
  void send(RaftMessage message, Object request) {
    if (request instanceof AppendEntriesRequestProto append) {
      RaftRpcRequestProto header = append.getServerRequest();
      StreamKey key = new StreamKey(header.getRaftGroupId(), append.getEntriesCount() == 0);
      streams
          .computeIfAbsent(key, unused -> new Call(message.getKind()))
          .send(header.getCallId(), message);
    } else {
      Call single = new Call(message.getKind());
      single.send(0, message);
      single.stream.halfClose();
    }
  }

  /** Ends the call that carried a message, because a lost reply would block those after it. */
  void cancel(long messageId) {
    for (Call call : open) {
      if (call.unanswered.containsValue(messageId)) {
        streams.values().remove(call);
        call.stream.cancel("a request timed out", null);
      }
    }
  }

  private final class Call extends ClientCall.Listener<ByteString> {
    private final Kind kind;
    private final ClientCall<ByteString, ByteString> stream;

    /** The ids of the unanswered messages, by Ratis's call id. */
    private final Map<Long, Long> unanswered = new LinkedHashMap<>();

    Call(Kind kind) {
      this.kind = kind;
      this.stream = channel.newCall(LegacyProtocol.method(kind), CallOptions.DEFAULT);
      open.add(this);
      stream.start(this, new Metadata());
      stream.request(Outbox.FRAMES_AHEAD);
    }

    void send(long callId, RaftMessage message) {
      unanswered.put(callId, message.getId());
      stream.sendMessage(message.getBody());
    }

    @Override
    public void onMessage(ByteString body) {
      stream.request(1);
      Long id = unanswered.remove(kind == Kind.KIND_APPEND_ENTRIES ? callId(body) : 0);
      if (id != null) {
        // The peer cannot report its readers, so assume that it has some.
        replies.accept(
            RaftMessage.newBuilder().setId(id).setBody(body).setHasReaders(true).build());
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      open.remove(this);
      streams.values().remove(this);
      for (long id : unanswered.values()) {
        replies.accept(RaftMessage.newBuilder().setId(id).setError(status.toString()).build());
      }
    }
  }

  private static long callId(ByteString appendReply) {
    try {
      return RaftMethod.APPEND_ENTRIES.replies().decode(appendReply).getServerReply().getCallId();
    } catch (IOException e) {
      throw new UncheckedIOException(e); // gRPC cancels the call
    }
  }
}

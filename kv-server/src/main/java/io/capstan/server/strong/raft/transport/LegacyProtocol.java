package io.capstan.server.strong.raft.transport;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.RaftMessage.Kind;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;

/** Ratis's own gRPC service, which is the only Raft protocol of releases 1 and 2. */
final class LegacyProtocol {
  static final String SERVICE = "ratis.grpc.RaftServerProtocolService";

  private static final Marshaller<ByteString> BYTES =
      new Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
          return message.newInput();
        }

        @Override
        public ByteString parse(InputStream stream) {
          try {
            return ByteString.readFrom(stream);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private static final Map<Kind, String> NAMES =
      Map.of(
          Kind.KIND_APPEND_ENTRIES, "appendEntries",
          Kind.KIND_REQUEST_VOTE, "requestVote",
          Kind.KIND_INSTALL_SNAPSHOT, "installSnapshot",
          Kind.KIND_START_ELECTION, "startLeaderElection");

  private LegacyProtocol() {}

  static boolean supports(RaftMethod<?, ?> method) {
    return NAMES.containsKey(method.kind());
  }

  /** Describes a method as a stream. On the wire, a unary call is a stream with one message. */
  static MethodDescriptor<ByteString, ByteString> method(Kind kind) {
    return MethodDescriptor.newBuilder(BYTES, BYTES)
        .setType(MethodType.BIDI_STREAMING)
        .setFullMethodName(SERVICE + "/" + NAMES.get(kind))
        .build();
  }

  static ServerServiceDefinition service(RaftHandler handler, RaftLoop loop) {
    var service = ServerServiceDefinition.builder(SERVICE);
    for (Kind kind : NAMES.keySet()) {
      service.addMethod(
          method(kind), (call, headers) -> new LegacyInboundCall(kind, call, handler, loop));
    }
    return service.build();
  }
}

package io.capstan.server.strong.raft.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.RaftFrame;
import io.capstan.peer.v1.RaftGrpc;
import io.capstan.peer.v1.RaftMessage.Kind;
import io.capstan.server.transport.budget.BoundedParser;
import io.capstan.server.transport.budget.ParsedSize;
import java.io.IOException;
import java.io.InputStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/** The limits on the memory of a parsed Raft request, which are above what any peer sends. */
final class RequestLimits {
  private static final long FRAME_BYTES_MAX = 24 << 20;

  /** Leaders of releases 1 and 2 send 5 MiB at once, and the smallest entries grow sevenfold. */
  private static final long APPEND_BYTES_MAX = 40 << 20;

  private static final int FRAME_MESSAGES_MAX = 1 << 15;

  /** The size up to which a body is parsed unchecked. Only log entries make a larger one. */
  private static final int SMALL_BODY_BYTES = 64 << 10;

  private static final BoundedParser<RaftFrame> FRAMES =
      new BoundedParser<>(RaftGrpc.getExchangeMethod(), FRAME_BYTES_MAX);
  private static final ParsedSize APPEND_ENTRIES =
      new ParsedSize(appendEntriesType(), APPEND_BYTES_MAX);

  private RequestLimits() {}

  /** Converts a descriptor from Ratis's relocated copy of Protocol Buffers. */
  private static Descriptor appendEntriesType() {
    var relocated = AppendEntriesRequestProto.getDescriptor();
    try {
      var file = FileDescriptorProto.parseFrom(relocated.getFile().toProto().toByteArray());
      return FileDescriptor.buildFrom(file, new FileDescriptor[0])
          .findMessageTypeByName(relocated.getName());
    } catch (IOException | DescriptorValidationException e) {
      throw new IllegalStateException("cannot read Ratis's descriptors", e);
    }
  }

  /** Parses a frame, or throws MALFORMED_FRAME or LIMIT_EXCEEDED. */
  static RaftFrame parseFrame(InputStream bytes) {
    RaftFrame frame = FRAMES.parse(bytes, size -> {});
    if (frame.getMessagesCount() > FRAME_MESSAGES_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "messages in a frame: %d, limit %d"
              .formatted(frame.getMessagesCount(), FRAME_MESSAGES_MAX));
    }
    return frame;
  }

  /** Returns the body of a request if it is safe to parse. */
  static ByteString checked(Kind kind, ByteString body) throws IOException {
    if (body.size() <= SMALL_BODY_BYTES) {
      return body;
    }
    if (kind != Kind.KIND_APPEND_ENTRIES) {
      throw new IOException(
          "a request of %s has %d bytes, more than %d"
              .formatted(kind, body.size(), SMALL_BODY_BYTES));
    }
    try {
      var unused = APPEND_ENTRIES.of(body.newCodedInput());
      return body;
    } catch (CapstanException tooLarge) {
      throw new IOException(tooLarge);
    }
  }
}

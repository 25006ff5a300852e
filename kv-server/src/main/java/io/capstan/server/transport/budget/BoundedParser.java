package io.capstan.server.transport.budget;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.util.Objects;
import java.util.function.LongConsumer;

/**
 * A parser for the requests of one method, which first checks their {@link ParsedSize}.
 * Thread-safe.
 */
public final class BoundedParser<Q> {
  /** Several times the parsed size of the largest batch or transaction. */
  private static final long UNARY_BYTES_MAX = 16 << 20;

  /** Far above every name, address and token, which are the only strings in requests. */
  private static final int STRING_BYTES_MAX = 16 << 10;

  private static final ThreadLocal<WeakReference<byte[]>> BUFFER =
      ThreadLocal.withInitial(() -> new WeakReference<>(new byte[0]));

  private static final Marshaller<InputStream> UNPARSED =
      new Marshaller<>() {
        @Override
        public InputStream stream(InputStream bytes) {
          return bytes;
        }

        @Override
        public InputStream parse(InputStream bytes) {
          return bytes;
        }
      };

  private final String method;
  private final Class<Q> type;
  private final Parser<? extends Message> parser;
  private final ParsedSize size;

  /** Creates a parser that refuses requests which need more than {@code bytesMax} of heap. */
  public BoundedParser(MethodDescriptor<Q, ?> method, long bytesMax) {
    var marshaller = (PrototypeMarshaller<Q>) method.getRequestMarshaller();
    Message prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
    this.method = method.getFullMethodName();
    this.type = marshaller.getMessageClass();
    this.parser = prototype.getParserForType();
    // A stream validates its strings itself, so that a long one fails only its own operation.
    this.size =
        method.getType().clientSendsOneMessage()
            ? new ParsedSize(
                prototype.getDescriptorForType(),
                Math.min(bytesMax, UNARY_BYTES_MAX),
                STRING_BYTES_MAX)
            : new ParsedSize(prototype.getDescriptorForType(), bytesMax);
  }

  /** Returns a method whose requests gRPC passes on as bytes. */
  public static <R> MethodDescriptor<InputStream, R> unparsed(MethodDescriptor<?, R> method) {
    return method.toBuilder(UNPARSED, method.getResponseMarshaller()).build();
  }

  /**
   * Parses a request, or throws MALFORMED_FRAME or LIMIT_EXCEEDED.
   *
   * @param admission receives the estimated heap before parsing, and throws to refuse the request
   */
  public Q parse(InputStream message, LongConsumer admission) {
    try {
      boolean compressed = !(message instanceof KnownLength);
      // gRPC applies its message size limit while it decompresses.
      byte[] bytes = compressed ? message.readAllBytes() : buffer(message.available());
      int length = compressed ? bytes.length : message.readNBytes(bytes, 0, message.available());
      admission.accept(size.of(CodedInputStream.newInstance(bytes, 0, length)));
      return type.cast(parser.parseFrom(bytes, 0, length));
    } catch (IOException e) {
      throw CapstanException.of(
          Failure.MALFORMED_FRAME,
          "the request to %s cannot be parsed: %s".formatted(method, e.getMessage()));
    } catch (StatusRuntimeException tooLarge) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, String.valueOf(tooLarge.getStatus().getDescription()));
    }
  }

  private static byte[] buffer(int length) {
    byte[] buffer = BUFFER.get().get();
    if (buffer == null || buffer.length < length) {
      buffer = new byte[length];
      BUFFER.set(new WeakReference<>(buffer));
    }
    return buffer;
  }
}

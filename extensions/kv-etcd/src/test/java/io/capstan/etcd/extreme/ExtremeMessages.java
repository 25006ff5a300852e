package io.capstan.etcd.extreme;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.capstan.limits.Limits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A generator of serialized requests for any message type. A request is plausible apart from one
 * extreme field at a random depth, so that it passes the checks before the one that it tests.
 *
 * <p>Addresses are always the node's own, and no request names a member or a valid incarnation.
 * Requests that overwrite or delete use keys after those of the stored values.
 */
final class ExtremeMessages {
  private static final int BYTES_MAX = 4_000_000;
  private static final Set<String> OMITTED =
      Set.of("request_id", "slices", "crdt", "gets", "puts", "caller", "history");

  private final Random random;
  private final String ownAddress;
  private final StringBuilder description = new StringBuilder();
  private String keyspace = "";
  private int keys;
  private int elementsLeft;

  private interface Encoding {
    void write(CodedOutputStream out) throws IOException;
  }

  ExtremeMessages(Random random, String ownAddress) {
    this.random = random;
    this.ownAddress = ownAddress;
  }

  /**
   * Returns a request. One that is not {@code extreme} still writes or reads the largest values.
   */
  ByteString next(Descriptor type, boolean extreme) {
    keyspace = pick(SmallNode.KEYSPACES);
    elementsLeft = extreme ? 0 : pick(List.of(0, 2, 127, 511));
    description.setLength(0);
    description.append("in %s with %d more elements: ".formatted(keyspace, elementsLeft));
    return message(type, extreme, new Place(0, false, !extreme && elementsLeft <= 2));
  }

  /** Describes the last request. */
  String description() {
    return description.substring(0, Math.min(400, description.length()));
  }

  private record Place(int depth, boolean writes, boolean largeValues) {
    Place within(Descriptor type) {
      return new Place(
          depth + 1,
          writes
              || type.getName().matches(".*(Put|Delete|AndSet|Touch|Mutation|Unlock|LeaderKey).*"),
          largeValues);
    }
  }

  private ByteString message(Descriptor type, boolean extreme, Place outer) {
    Place place = outer.within(type);
    List<FieldDescriptor> fields = new ArrayList<>();
    type.getFields().stream()
        .filter(field -> field.getRealContainingOneof() == null)
        .forEach(fields::add);
    type.getRealOneofs().forEach(oneof -> fields.add(pick(oneof.getFields())));
    FieldDescriptor target = extreme ? target(fields) : null;
    ByteString message = extreme && target == null ? unknownFields() : ByteString.EMPTY;
    for (FieldDescriptor field : fields) {
      if (field.equals(target)) {
        description.append('!').append(field.getName()).append(' ');
        message = message.concat(extreme(field, place));
      } else if (!OMITTED.contains(field.getName()) && (place.depth() < 8 || !isMessage(field))) {
        description.append(field.getRealContainingOneof() == null ? "" : field.getName() + " ");
        message = message.concat(plausibleElements(field, place));
      }
    }
    return message;
  }

  /** Chooses the extreme field, preferably a message, or returns null for unknown fields. */
  private @Nullable FieldDescriptor target(List<FieldDescriptor> fields) {
    List<FieldDescriptor> weighted = new ArrayList<>();
    for (FieldDescriptor field : fields) {
      if (!isAddress(field) && !field.getName().equals("plan_only")) {
        weighted.addAll(
            Collections.nCopies(
                field.isRepeated()
                    ? 8
                    : isMessage(field) && !field.getName().equals("context") ? 4 : 1,
                field));
      }
    }
    return weighted.isEmpty() || random.nextInt(8) == 0 ? null : pick(weighted);
  }

  private ByteString plausibleElements(FieldDescriptor field, Place place) {
    int count = 1;
    if (field.isRepeated() && !field.getName().equals("compare")) {
      count += elementsLeft;
      elementsLeft = 0;
    }
    // Every element makes the same choices, so that a transaction has only gets or only writes.
    long choices = random.nextLong();
    ByteString elements = ByteString.EMPTY;
    for (int i = 0; i < count; i++) {
      random.setSeed(choices);
      elements = elements.concat(plausible(field, place));
    }
    return elements;
  }

  private ByteString plausible(FieldDescriptor field, Place place) {
    return switch (field.getJavaType()) {
      case MESSAGE -> delimited(field, message(field.getMessageType(), false, place));
      case STRING -> delimited(field, copyFromUtf8(text(field)));
      case BYTE_STRING -> delimited(field, bytes(field.getName(), place));
      case BOOLEAN ->
          number(
              field,
              field.getName().matches("plan_only|want_.*|prev_kv|absent|present|delete") ? 1 : 0);
      default -> {
        if (field.getFullName().endsWith("ReplicaRequest.keyspace_incarnation")) {
          yield number(field, SmallNode.EVENTUAL_INCARNATION);
        }
        yield field.getName().matches("format|mode|relation|kind|ids|start_revision|revision")
                && !field.getFullName().matches(".*Range(Request)?.revision")
            ? number(field, 1)
            : ByteString.EMPTY;
      }
    };
  }

  private String text(FieldDescriptor field) {
    return switch (field.getName()) {
      case "keyspace" -> keyspace;
      case "cluster_id" -> SmallNode.CLUSTER_ID;
      case "name", "id", "zone" -> "scratch";
      default -> isAddress(field) ? ownAddress : "";
    };
  }

  private ByteString bytes(String name, Place place) {
    return switch (name) {
      case "key", "keys", "read" ->
          copyFromUtf8(
              place.writes() ? "x" + keys++ % 512 : SmallNode.key(keys++ % SmallNode.VALUES));
      case "start", "prefix" -> copyFromUtf8(place.writes() ? "x" : "big/");
      case "range_end" -> copyFromUtf8(random.nextBoolean() ? "" : "y");
      case "name" -> copyFromUtf8("big");
      case "value", "values", "payload" -> filler(place.largeValues() ? Limits.VALUE_BYTES_MAX : 1);
      default -> ByteString.EMPTY;
    };
  }

  private ByteString extreme(FieldDescriptor field, Place place) {
    if (random.nextInt(10) < (field.isRepeated() ? (isMessage(field) ? 4 : 8) : 1)) {
      return many(field, place);
    }
    return switch (field.getJavaType()) {
      case MESSAGE -> delimited(field, message(field.getMessageType(), true, place));
      case STRING, BYTE_STRING -> {
        int size =
            noted("bytes", List.of(65, 4097, 16_000, 1 << 20, (1 << 20) + 1, BYTES_MAX, 5_000_000));
        // These fields contain serialized messages, so they get a list of empty elements.
        yield delimited(
            field,
            field.getName().matches("body|command|fragment")
                ? repeat(
                    encode(out -> out.writeBytes(1 + random.nextInt(6), ByteString.EMPTY)),
                    size / 2)
                : filler(size));
      }
      default ->
          number(
              field,
              noted(
                  "value",
                  List.of(
                      -1L,
                      257L,
                      1_000_000L,
                      (long) Integer.MAX_VALUE,
                      1L << 31,
                      Long.MAX_VALUE,
                      Long.MIN_VALUE)));
    };
  }

  private ByteString many(FieldDescriptor field, Place place) {
    int count = noted("times", List.of(512, 513, 20_000, 200_000, BYTES_MAX));
    if (field.isPackable()) {
      return delimited(field, repeat(copyFromUtf8("\1".repeat(8)), count / 8));
    }
    boolean empty = random.nextBoolean() && !place.writes() && !field.getName().contains("delete");
    description.append(empty ? "empty " : "");
    return repeat(empty ? delimited(field, ByteString.EMPTY) : plausible(field, place), count);
  }

  private ByteString unknownFields() {
    int count = noted("unknown fields", List.of(2000, 30_000, 700_000));
    return switch (noted("kind", List.of("distinct", "groups", "deep", "large"))) {
      case "distinct" ->
          encode(out -> {
            for (int i = 0; i < count; i++) {
              out.writeBool(100 + i, true);
            }
          });
      case "groups" -> repeat(groups(50), count / 50);
      case "deep" -> groups(count);
      default -> encode(out -> out.writeBytes(100, filler(5 * count)));
    };
  }

  private static ByteString groups(int depth) {
    return repeat(encode(out -> out.writeTag(100, WireFormat.WIRETYPE_START_GROUP)), depth)
        .concat(repeat(encode(out -> out.writeTag(100, WireFormat.WIRETYPE_END_GROUP)), depth));
  }

  private static boolean isMessage(FieldDescriptor field) {
    return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
  }

  private static boolean isAddress(FieldDescriptor field) {
    return field.getName().matches("(?i).*(address|url|host).*");
  }

  private static ByteString filler(int size) {
    return copyFromUtf8("x".repeat(size));
  }

  /** Repeats an element, but no more often than fits in a message. */
  private static ByteString repeat(ByteString element, int count) {
    int fitting = Math.min(count, BYTES_MAX / Math.max(1, element.size()));
    return ByteString.copyFrom(
        element.toString(StandardCharsets.ISO_8859_1).repeat(fitting), StandardCharsets.ISO_8859_1);
  }

  private static ByteString delimited(FieldDescriptor field, ByteString content) {
    return encode(out -> out.writeBytes(field.getNumber(), content));
  }

  private static ByteString number(FieldDescriptor field, long value) {
    return encode(out -> {
      switch (field.getLiteType().getWireType()) {
        case WireFormat.WIRETYPE_FIXED64 -> out.writeFixed64(field.getNumber(), value);
        case WireFormat.WIRETYPE_FIXED32 -> out.writeFixed32(field.getNumber(), (int) value);
        default -> out.writeInt64(field.getNumber(), value);
      }
    });
  }

  private static ByteString encode(Encoding encoding) {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes, 64);
    try {
      encoding.write(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteString();
  }

  private <T> T noted(String what, List<T> choices) {
    T choice = pick(choices);
    description.append(what).append('=').append(choice).append(' ');
    return choice;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}

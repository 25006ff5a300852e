package io.capstan.wire;

import static io.capstan.testing.Markdown.heading;
import static io.capstan.testing.Markdown.item;
import static io.capstan.testing.Markdown.paragraph;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SourceCodeInfo.Location;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.capstan.testing.Markdown;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The Markdown for the definitions of one .proto file, with the comments that protoc found. */
final class ProtoFile {
  /** A page that a comment cites: a path from the repository's root, or a protocol page. */
  private static final Pattern CITED_PAGE =
      Pattern.compile("(?:docs/([a-z/-]+\\.md))|(?:protocols/)?([a-z-]+\\.md)");

  private final FileDescriptor file;
  private final String toReference;

  /** Keyed by protoc's path: pairs of a field number in descriptor.proto and an index. */
  private final Map<List<Integer>, Location> locations = new HashMap<>();

  /** Prepares a file for a page from which {@code toReference} leads to docs/reference. */
  ProtoFile(FileDescriptor file, String toReference) {
    this.file = file;
    this.toReference = toReference;
    for (Location location : file.toProto().getSourceCodeInfo().getLocationList()) {
      locations.put(location.getPathList(), location);
    }
  }

  static String pageName(FileDescriptor file) {
    return file.getName().replaceAll(".*/|\\.proto$", "") + ".md";
  }

  String services() {
    int number = FileDescriptorProto.SERVICE_FIELD_NUMBER;
    return each(file.getServices(), List.of(), number, this::service);
  }

  /** Returns the comments that belong to no definition, then the messages, then the enums. */
  String types() {
    int messages = FileDescriptorProto.MESSAGE_TYPE_FIELD_NUMBER;
    int enums = FileDescriptorProto.ENUM_TYPE_FIELD_NUMBER;
    return file.toProto().getSourceCodeInfo().getLocationList().stream()
            .filter(location -> location.getPathCount() == 2)
            .flatMap(location -> location.getLeadingDetachedCommentsList().stream())
            .map(this::blocks)
            .collect(joining())
        + each(file.getMessageTypes(), List.of(), messages, this::message)
        + each(file.getEnumTypes(), List.of(), enums, this::enumeration);
  }

  private String service(ServiceDescriptor service, List<Integer> path) {
    return heading(2, service.getName())
        + blocks(comment(path))
        + each(
            service.getMethods(), path, ServiceDescriptorProto.METHOD_FIELD_NUMBER, this::method);
  }

  private String method(MethodDescriptor method, List<Integer> path) {
    return heading(3, localName(method))
        + blocks(comment(path))
        + item("Request", stream(method.isClientStreaming()) + link(method.getInputType()))
        + item("Response", stream(method.isServerStreaming()) + link(method.getOutputType()))
        + "\n";
  }

  private static String stream(boolean streaming) {
    return streaming ? "a stream of " : "";
  }

  private String message(Descriptor message, List<Integer> path) {
    if (message.getOptions().getMapEntry()) {
      return "";
    }
    String fields =
        each(message.getFields(), path, DescriptorProto.FIELD_FIELD_NUMBER, this::field);
    return heading(2, localName(message))
        + blocks(comment(path))
        + paragraph(fields.isEmpty() ? "This message has no fields." : fields)
        + each(message.getRealOneofs(), path, DescriptorProto.ONEOF_DECL_FIELD_NUMBER, this::oneof)
        + each(
            message.getNestedTypes(), path, DescriptorProto.NESTED_TYPE_FIELD_NUMBER, this::message)
        + each(
            message.getEnumTypes(),
            path,
            DescriptorProto.ENUM_TYPE_FIELD_NUMBER,
            this::enumeration);
  }

  private String field(FieldDescriptor field, List<Integer> path) {
    String label =
        field.isRepeated() && !field.isMapField()
            ? "repeated "
            : field.toProto().getProto3Optional() ? "optional " : "";
    String term =
        "`%s` = %d (%s%s)".formatted(field.getName(), field.getNumber(), label, type(field));
    return member(term, path);
  }

  private String oneof(OneofDescriptor oneof, List<Integer> path) {
    String fields =
        oneof.getFields().stream().map(field -> "`" + field.getName() + "`").collect(joining(", "));
    return paragraph(
        "At most one of %s can be set (oneof `%s`). %s"
            .formatted(fields, oneof.getName(), text(comment(path))));
  }

  private String enumeration(EnumDescriptor type, List<Integer> path) {
    String values =
        each(
            type.getValues(),
            path,
            EnumDescriptorProto.VALUE_FIELD_NUMBER,
            (value, at) -> member("`" + value.getName() + "` = " + value.getNumber(), at));
    return heading(2, localName(type)) + blocks(comment(path)) + paragraph(values);
  }

  private String type(FieldDescriptor field) {
    if (field.isMapField()) {
      List<FieldDescriptor> entry = field.getMessageType().getFields();
      return "map from " + type(entry.get(0)) + " to " + type(entry.get(1));
    }
    return switch (field.getType()) {
      case MESSAGE -> link(field.getMessageType());
      case ENUM -> link(field.getEnumType());
      default -> field.getType().name().toLowerCase(Locale.ROOT);
    };
  }

  private String link(GenericDescriptor type) {
    String directory = toReference.isEmpty() ? "grpc/" : "";
    String name = localName(type);
    return "[%s](%s%s%s)"
        .formatted(name, directory, pageName(type.getFile()), Markdown.anchor(name));
  }

  private static String localName(GenericDescriptor definition) {
    return definition.getFullName().substring(definition.getFile().getPackage().length() + 1);
  }

  private String comment(List<Integer> path) {
    Location location = locations.getOrDefault(path, Location.getDefaultInstance());
    return location.getLeadingComments() + location.getTrailingComments();
  }

  /** Returns a list item. A comment that stands alone before it introduces a new list. */
  private String member(String term, List<Integer> path) {
    Location location = locations.getOrDefault(path, Location.getDefaultInstance());
    String introduction = blocks(String.join("\n", location.getLeadingDetachedCommentsList()));
    return (introduction.isEmpty() ? "" : "\n" + introduction) + item(term, text(comment(path)));
  }

  /** Converts a comment's paragraphs. An indented one keeps its layout. */
  private String blocks(String comment) {
    return Stream.of(comment.split("\n\n", -1))
        .map(block ->
            block.startsWith("   ")
                ? Markdown.verbatim(block.stripTrailing().stripIndent())
                : paragraph(text(block)))
        .collect(joining());
  }

  private String text(String comment) {
    return CITED_PAGE
        .matcher(Markdown.text(comment))
        .replaceAll(cited ->
            "[$0](%s../%s)"
                .formatted(toReference, cited.group(1) == null ? "internals/protocols/$2" : "$1"));
  }

  /** Joins the Markdown of definitions, which are the field {@code number} of their parent. */
  private static <T> String each(
      List<T> definitions,
      List<Integer> parent,
      int number,
      BiFunction<T, List<Integer>, String> markdown) {
    return IntStream.range(0, definitions.size())
        .mapToObj(i ->
            markdown.apply(
                definitions.get(i), Stream.concat(parent.stream(), Stream.of(number, i)).toList()))
        .collect(joining());
  }
}

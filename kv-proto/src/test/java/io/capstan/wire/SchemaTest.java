package io.capstan.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.log.v1.CrdtState;
import io.capstan.log.v1.FeedHead;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.peer.v1.RaftFrame;
import io.capstan.peer.v1.RecoveryFence;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.Error;
import io.capstan.v1.FeedRead;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.TunnelFrame;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Compares the protocol's names and numbers with a golden file. For compatibility with other
 * releases, every field must keep its number, type and oneof.
 */
final class SchemaTest {
  private static final Path GOLDEN = Path.of("src", "test", "resources", "wire", "schema.txt");

  /** The schema of the latest release, which is a superset of the earlier ones. */
  private static final Path RELEASED = GOLDEN.resolveSibling("schema-a5e6105.txt");

  private static final List<FileDescriptor> FILES =
      List.of(
          Error.getDescriptor().getFile(),
          RequestFrame.getDescriptor().getFile(),
          GetClusterRequest.getDescriptor().getFile(),
          TermCheckRequest.getDescriptor().getFile(),
          ShardEntry.getDescriptor().getFile(),
          BeginCheckpointRequest.getDescriptor().getFile(),
          BackupManifest.getDescriptor().getFile(),
          HistoryWrite.getDescriptor().getFile(),
          FeedRead.getDescriptor().getFile(),
          FeedHead.getDescriptor().getFile(),
          HistoryHead.getDescriptor().getFile(),
          CrdtUpdate.getDescriptor().getFile(),
          CrdtState.getDescriptor().getFile(),
          RaftFrame.getDescriptor().getFile(),
          RecoveryFence.getDescriptor().getFile(),
          SnapshotCommand.getDescriptor().getFile(),
          MigrationStep.getDescriptor().getFile(),
          Intent.getDescriptor().getFile(),
          TunnelFrame.getDescriptor().getFile(),
          ConsumerRecord.getDescriptor().getFile());

  private static final String INDENT = "  ";

  private final StringBuilder text = new StringBuilder();

  @Test
  void theSchemaMatchesTheGoldenFile() throws IOException {
    FILES.forEach(this::file);
    if (Boolean.getBoolean("capstan.regenerate")) {
      Files.createDirectories(GOLDEN.getParent());
      Files.writeString(GOLDEN, text);
    }
    assertEquals(
        Files.exists(GOLDEN) ? Files.readString(GOLDEN) : "",
        text.toString(),
        "the protocol has changed; if the change is compatible, run: ./mvnw -pl kv-proto test"
            + " -Dtest=SchemaTest -Dcapstan.regenerate=true");
  }

  /** Still applies after the golden file is regenerated. Reserved numbers may be put to use. */
  @Test
  void everyReleasedFieldIsStillThere() throws IOException {
    FILES.forEach(this::file);
    Set<String> gone = declarations(Files.readString(RELEASED));
    gone.removeAll(declarations(text.toString()));
    gone.removeIf(declaration -> declaration.contains(" reserved "));
    assertEquals(Set.of(), gone, "nodes and clients of earlier releases need these");
  }

  /** Returns each line of a schema, prefixed with its enclosing declarations. */
  private static Set<String> declarations(String schema) {
    Set<String> declarations = new TreeSet<>();
    List<String> around = new ArrayList<>();
    for (String line : schema.lines().toList()) {
      int depth = (line.length() - line.stripLeading().length()) / INDENT.length();
      around.subList(depth, around.size()).clear();
      around.add(line.strip());
      declarations.add(String.join(" ", around));
    }
    return declarations;
  }

  private void file(FileDescriptor file) {
    line(0, "file " + file.getName());
    file.getEnumTypes().forEach(type -> enumeration(0, type));
    file.getMessageTypes().forEach(type -> message(0, type));
    file.getServices().stream()
        .flatMap(service -> service.getMethods().stream())
        .forEach(this::method);
  }

  private void message(int depth, Descriptor type) {
    line(depth, "message " + type.getFullName());
    type.getFields().forEach(field -> field(depth + 1, field));
    for (DescriptorProto.ReservedRange range : type.toProto().getReservedRangeList()) {
      line(depth + 1, "reserved " + range.getStart() + " to " + (range.getEnd() - 1));
    }
    type.toProto().getReservedNameList().forEach(name -> line(depth + 1, "reserved " + name));
    type.getEnumTypes().forEach(nested -> enumeration(depth + 1, nested));
    type.getNestedTypes().forEach(nested -> message(depth + 1, nested));
  }

  private void field(int depth, FieldDescriptor field) {
    line(
        depth,
        field.getNumber()
            + " "
            + label(field)
            + type(field)
            + " "
            + field.getName()
            + oneof(field.getRealContainingOneof()));
  }

  private static String label(FieldDescriptor field) {
    if (field.isRepeated()) {
      return "repeated ";
    }
    return field.toProto().getProto3Optional() ? "optional " : "";
  }

  private static String type(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case MESSAGE -> field.getMessageType().getFullName();
      case ENUM -> field.getEnumType().getFullName();
      default -> field.toProto().getType().name();
    };
  }

  private static String oneof(@Nullable OneofDescriptor oneof) {
    return oneof == null ? "" : " in " + oneof.getName();
  }

  private void enumeration(int depth, EnumDescriptor type) {
    line(depth, "enum " + type.getFullName());
    type.getValues().forEach(value -> line(depth + 1, value.getNumber() + " " + value.getName()));
    for (EnumDescriptorProto.EnumReservedRange range : type.toProto().getReservedRangeList()) {
      line(depth + 1, "reserved " + range.getStart() + " to " + range.getEnd());
    }
    type.toProto().getReservedNameList().forEach(name -> line(depth + 1, "reserved " + name));
  }

  private void method(MethodDescriptor method) {
    line(
        0,
        "rpc "
            + method.getFullName()
            + " ("
            + (method.isClientStreaming() ? "stream " : "")
            + method.getInputType().getFullName()
            + ") returns ("
            + (method.isServerStreaming() ? "stream " : "")
            + method.getOutputType().getFullName()
            + ")");
  }

  private void line(int depth, String line) {
    text.append(INDENT.repeat(depth)).append(line).append('\n');
  }
}

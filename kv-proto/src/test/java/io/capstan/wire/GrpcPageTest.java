package io.capstan.wire;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.capstan.testing.GeneratedPage;
import io.capstan.testing.Markdown;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps {@code docs/reference/grpc.md} and its message pages in sync with the public protos. */
@Tag(GeneratedPage.TAG)
class GrpcPageTest {
  /** Written by the build, with the comments that the generated classes lack. */
  private static final Path DESCRIPTORS = Path.of("target/public-api.protoset");

  private static final String INTRODUCTION =
      """
      # gRPC reference

      This page lists the services and methods of the protobuf package `capstan.v1`, which every node serves on its data port
      (7400 by default). If you are writing a client, start with [Writing a client](../clients/grpc.md), which has examples and
      says which fields you can ignore. Most applications need only the unary methods of [KeyValue](#keyvalue).

      The messages and enums have one page for each `.proto` file:

      """;

  /** In reading order. */
  private static final List<Source> SOURCES =
      List.of(
          new Source("keyvalue", "Reads, writes, scans, transactions and watches."),
          new Source("error", "The error of a failed request."),
          new Source("crdt", "Siblings, sets, maps and counters."),
          new Source("history", "Revisions, leases and changes."),
          new Source("feed", "Change feeds."),
          new Source("index", "Secondary indexes and their queries."),
          new Source("consumer", "The rows in which clients store named consumers."),
          new Source("admin", "Keyspaces, users, nodes, shards and their status."),
          new Source("conversion", "Conversions, copies and renames of keyspaces."),
          new Source("diagnostics", "Slow requests, resources, events and settings."),
          new Source("backup", "Checkpoints for backups, and the steps of a restore."),
          new Source("tunnel", "Connections that one node relays to another for a client."));

  private record Source(String name, String contents) {
    String path() {
      return "capstan/v1/" + name + ".proto";
    }

    String item() {
      return Markdown.item("[%s.proto](grpc/%s.md)".formatted(name, name), contents);
    }

    String introduction() {
      return """
      # Messages of %s.proto

      %s The [gRPC reference](../grpc.md) lists the methods that use these messages. Each field is shown with its number and type.

      """
          .formatted(name, contents);
    }
  }

  @Test
  void thePagesDescribeEveryPublicProto() throws IOException, DescriptorValidationException {
    Map<String, FileDescriptor> files = read();
    assertEquals(
        files.keySet(), Set.copyOf(SOURCES.stream().map(Source::path).toList()), "update SOURCES");

    StringBuilder index = new StringBuilder(INTRODUCTION);
    index.append(Markdown.paragraph(SOURCES.stream().map(Source::item).collect(joining())));
    Map<String, String> pages = new HashMap<>();
    for (Source source : SOURCES) {
      FileDescriptor file = requireNonNull(files.get(source.path()));
      index.append(new ProtoFile(file, "").services());
      pages.put(
          ProtoFile.pageName(file), source.introduction() + new ProtoFile(file, "../").types());
    }
    GeneratedPage.check("grpc.md", index.toString());
    GeneratedPage.checkDirectory("grpc", pages);
  }

  /** Relies on protoc, which lists every file after its imports. */
  private static Map<String, FileDescriptor> read()
      throws IOException, DescriptorValidationException {
    Map<String, FileDescriptor> files = new HashMap<>();
    for (FileDescriptorProto file :
        FileDescriptorSet.parseFrom(Files.readAllBytes(DESCRIPTORS)).getFileList()) {
      FileDescriptor[] imports =
          file.getDependencyList().stream().map(files::get).toArray(FileDescriptor[]::new);
      files.put(file.getName(), FileDescriptor.buildFrom(file, imports));
    }
    return files;
  }
}

package io.capstan.jepsen.e2e;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A compact archive of a cluster's files: a gzip stream of file slices, each with the file's name,
 * a length and the bytes in {@link DataOutputStream} format. Slices of similar files, such as
 * replicas, are adjacent, which makes the archive half the size of a zip.
 */
final class PackedDirectory {
  private static final int SLICE = 4096;

  /** Files that a node recreates at startup, and that contain machine-specific paths. */
  private static final Set<String> LEFT_OUT = Set.of("LOG", "LOCK", "pid", "in_use.lock", "logs");

  private static final Set<String> PACKED = Set.of("data", "backup", "state");

  private PackedDirectory() {}

  /** Extracts the archive into a directory. */
  static void unpack(InputStream packed, Path directory) throws IOException {
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(new GZIPInputStream(packed)))) {
      for (String name = in.readUTF(); !name.isEmpty(); name = in.readUTF()) {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        byte[] slice = in.readNBytes(in.readInt());
        Files.write(file, slice, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      }
    }
  }

  /**
   * Packs the directory of a stopped {@code kv up} cluster: {@code n1/data} and so on, and {@code
   * backup} and {@code state} (the session token) if they were copied into it.
   *
   * @param arguments the directory, and the file to write
   */
  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    List<Path> files;
    try (Stream<Path> walk = Files.walk(directory)) {
      files =
          walk.filter(Files::isRegularFile)
              .filter(file -> belongs(directory.relativize(file)))
              .sorted(Comparator.reverseOrder()) // the nodes' files before their copies in backup
              .toList();
    }
    try (OutputStream file = Files.newOutputStream(Path.of(arguments[1]));
        DataOutputStream out = new DataOutputStream(new GZIPOutputStream(file))) {
      for (Slice slice : slices(directory, files)) {
        out.writeUTF(slice.name());
        out.writeInt(slice.bytes().length);
        out.write(slice.bytes());
      }
      out.writeUTF("");
    }
  }

  private static boolean belongs(Path file) {
    boolean packed = false;
    for (Path part : file) {
      if (LEFT_OUT.contains(part.toString())) {
        return false;
      }
      packed |= PACKED.contains(part.toString());
    }
    return packed;
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Slice(String alike, int number, String name, byte[] bytes) {}

  private static List<Slice> slices(Path directory, List<Path> files) throws IOException {
    Stream<Slice> all = Stream.empty();
    Map<ByteBuffer, String> groupByContent = new HashMap<>();
    for (Path file : files) {
      String name = directory.relativize(file).toString();
      String below = name.substring(name.indexOf('/'));
      byte[] bytes = withoutPadding(below, Files.readAllBytes(file));
      // A log segment may be closed on one replica and open on another.
      String alike = bytes.length > SLICE ? below.replaceFirst("/log_.*", "/log") : below;
      String group = groupByContent.computeIfAbsent(ByteBuffer.wrap(bytes), content -> alike);
      all = Stream.concat(all, slices(group, name, bytes));
    }
    return all.sorted(
            Comparator.comparing(Slice::alike)
                .thenComparingInt(Slice::number)
                .thenComparing(Slice::name))
        .toList();
  }

  private static Stream<Slice> slices(String alike, String name, byte[] bytes) {
    return Stream.iterate(0, at -> at == 0 || at < bytes.length, at -> at + SLICE)
        .map(at -> new Slice(alike, at, name, slice(bytes, at)));
  }

  private static byte[] slice(byte[] bytes, int at) {
    return Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + SLICE));
  }

  /**
   * Trims the preallocated zeros of an open Raft log segment, except those that may end a record.
   */
  private static byte[] withoutPadding(String name, byte[] bytes) {
    int end = bytes.length;
    while (name.contains("log_inprogress") && end > 0 && bytes[end - 1] == 0) {
      end--;
    }
    return Arrays.copyOf(bytes, Math.min(bytes.length, end + Integer.BYTES));
  }
}

package io.capstan.server.storage;

import io.capstan.v1.LoadFile;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of the files that a node keeps for loads, with one directory per load and shard or
 * slice.
 */
public record LoadPaths(Path root) {
  private static final Pattern DIRECTORY =
      Pattern.compile("(\\d{1,10})-(\\d{1,18})-(shard|slice)-(\\d{1,5})");

  public Path directory(LoadFile file) {
    String part = file.hasShard() ? "shard-" + file.getShard() : "slice-" + file.getSlice();
    return root.resolve(
        Integer.toUnsignedString(file.getKeyspaceIncarnation())
            + "-"
            + file.getLoad()
            + "-"
            + part);
  }

  /**
   * Returns the load and the shard or slice of a {@link #directory}, or empty for any other name.
   */
  public static Optional<LoadFile> parse(String name) {
    Matcher match = DIRECTORY.matcher(name);
    if (!match.matches()) {
      return Optional.empty();
    }
    var file =
        LoadFile.newBuilder()
            .setKeyspaceIncarnation((int) Long.parseLong(match.group(1)))
            .setLoad(Long.parseLong(match.group(2)));
    int part = Integer.parseInt(match.group(4));
    return Optional.of(
        (match.group(3).equals("shard") ? file.setShard(part) : file.setSlice(part)).build());
  }

  public Path rows(LoadFile file) {
    return named(file, ".sst");
  }

  /** Returns the expiry index of a shard's file, which exists only if a row expires. */
  public Path expiries(LoadFile file) {
    return named(file, ".expiries.sst");
  }

  /** Returns the summary of a shard's file, which exists once the other two are durable. */
  public Path summary(LoadFile file) {
    return named(file, ".summary");
  }

  private Path named(LoadFile file, String suffix) {
    return directory(file).resolve(Long.toHexString(file.getId()) + suffix);
  }
}

package io.capstan.backup.archive;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.v1.ArchiveSegment;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.shell.CommandFailed;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The archived change feeds of a backup location, in the layout of {@link ArchiveSegment}.
 *
 * <p>Followers take no lock. A segment's name determines its content, and a follower deletes a
 * segment only after it has stored one with all the same changes. A reader that misses a listed
 * segment therefore lists the chain again.
 */
public record Archive(BackupStorage storage) {
  public static final String FOLDER = "archive/";

  /** The size from which a segment is never rewritten. */
  public static final int FULL_BYTES = 4 << 20;

  /** The number of times that a reader lists a chain whose segments keep being replaced. */
  static final int LISTINGS_MAX = 20;

  private static final int FORMAT = 1;
  private static final String RECENT = "recent/";
  private static final String DROPPED = "dropped";
  private static final Pattern CHAIN =
      Pattern.compile("\\p{XDigit}{16}-\\d+-\\d+-\\p{XDigit}{16}/");

  /** A segment whose content does not match its name. */
  static final class CorruptSegmentException extends IOException {
    CorruptSegmentException(String file) {
      super(file + " is corrupt");
    }
  }

  public List<String> chainNames(String prefix) throws IOException {
    return storage.list(FOLDER).keySet().stream()
        .filter(name -> name.startsWith(prefix) && CHAIN.matcher(name).matches())
        .map(name -> name.substring(0, name.length() - 1))
        .sorted()
        .toList();
  }

  /** Returns the chains that have a readable segment. */
  public List<Chain> chains(String prefix) throws IOException {
    List<Chain> chains = new ArrayList<>();
    for (String name : chainNames(prefix)) {
      chain(name).ifPresent(chains::add);
    }
    return chains;
  }

  /**
   * Returns true if a follower has seen that a chain's keyspace was dropped or replaced. The empty
   * file {@code archive/CHAIN/dropped} records that.
   */
  public boolean isDropped(String chain) throws IOException {
    return storage.list(folder(chain)).containsKey(DROPPED);
  }

  public void markAsDropped(String chain) throws IOException {
    if (!isDropped(chain)) {
      storage.publish(folder(chain) + DROPPED, new byte[0]);
    }
  }

  /** Returns the windows of some complete backups, including empty ones. */
  public List<Window> windows(List<BackupManifest> backups) throws IOException {
    return chains("").stream().flatMap(chain -> chain.windows(backups).stream()).toList();
  }

  /** Lists a chain up to its newest readable segment. */
  public Optional<Chain> chain(String name) throws IOException {
    for (int listing = 1; ; listing++) {
      try {
        return readChain(name);
      } catch (NoSuchFileException replaced) {
        if (listing == LISTINGS_MAX) {
          throw replaced;
        }
      }
    }
  }

  private Optional<Chain> readChain(String name) throws IOException {
    List<Segment> segments = segments(name);
    for (Segment newest : segments.stream().sorted(Segment.NEWEST_FIRST).toList()) {
      try {
        return Optional.of(new Chain(name, segments, read(newest).getState()));
      } catch (CorruptSegmentException e) {
        segments.remove(newest); // kv backup verify reports it
      }
    }
    return Optional.empty();
  }

  /** Returns a chain's segments in the order in which they can be replayed. */
  List<Segment> segments(String chain) throws IOException {
    // Changes move from recent segments to full ones, so this order cannot miss any.
    List<Segment> segments = new ArrayList<>(recent(chain));
    segments.addAll(list(folder(chain)));
    segments.sort(Comparator.comparingLong(Segment::first).thenComparing(Segment.NEWEST_FIRST));
    return segments;
  }

  /** Returns the few segments that are not full, newest first. */
  List<Segment> recent(String chain) throws IOException {
    return list(folder(chain) + RECENT).stream().sorted(Segment.NEWEST_FIRST).toList();
  }

  /** Returns a sequence number up to which segments have only changes from before this call. */
  public long sequence(String chain) throws IOException {
    return recent(chain).stream().mapToLong(Segment::last).max().orElse(0);
  }

  private List<Segment> list(String folder) throws IOException {
    return storage.list(folder).entrySet().stream()
        .flatMap(file ->
            Segment.parse(folder, file.getKey(), file.getValue())
                .filter(segment -> segment.name().equals(folder + file.getKey()))
                .stream())
        .toList();
  }

  ArchiveSegment read(Segment segment) throws IOException {
    String file = storage.describe(segment.name());
    byte[] bytes = storage.read(segment.name(), InputStream::readAllBytes);
    if (!Sha256.hex(bytes).equals(segment.sha256())) {
      throw new CorruptSegmentException(file);
    }
    ArchiveSegment content = ArchiveSegment.parseFrom(bytes);
    if (content.getFormat() != FORMAT) {
      throw CommandFailed.usage(
          "%s has format %d, but this kv supports only format %d"
              .formatted(file, content.getFormat(), FORMAT),
          "use a later release");
    }
    if (!describe(content, segment.sha256(), bytes.length).name().equals(segment.name())) {
      throw new CorruptSegmentException(file);
    }
    return content;
  }

  Segment write(ArchiveSegment.Builder builder) throws IOException {
    ArchiveSegment content = builder.setFormat(FORMAT).build();
    byte[] bytes = content.toByteArray();
    Segment segment = describe(content, Sha256.hex(bytes), bytes.length);
    storage.publish(segment.name(), bytes);
    return segment;
  }

  private static Segment describe(ArchiveSegment content, String sha256, int bytes) {
    String folder = folder(content.getChain()) + (bytes < FULL_BYTES ? RECENT : "");
    return new Segment(
        folder,
        content.getFirst(),
        content.getLast(),
        content.getState().getCompleteMillis(),
        sha256,
        bytes);
  }

  private static String folder(String chain) {
    return FOLDER + chain + "/";
  }

  /**
   * Deletes the segments that precede all backups. The caller holds the exclusive lock.
   *
   * @param backups all complete backups of the location
   */
  public void prune(List<BackupManifest> backups) throws IOException {
    List<String> names = chainNames("");
    List<Chain> chains = chains("");
    for (String name : names) {
      long unneeded =
          chains.stream()
              .filter(chain -> chain.name().equals(name))
              .flatMap(chain -> chain.windows(backups).stream())
              .filter(window -> !window.isEmpty() || !window.chain().hasEnded(chains))
              // A follower resumes from the last segment.
              .mapToLong(window -> Math.min(window.skipped(), window.chain().lastSequence() - 1))
              .min()
              .orElse(Long.MAX_VALUE);
      if (unneeded == Long.MAX_VALUE && isDropped(name)) {
        storage.delete(folder(name) + DROPPED);
      }
      for (String folder : List.of(folder(name) + RECENT, folder(name))) {
        deleteUpTo(folder, unneeded);
        if (unneeded == Long.MAX_VALUE) {
          storage.deleteFolderIfEmpty(folder);
        }
      }
    }
  }

  private void deleteUpTo(String folder, long sequence) throws IOException {
    for (String file : storage.list(folder).keySet()) {
      if (Segment.parse(folder, file, 0).filter(each -> each.last() <= sequence).isPresent()) {
        storage.delete(folder + file);
      }
    }
  }
}

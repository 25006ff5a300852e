package io.capstan.backup.archive;

import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file of an {@link ArchiveSegment}, as its name describes it. */
public record Segment(
    String folder, long first, long last, long completeMillis, String sha256, long bytes) {
  static final Comparator<Segment> NEWEST_FIRST =
      Comparator.comparingLong(Segment::last).thenComparingLong(Segment::completeMillis).reversed();

  private static final Pattern NAME =
      Pattern.compile(
          "(\\d{12})-(\\d{12})-(\\d{1,18})-(\\p{XDigit}{64})\\.segment(\\.damaged|\\.\\w+\\.tmp)?");

  /** Parses the name of a segment, or of its quarantined or unfinished file. */
  static Optional<Segment> parse(String folder, String file, long bytes) {
    Matcher name = NAME.matcher(file);
    if (!name.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        new Segment(
            folder,
            Long.parseLong(name.group(1)),
            Long.parseLong(name.group(2)),
            Long.parseLong(name.group(3)),
            name.group(4),
            bytes));
  }

  /** Returns the file's name in the storage. */
  public String name() {
    return String.format(
        Locale.ROOT, "%s%012d-%012d-%d-%s.segment", folder, first, last, completeMillis, sha256);
  }
}

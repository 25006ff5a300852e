package io.capstan.server.transport;

import io.capstan.peer.v1.FormatRange;
import io.capstan.peer.v1.Formats;
import java.util.Optional;

/**
 * The format versions that a release supports for frames between nodes, log entries, and rows on
 * the wire. Two nodes are compatible if their ranges overlap for each of the three.
 */
public record FormatRanges(Range frame, Range log, Range row) {
  /** The formats of this release. */
  public static final FormatRanges OURS =
      new FormatRanges(new Range(1, 1), new Range(1, 1), new Range(1, 1));

  /** An inclusive range of format versions, which start at 1. */
  public record Range(int from, int to) {
    boolean overlaps(Range other) {
      return from <= other.to && other.from <= to;
    }

    @Override
    public String toString() {
      return from + ".." + to;
    }
  }

  /** Converts from the wire form. A missing range becomes 0..0, which no release supports. */
  public static FormatRanges of(Formats formats) {
    return new FormatRanges(
        range(formats.getFrame()), range(formats.getLog()), range(formats.getRow()));
  }

  public Formats toProto() {
    return Formats.newBuilder()
        .setFrame(range(frame))
        .setLog(range(log))
        .setRow(range(row))
        .build();
  }

  /** Describes the first range that does not overlap with {@code theirs}, if any. */
  public Optional<String> conflict(FormatRanges theirs) {
    return conflict("frame", frame, theirs.frame)
        .or(() -> conflict("log", log, theirs.log))
        .or(() -> conflict("row", row, theirs.row));
  }

  private static Optional<String> conflict(String kind, Range ours, Range theirs) {
    return ours.overlaps(theirs)
        ? Optional.empty()
        : Optional.of("%s formats %s here, %s there".formatted(kind, ours, theirs));
  }

  private static Range range(FormatRange range) {
    return new Range(range.getFrom(), range.getTo());
  }

  private static FormatRange range(Range range) {
    return FormatRange.newBuilder().setFrom(range.from).setTo(range.to).build();
  }
}

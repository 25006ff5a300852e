package io.capstan.backup.archive;

import io.capstan.backup.v1.ArchiveSegment;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.ChainState;
import io.capstan.v1.FeedBookmark;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The verification of a chain's checksums and continuity. It quarantines corrupt segments, so that
 * windows end before them and a follower takes a new backup. Not thread-safe.
 */
public final class ChainCheck {
  private final Archive archive;
  private final String name;
  private final Map<Segment, ArchiveSegment> headers = new HashMap<>();
  private final Set<String> problems = new LinkedHashSet<>();

  public ChainCheck(Archive archive, String name) {
    this.archive = archive;
    this.name = name;
  }

  /** Returns the problems, given the complete backups of the location. */
  public List<String> problems(List<BackupManifest> backups) throws IOException {
    for (int listing = 1; !readNewSegments(); listing++) {
      if (listing == Archive.LISTINGS_MAX) {
        throw new IOException("the segments of " + name + " keep being replaced");
      }
    }
    if (!headers.isEmpty()) {
      List<Segment> segments =
          headers.keySet().stream().sorted(Comparator.comparingLong(Segment::first)).toList();
      ChainState state = header(Collections.min(segments, Segment.NEWEST_FIRST)).getState();
      new Chain(name, segments, state).windows(backups).forEach(this::checkContinuity);
    }
    return List.copyOf(problems);
  }

  /** Returns false if a follower has replaced a segment meanwhile. */
  private boolean readNewSegments() throws IOException {
    for (Segment segment : archive.segments(name)) {
      try {
        if (!headers.containsKey(segment)) {
          headers.put(segment, archive.read(segment).toBuilder().clearChanges().build());
        }
      } catch (NoSuchFileException replaced) {
        return false;
      } catch (Archive.CorruptSegmentException e) {
        problems.add(String.valueOf(e.getMessage()));
        archive.storage().quarantine(segment.name(), segment.sha256());
      }
    }
    return true;
  }

  private void checkContinuity(Window window) {
    FeedBookmark reached = window.mark().getBookmark();
    for (Segment segment : window.chain().segments()) {
      if (segment.last() > window.skipped()) {
        if (!Positions.reaches(reached, header(segment).getFrom())) {
          problems.add("changes are missing before " + archive.storage().describe(segment.name()));
          return;
        }
        reached = Positions.max(reached, header(segment).getState().getNext());
      }
    }
  }

  private ArchiveSegment header(Segment segment) {
    return Objects.requireNonNull(headers.get(segment));
  }
}

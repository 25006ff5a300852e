package io.capstan.backup.archive;

import com.google.protobuf.ByteString;
import io.capstan.backup.v1.ArchiveSegment;
import io.capstan.v1.Change;
import io.capstan.v1.FeedBookmark;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A reader of the changes after a backup, each once and in order per slice. It checks by the
 * segments' bookmarks that none is missing. Not thread-safe.
 */
public final class ChainReader {
  private final Archive archive;
  private final Window window;
  private final Set<String> done = new HashSet<>();
  private final Deque<Segment> listed = new ArrayDeque<>();
  private FeedBookmark reached;
  private long completeMillis;
  private long bytes;
  private String problem = "a segment is missing";

  public ChainReader(Archive archive, Window window) {
    this.archive = archive;
    this.window = window;
    this.reached = window.mark().getBookmark();
  }

  /** Returns the lowest commit time that an unread change can have. */
  public long completeMillis() {
    return completeMillis;
  }

  /** Returns the size of the segments so far. */
  public long bytes() {
    return bytes;
  }

  /** Returns the reason why {@link #advance} has returned false. */
  public String problem() {
    return problem;
  }

  /** Passes on the new changes of one segment. Returns false if none continues the earlier ones. */
  public boolean advance(Consumer<Change> consumer) throws IOException {
    for (int listing = 0; listing < Archive.LISTINGS_MAX; listing++) {
      try {
        if (advanceInListing(consumer)) {
          return true;
        }
      } catch (NoSuchFileException replaced) {
        listed.clear();
      }
      archive.segments(window.chain().name()).stream()
          .filter(segment -> segment.last() > window.skipped() && !done.contains(segment.name()))
          .forEach(listed::add);
    }
    return false;
  }

  private boolean advanceInListing(Consumer<Change> consumer) throws IOException {
    for (Segment segment = listed.poll(); segment != null; segment = listed.poll()) {
      try {
        ArchiveSegment content = archive.read(segment);
        if (!Positions.reaches(reached, content.getFrom())) {
          listed.clear();
          return false;
        }
        done.add(segment.name());
        bytes += segment.bytes();
        deliver(content, consumer);
        return true;
      } catch (Archive.CorruptSegmentException e) {
        done.add(segment.name()); // another segment may have the same changes
        problem = String.valueOf(e.getMessage());
      }
    }
    return false;
  }

  private void deliver(ArchiveSegment segment, Consumer<Change> consumer) throws IOException {
    long[] unread = Positions.of(reached);
    for (ByteString serialized : segment.getChangesList()) {
      Change change = Change.parseFrom(serialized);
      if (change.getEvent().getPosition() >= unread[change.getEvent().getSlice()]) {
        consumer.accept(change);
      }
    }
    reached = Positions.max(reached, segment.getState().getNext());
    completeMillis = Math.max(completeMillis, segment.getState().getCompleteMillis());
  }
}

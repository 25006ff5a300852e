package io.capstan.backup.archive;

import com.google.protobuf.ByteString;
import io.capstan.backup.v1.ArchiveSegment;
import io.capstan.backup.v1.ChainState;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedPage;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The buffer of one follower's changes, and their storage as the next segment of a chain. A new
 * segment replaces the recent ones of up to twice its size, so their number is logarithmic, and an
 * idle feed adds none. Not thread-safe.
 */
public final class ChainWriter {
  /** A segment up to this size is replaced even by an empty one. */
  private static final int SMALL_BYTES = 16 << 10;

  /** The most that a commit time may lead the follower's clock. */
  public static final long CLOCK_LEAD_MILLIS_MAX = 60_000;

  private final Archive archive;
  private final String chain;
  private final ChainState.Builder state;
  private final Set<Integer> written;
  private final SortedMap<Long, ByteString> changes = new TreeMap<>();

  /** For each slice, the lowest commit time that its further changes may have. */
  private final long[] completeMillis = new long[Token.SLICES];

  private ChainState stored;
  private long sequence;
  private long bytes;

  /** Continues a chain. */
  public ChainWriter(Archive archive, Chain chain) {
    this.archive = archive;
    this.chain = chain.name();
    this.stored = chain.state();
    this.state = stored.toBuilder();
    this.written = new TreeSet<>(stored.getWrittenKeyspacesList());
    this.sequence = chain.lastSequence();
    Arrays.fill(completeMillis, stored.getCompleteMillis());
  }

  /** Starts a chain with an empty segment. */
  public static ChainWriter start(Archive archive, String prefix, FeedBookmark origin)
      throws IOException {
    String name = prefix + "%016x".formatted(Randoms.system().nextLong());
    ChainState empty = ChainState.newBuilder().setOrigin(origin).setNext(origin).build();
    var writer = new ChainWriter(archive, new Chain(name, List.of(), empty));
    writer.store();
    return writer;
  }

  public String chain() {
    return chain;
  }

  /** Returns the state after the buffered changes. */
  public ChainState state() {
    return state.build();
  }

  public ChainState stored() {
    return stored;
  }

  public long bufferedBytes() {
    return bytes;
  }

  /** Buffers the next page of some slices, or ends the chain if its times are unreliable. */
  public void add(ChangesResult result, long nowMillis) {
    FeedPage page = result.getFeed();
    addResets(state, page.getResetMillisList());
    SliceRange slices = FeedBookmarks.span(page.getNext());
    for (int slice = slices.getFirst(); slice < SliceRanges.end(slices); slice++) {
      checkTime(slice, page.getClockMillis(), nowMillis);
    }
    for (Change change : result.getChangesList()) {
      checkTime(change.getEvent().getSlice(), change.getEvent().getTimeMillis(), nowMillis);
    }
    if (state.hasAmbiguousMillis()) {
      return;
    }
    for (Change change : result.getChangesList()) {
      changes.put(change.getEvent().getPosition(), change.toByteString());
      bytes += change.getSerializedSize();
      written.addAll(change.getEvent().getTransaction().getKeyspaceIncarnationsList());
    }
    for (int slice = slices.getFirst(); slice < SliceRanges.end(slices); slice++) {
      completeMillis[slice] = Math.max(completeMillis[slice], page.getCompleteMillis());
    }
    state
        .setNext(FeedBookmarks.update(state.getNext(), page.getNext()))
        .setCompleteMillis(Arrays.stream(completeMillis).min().orElseThrow());
  }

  private void checkTime(int slice, long millis, long nowMillis) {
    if (millis < completeMillis[slice] || millis > nowMillis + CLOCK_LEAD_MILLIS_MAX) {
      markAmbiguous(state, Math.min(millis, state.getCompleteMillis()));
    }
  }

  private static void addResets(ChainState.Builder state, List<Long> resets) {
    for (long millis : resets) {
      if (!state.getResetMillisList().contains(millis)) {
        state.addResetMillis(millis);
      }
    }
  }

  private static void markAmbiguous(ChainState.Builder state, long millis) {
    if (!state.hasAmbiguousMillis() || millis < state.getAmbiguousMillis()) {
      state.setAmbiguousMillis(millis);
    }
  }

  /** Stores the progress since the last call, if any. May be repeated after a failure. */
  public void flush() throws IOException {
    if (!state().equals(stored)) {
      store();
    }
  }

  private void store() throws IOException {
    // The number is chosen after the changes were read, which Archive.sequence relies on.
    List<Segment> recent = archive.recent(chain);
    long number = Math.max(sequence, recent.isEmpty() ? 0 : recent.get(0).last()) + 1;
    ArchiveSegment.Builder segment = empty(number, stored.getNext(), state());
    SortedMap<Long, ByteString> merged = new TreeMap<>(changes);
    List<Segment> replaced = absorb(recent, segment, merged);
    segment.getStateBuilder().clearWrittenKeyspaces().addAllWrittenKeyspaces(written);
    Segment file = archive.write(segment.addAllChanges(merged.values()));
    if (file.bytes() >= Archive.FULL_BYTES) {
      // The recent segments always include the highest number.
      file = archive.write(empty(number + 1, segment.getState().getNext(), segment.getState()));
    }
    sequence = file.last();
    stored = state();
    changes.clear();
    bytes = 0;
    for (Segment old : replaced) {
      archive.storage().retract(old.name());
    }
  }

  private ArchiveSegment.Builder empty(long number, FeedBookmark from, ChainState after) {
    return ArchiveSegment.newBuilder()
        .setChain(chain)
        .setFirst(number)
        .setLast(number)
        .setFrom(from)
        .setState(after);
  }

  /** Adds recent segments to a new one, and returns those that it now contains. */
  private List<Segment> absorb(
      List<Segment> recent, ArchiveSegment.Builder segment, SortedMap<Long, ByteString> merged)
      throws IOException {
    List<Segment> absorbed = new ArrayList<>();
    long size = bytes;
    for (Segment old : recent) {
      boolean fits =
          old.bytes() <= Math.max(SMALL_BYTES, 2 * size) && size < 3 * Archive.FULL_BYTES;
      ArchiveSegment content =
          fits && old.last() + 1 >= segment.getFirst() ? readIfIntact(old) : null;
      if (content == null || !adjoins(content, segment)) {
        break;
      }
      for (ByteString change : content.getChangesList()) {
        merged.put(Change.parseFrom(change).getEvent().getPosition(), change);
      }
      widen(segment, content);
      absorbed.add(old);
      size += old.bytes();
    }
    return absorbed;
  }

  private @Nullable ArchiveSegment readIfIntact(Segment segment) throws IOException {
    try {
      return archive.read(segment);
    } catch (NoSuchFileException | Archive.CorruptSegmentException e) {
      return null;
    }
  }

  private static boolean adjoins(ArchiveSegment old, ArchiveSegment.Builder segment) {
    return Positions.reaches(old.getState().getNext(), segment.getFrom())
        && Positions.reaches(segment.getState().getNext(), old.getFrom());
  }

  private void widen(ArchiveSegment.Builder segment, ArchiveSegment old) {
    segment
        .setFirst(Math.min(segment.getFirst(), old.getFirst()))
        .setFrom(Positions.min(segment.getFrom(), old.getFrom()));
    ChainState.Builder after = segment.getStateBuilder();
    ChainState other = old.getState();
    after
        .setNext(Positions.max(after.getNext(), other.getNext()))
        .setCompleteMillis(Math.max(after.getCompleteMillis(), other.getCompleteMillis()));
    written.addAll(other.getWrittenKeyspacesList());
    addResets(after, other.getResetMillisList());
    if (other.hasAmbiguousMillis()) {
      markAmbiguous(after, other.getAmbiguousMillis());
      markAmbiguous(state, other.getAmbiguousMillis());
    }
  }
}

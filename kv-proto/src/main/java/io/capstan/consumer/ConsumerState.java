package io.capstan.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.KeyRange;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;

/**
 * The rows of one consumer at one instant.
 *
 * @param shares the bookmarks of the instances that own slices
 * @param alive the sorted ids of the instances whose heartbeats have not expired
 * @param recorded the stored failures of changes, including obsolete ones
 * @param errors the failures that concern no change, by instance
 */
public record ConsumerState(
    ConsumerId id,
    ConsumerRecord record,
    Map<String, FeedBookmark> shares,
    List<String> alive,
    List<FailedChange> recorded,
    Map<String, String> errors) {
  static final int FORMAT = 1;
  public static final int FORMAT_WITH_BACKLOG = 2;

  /** Keeps a rebalance within the key limit and deadline of a transaction. */
  public static final int EVICTIONS_MAX = 32;

  /** Returns the record of a consumer that starts at a bookmark, and has no instances. */
  public static ConsumerRecord newRecord(
      KeyRange keys, long cluster, int keyspace, long startedMillis, FeedBookmark start) {
    return ConsumerRecord.newBuilder()
        .setFormat(FORMAT)
        .setKeys(keys)
        .setClusterIncarnation(cluster)
        .setKeyspaceIncarnation(keyspace)
        .setStartedMillis(startedMillis)
        .setSlices(slices(start))
        .setUnassigned(start)
        .build();
  }

  /** Decodes a consumer's rows, which are in key order. Returns empty if it has no record. */
  public static <R> Optional<ConsumerState> decode(
      ConsumerId id, Iterator<R> rows, Function<R, byte[]> keyOf, Function<R, byte[]> valueOf) {
    ConsumerRecord record = null;
    Map<String, FeedBookmark> shares = new TreeMap<>();
    List<String> alive = new ArrayList<>();
    List<FailedChange> recorded = new ArrayList<>();
    Map<String, String> errors = new TreeMap<>();
    while (rows.hasNext()) {
      R row = rows.next();
      Matcher key = ConsumerId.KEY.matcher(new String(keyOf.apply(row), UTF_8));
      if (!key.matches()) {
        continue;
      }
      if (key.group(3) == null) {
        record = decodeRecord(id, valueOf.apply(row));
      } else if (key.group(3).equals("share")) {
        shares.put(key.group(4), parse(id, FeedBookmark.parser(), valueOf.apply(row)));
      } else if (key.group(3).equals("failure")) {
        FailedChange.decode(valueOf.apply(row)).ifPresent(recorded::add);
      } else if (key.group(3).equals("error")) {
        errors.put(key.group(4), new String(valueOf.apply(row), UTF_8));
      } else {
        alive.add(key.group(4));
      }
    }
    return Optional.ofNullable(record)
        .map(found -> new ConsumerState(id, found, shares, alive, recorded, errors));
  }

  public static ConsumerRecord decodeRecord(ConsumerId id, byte[] value) {
    ConsumerRecord record = parse(id, ConsumerRecord.parser(), value);
    if (record.getFormat() != (record.hasBacklog() ? FORMAT_WITH_BACKLOG : FORMAT)) {
      throw unreadable(id);
    }
    return record;
  }

  public static <T> T parse(ConsumerId id, Parser<T> parser, byte[] value) {
    try {
      return parser.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw unreadable(id);
    }
  }

  private static CapstanException unreadable(ConsumerId id) {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "the state of %s was overwritten, or comes from a later release; upgrade this client, or delete the consumer"
            .formatted(id));
  }

  /** Returns the same state for the consumer of a copy of the keyspace. */
  public ConsumerState withId(ConsumerId other) {
    return new ConsumerState(other, record, shares, alive, recorded, errors);
  }

  /** Returns the bookmark of all slices. */
  public FeedBookmark bookmark() {
    return shares.values().stream().reduce(record.getUnassigned(), FeedBookmarks::update);
  }

  /** Returns the changes for which a handler has failed, and which are still unhandled. */
  public List<FailedChange> failing() {
    return recorded.stream().filter(failed -> failed.isNext(record, bookmark())).toList();
  }

  /** Returns the instance that owns a slice, if any. */
  public Optional<String> owner(int slice) {
    return shares.entrySet().stream()
        .filter(share -> FeedBookmarks.cursorOf(share.getValue(), slice) != null)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Raises the positions of a new record to at least this state's, if they have the same feed. */
  public ConsumerRecord advance(ConsumerRecord next) {
    FeedBookmark start = next.getUnassigned();
    FeedBookmark reached = bookmark();
    if (next.getClusterIncarnation() != record.getClusterIncarnation()
        || next.getKeyspaceIncarnation() != record.getKeyspaceIncarnation()
        || start.getId() != reached.getId()) {
      return next;
    }
    for (FeedCursor cursor : reached.getCursorsList()) {
      FeedBookmark part = FeedBookmarks.within(start, FeedBookmarks.slices(cursor));
      start = FeedBookmarks.update(start, FeedBookmarks.advance(part, cursor.getPosition()));
    }
    return next.toBuilder().setUnassigned(start).build();
  }

  /** Returns true if each slice has exactly one cursor, which only other writers can violate. */
  public boolean isIntact() {
    int stored =
        slices(record.getUnassigned())
            + shares.values().stream().mapToInt(ConsumerState::slices).sum();
    return stored == record.getSlices() && stored == slices(bookmark());
  }

  private static int slices(FeedBookmark bookmark) {
    return bookmark.getCursorsList().stream().mapToInt(FeedCursor::getSlices).sum();
  }

  /** Returns the slices that an instance should own. One range involves the fewest shards. */
  public SliceRange target(String instance) {
    int rank = alive.indexOf(instance);
    return rank < 0
        ? SliceRanges.NONE
        : SliceRanges.between(
            rank * Token.SLICES / alive.size(), (rank + 1) * Token.SLICES / alive.size());
  }

  public Assignment assignment(String instance) {
    return new Assignment(record, shares.getOrDefault(instance, FeedBookmark.getDefaultInstance()));
  }

  /** Returns true if an instance owns exactly its target. */
  public boolean isBalanced(String instance) {
    return FeedBookmarks.within(bookmark(), target(instance))
        .getCursorsList()
        .equals(assignment(instance).share().getCursorsList());
  }

  /** Returns the instances that own slices, but have no heartbeat. */
  public List<String> expired() {
    return shares.keySet().stream().filter(instance -> !alive.contains(instance)).toList();
  }
}

package io.capstan.server.core.index;

import com.google.protobuf.ByteString;
import io.capstan.index.Extraction;
import io.capstan.index.FieldExtractor;
import io.capstan.log.v1.IndexConfig;
import io.capstan.log.v1.IndexEntry;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.IndexState;
import io.capstan.log.v1.ReverseRecord;
import io.capstan.log.v1.ReverseRecord.Part;
import io.capstan.server.core.history.Records;
import io.capstan.v1.IndexDefinition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The changes that one log entry makes to a keyspace's indexes. The entries and the head's counts
 * always agree with the reverse records, so indexing a row again is harmless. Confined to the apply
 * thread.
 */
public final class IndexWriter {
  /** The approximate size of an entry on disk, beyond its key among the index records. */
  private static final int ENTRY_OVERHEAD_BYTES = 14;

  private static final int ENTRY_VALUE_BYTES = 7;

  private final Records.Writable records;
  private final IndexHead stored;
  private final List<IndexState.Builder> states = new ArrayList<>();
  private IndexConfig config;
  private List<FieldExtractor> extractors;
  private long work;

  /** The changes that have been measured, by row key, until their rows change. */
  private final Map<ByteString, Measured> measured = new HashMap<>();

  private record Measured(@Nullable ByteString value, Change change) {}

  /** A row's reverse record before and after a change. An absent one has no parts. */
  public record Change(ByteString key, ReverseRecord before, ReverseRecord after) {}

  public IndexWriter(Records.Writable records, KeyspaceIndexes indexes) {
    this.records = records;
    this.stored = indexes.head();
    this.config = stored.getConfig();
    this.extractors = indexes.extractors();
    stored.getStatesList().forEach(state -> states.add(state.toBuilder()));
  }

  public boolean hasIndexes() {
    return !states.isEmpty();
  }

  /** Returns the approximate number of bytes that this writer has read, parsed and changed. */
  public long work() {
    return work;
  }

  /** Starts the new indexes and deletes the missing ones. Returns false if nothing is newer. */
  public boolean configure(IndexConfig next) {
    if (next.getSettings().getVersion() <= config.getSettings().getVersion()) {
      return false;
    }
    IndexHead before = head();
    config = next;
    measured.clear();
    states.clear();
    for (IndexDefinition definition : next.getSettings().getIndexesList()) {
      IndexState kept = IndexHeads.state(before, definition);
      states.add(
          kept != null
              ? kept.toBuilder()
              : IndexState.newBuilder()
                  .setId(definition.getId())
                  .setStarted(next.getSettings().getVersion())
                  .setCursor(ByteString.EMPTY));
    }
    IndexHead after = head();
    extractors = KeyspaceIndexes.of(after).extractors();
    deleteDropped(before, after);
    return true;
  }

  private void deleteDropped(IndexHead before, IndexHead after) {
    List<IndexState> dropped =
        before.getStatesList().stream()
            .filter(state -> !after.getStatesList().contains(state))
            .toList();
    dropped.forEach(state -> records.deletePrefix(IndexKeys.index(state.getId())));
    if (!dropped.isEmpty() && dropped.size() == before.getStatesCount()) {
      // This entry may still read such a record, but ignores the parts of dropped indexes.
      records.deletePrefix(IndexKeys.REVERSE_RECORDS);
    }
  }

  public IndexWork costs() {
    return new IndexWork(extractors, config.getHashTags());
  }

  /**
   * Returns the work of {@link #index}, as if each changed index replaced all the row's entries.
   */
  public long measure(ByteString key, @Nullable ByteString value) {
    long start = work;
    Change change = plan(key, value);
    measured.put(key, new Measured(value, change));
    long total = work - start;
    for (IndexState.Builder state : states) {
      Part before = IndexHeads.part(change.before, state);
      Part after = IndexHeads.part(change.after, state);
      if (!Objects.equals(before, after)) {
        total += costs().entries(key, encodings(before)) + costs().entries(key, encodings(after));
      }
    }
    return total;
  }

  private static List<ByteString> encodings(@Nullable Part part) {
    return part == null ? List.of() : part.getEncodingsList();
  }

  private Change plan(ByteString key, @Nullable ByteString value) {
    ReverseRecord before =
        Objects.requireNonNullElse(
            records.get(IndexKeys.reverseRecord(key), ReverseRecord.parser()),
            ReverseRecord.getDefaultInstance());
    ReverseRecord after = value == null ? ReverseRecord.getDefaultInstance() : extract(key, value);
    work += IndexWork.RECORD + key.size() + IndexWork.of(before) + IndexWork.of(after);
    return new Change(key, before, after);
  }

  /** Replaces a row's entries with those of its value. A null value removes them. */
  public Change index(ByteString key, @Nullable ByteString value) {
    Measured known = measured.isEmpty() ? null : measured.remove(key);
    Change change =
        known != null && Objects.equals(known.value, value) ? known.change : plan(key, value);
    ReverseRecord before = change.before;
    ReverseRecord after = change.after;
    if (!before.equals(after)) {
      ByteString tag = config.getHashTags() ? IndexKeys.tagOf(key) : null;
      for (IndexState.Builder state : states) {
        replace(state, key, tag, IndexHeads.part(before, state), IndexHeads.part(after, state));
      }
      ByteString reverseKey = IndexKeys.reverseRecord(key);
      if (value == null) {
        records.delete(reverseKey, before.getSerializedSize());
      } else {
        records.put(reverseKey, after);
      }
    }
    return change;
  }

  private ReverseRecord extract(ByteString key, ByteString value) {
    work += costs().parsing(value);
    ReverseRecord.Builder record = ReverseRecord.newBuilder();
    for (int i = 0; i < states.size(); i++) {
      Extraction found = extractors.get(i).extract(key, value);
      record.addParts(
          Part.newBuilder()
              .setId(states.get(i).getId())
              .setStarted(states.get(i).getStarted())
              .addAllEncodings(found.values())
              .setOversized(found.outcome() == Extraction.Outcome.OVERSIZED));
    }
    return record.build();
  }

  private void replace(
      IndexState.Builder state,
      ByteString key,
      @Nullable ByteString tag,
      @Nullable Part before,
      @Nullable Part after) {
    if (!Objects.equals(before, after)) {
      count(state, before, -1);
      count(state, after, 1);
      List<ByteString> from = encodings(before);
      List<ByteString> to = encodings(after);
      move(state, IndexKeys.entries(state.getId(), null), key, from, to);
      if (tag != null) {
        move(state, IndexKeys.entries(state.getId(), tag), key, from, to);
      }
    }
  }

  private static void count(IndexState.Builder state, @Nullable Part part, int rows) {
    if (part == null) {
      return;
    }
    if (part.getOversized()) {
      state.setOversizedRows(state.getOversizedRows() + rows);
    } else if (part.getEncodingsCount() == 0) {
      state.setSkippedRows(state.getSkippedRows() + rows);
    } else {
      state.setIndexedRows(state.getIndexedRows() + rows);
    }
  }

  /** Changes a row's entries under one prefix, and leaves those that stay the same. */
  private void move(
      IndexState.Builder state,
      ByteString prefix,
      ByteString key,
      List<ByteString> from,
      List<ByteString> to) {
    boolean several = to.size() > 1;
    IndexEntry entry = IndexEntry.newBuilder().setKeyBytes(key.size()).setSeveral(several).build();
    int fixedBytes = prefix.size() + key.size();
    long growth = 0;
    for (ByteString encoding : from) {
      growth -= ENTRY_OVERHEAD_BYTES + fixedBytes + encoding.size();
      if (!contains(to, encoding)) {
        records.delete(prefix.concat(encoding).concat(key), ENTRY_VALUE_BYTES);
        work += IndexWork.RECORD + fixedBytes + encoding.size();
      }
    }
    for (ByteString encoding : to) {
      growth += ENTRY_OVERHEAD_BYTES + fixedBytes + encoding.size();
      if (several != (from.size() > 1) || !contains(from, encoding)) {
        records.put(prefix.concat(encoding).concat(key), entry);
        work += IndexWork.RECORD + fixedBytes + encoding.size();
      }
    }
    state.setEntryBytes(state.getEntryBytes() + growth);
  }

  private static boolean contains(List<ByteString> sorted, ByteString encoding) {
    return Collections.binarySearch(sorted, encoding, IndexHeads.KEY_ORDER) >= 0;
  }

  /**
   * Records that all rows from the lowest cursor up to a key have been indexed.
   *
   * @param next the first row that has not, or null if there is none
   */
  public void advance(@Nullable ByteString next) {
    for (IndexState.Builder state : states) {
      if (next == null) {
        state.clearCursor();
      } else if (state.hasCursor() && IndexHeads.KEY_ORDER.compare(state.getCursor(), next) < 0) {
        state.setCursor(next);
      }
    }
  }

  public IndexHead head() {
    IndexHead.Builder head = IndexHead.newBuilder().setConfig(config);
    states.forEach(head::addStates);
    return head.build();
  }

  /** Ends the log entry, and stores the head if it has changed. */
  public KeyspaceIndexes finish() {
    IndexHead head = head();
    if (!head.equals(stored)) {
      records.put(IndexKeys.HEAD, head);
    }
    return new KeyspaceIndexes(head, extractors);
  }
}

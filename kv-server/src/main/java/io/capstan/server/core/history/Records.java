package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.util.Iterator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The records of one kind, keyspace and shard, sorted by key. */
public interface Records {
  /** Returns the record, or null if there is none. */
  <M extends MessageLite> @Nullable M get(ByteString key, Parser<M> parser);

  /**
   * Returns the records from {@code from} (inclusive) to {@code to} (exclusive). Changes made
   * during iteration may or may not be visible.
   *
   * @param step the number of records to read from disk at a time
   */
  <M extends MessageLite> Iterable<Keyed<M>> scan(
      ByteString from, ByteString to, int step, Parser<M> parser);

  /** Returns the first record in a range, or null if there is none. */
  default <M extends MessageLite> @Nullable Keyed<M> first(
      ByteString from, ByteString to, Parser<M> parser) {
    Iterator<Keyed<M>> found = scan(from, to, 1, parser).iterator();
    return found.hasNext() ? found.next() : null;
  }

  record Keyed<M>(ByteString key, M value) {}

  /** A receiver of changes to records. */
  interface Sink {
    void put(ByteString key, MessageLite value);

    void delete(ByteString key);
  }

  /** A generator of changes that are too many to hold on the heap. It may run more than once. */
  @FunctionalInterface
  interface Deferred {
    /** Generates the changes to records, and the keys of the plain rows to delete. */
    void writeTo(Sink records, Consumer<ByteString> deletedRows);
  }

  /** A mutable view of the records, including the changes made by earlier commands. */
  interface Writable extends Records, Sink {
    /**
     * Adds changes that are generated while the entry is stored, after all others and in the same
     * atomic write. Reads through this view never see them.
     */
    void defer(Deferred changes);

    /** Deletes a record whose size is known, which saves the store a lookup. */
    void delete(ByteString key, int bytes);

    /** Deletes all records with a prefix. They must not be accessed again in this entry. */
    void deletePrefix(ByteString prefix);
  }
}

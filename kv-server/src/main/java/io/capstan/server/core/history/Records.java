package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** The records of one keyspace's history in one shard, in the order of their keys. */
public interface Records {
  /** Null: there is none. */
  <M extends MessageLite> @Nullable M get(ByteString key, Parser<M> parser);

  /**
   * Those from one key up to another. What is changed meanwhile may show or not.
   *
   * @param step how many to read from the disk at a time
   */
  <M extends MessageLite> Iterable<Keyed<M>> scan(
      ByteString from, ByteString to, int step, Parser<M> parser);

  /** The first of those; null: there is none. */
  default <M extends MessageLite> @Nullable Keyed<M> first(
      ByteString from, ByteString to, Parser<M> parser) {
    Iterator<Keyed<M>> found = scan(from, to, 1, parser).iterator();
    return found.hasNext() ? found.next() : null;
  }

  /** A record under its key. */
  record Keyed<M>(ByteString key, M value) {}

  /** As a command sees and changes them, the changes of earlier commands included. */
  interface Writable extends Records {
    void put(ByteString key, MessageLite value);

    void delete(ByteString key);
  }
}

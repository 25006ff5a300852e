package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.ring.Token;
import java.util.List;

/**
 * The keys of the rows that make up one set or batch. Scans and batches are atomic only within a
 * shard, so a suffix places these rows in one slice, which no split divides.
 */
final class RelatedRows {
  private static final char SUFFIX = '~';

  private RelatedRows() {}

  static List<String> ofBatch(String key) {
    return List.of(inSliceOf(key, "#1"), inSliceOf(key, "#2"));
  }

  /** Returns the common prefix of a set's rows, of which there is one per element. */
  static String setPrefix(String key) {
    return key + "/";
  }

  /** Returns an element's row key. Only the keyspace {@code strong} is subject to splits. */
  static String ofElement(String keyspace, String key, String element) {
    return keyspace.equals("strong") ? inSliceOf(key, "/" + element) : setPrefix(key) + element;
  }

  /** Returns the element that a row of the set {@code key} stands for. */
  static String element(String key, String row) {
    int start = setPrefix(key).length();
    int end = row.indexOf(SUFFIX, start);
    return row.substring(start, end < 0 ? row.length() : end);
  }

  private static String inSliceOf(String key, String name) {
    int slice = Token.sliceOf(key.getBytes(UTF_8));
    for (int attempt = 0; ; attempt++) {
      String row = key + name + SUFFIX + attempt;
      if (Token.sliceOf(row.getBytes(UTF_8)) == slice) {
        return row;
      }
    }
  }
}

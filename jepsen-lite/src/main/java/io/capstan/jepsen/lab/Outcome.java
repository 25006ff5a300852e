package io.capstan.jepsen.lab;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of one seed.
 *
 * @param operations the number of requests or checked operations that the verdict is based on
 * @param verdict the verdict, as a single word
 * @param asExpected whether the verdict is the expected one, which is INVALID for a deliberately
 *     broken store
 * @param details additional values by name
 */
public record Outcome(
    long operations, String verdict, boolean asExpected, SortedMap<String, String> details) {
  public Outcome(long operations, String verdict, boolean asExpected, Map<String, String> details) {
    this(operations, verdict, asExpected, new TreeMap<>(details));
  }
}

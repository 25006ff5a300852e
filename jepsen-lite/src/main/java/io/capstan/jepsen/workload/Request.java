package io.capstan.jepsen.workload;

import org.jspecify.annotations.Nullable;

/**
 * A request from a process to the store under test. The operations are:
 *
 * <ul>
 *   <li>{@code read} key: returns the row's value, or null if there is none. The request's value is
 *       one of {@link Lane#LEVELS}, or null for the lane's default level.
 *   <li>{@code write} key value, and {@code delete} key, which is recorded as a write of null.
 *   <li>{@code cas} key {@code [from to]}: returns an OK with {@code false} if the comparison
 *       fails.
 *   <li>{@code increment} key delta: returns the new sum.
 *   <li>{@code add} key element: adds to a set, which a {@code read} returns as {@code [a b c]}.
 *   <li>{@code append} key element: appends to a list, which a {@code read} returns as {@code [a b
 *       c]}.
 *   <li>{@code write-all} key value: writes the value in one atomic batch to all rows that belong
 *       to the key (two or more, in one shard).
 *   <li>{@code read-all} key: reads those rows in one batch. Returns their common value, or null if
 *       they are absent. If they differ, returns all values as {@code [a b]}, which matches no
 *       write.
 *   <li>The operations of {@link Coordination}, {@link TransactionRequests}, {@link RangeRequests}
 *       and {@link LibraryRequests}.
 * </ul>
 *
 * <p>A collection or counter that was never modified may be read as null, or as {@code []} or
 * {@code 0} respectively.
 *
 * @param operation the operation name
 * @param key the key to operate on
 * @param value the argument described above, or null for none
 * @param node the node at which the client is located
 */
public record Request(String operation, String key, @Nullable String value, String node) {
  /** Returns a copy whose key is prefixed with the lane's name, so that lanes never share keys. */
  public Request prefixedWith(Lane lane) {
    return new Request(operation, lane.storedKey(key), value, node);
  }
}

package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The rows that a scan in a transaction asks for.
 *
 * @param limit the maximum number of rows, or 0 for no limit
 * @param pageRows the maximum number of rows per request
 * @param filter the subset of the keys, or null for all
 */
public record RangeQuery(
    TransactionRange range,
    long limit,
    int pageRows,
    boolean keysOnly,
    boolean reverse,
    @Nullable Filter filter) {

  /**
   * A subset of the keys.
   *
   * @param skip maps the bound of the unread keys to the one at which the scan may continue, or to
   *     empty if no match remains
   * @param sparse false if nearly all keys match
   */
  public record Filter(
      Predicate<ByteString> matches, UnaryOperator<ByteString> skip, boolean sparse) {}
}

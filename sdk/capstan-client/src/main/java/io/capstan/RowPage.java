package io.capstan;

import java.util.List;
import java.util.Optional;

/**
 * One page of a {@link RowRange} or an {@link IndexQuery}.
 *
 * @param items the entries or keys, in scan order
 * @param next the position to pass to {@link RowRange#from} or {@link IndexQuery#from} for the next
 *     page, or empty at the end. It is URL-safe text, and it contains the last key unencrypted,
 *     with that row's indexed fields. The next page may turn out to be empty.
 * @param <T> the type of entries or keys
 */
public record RowPage<T>(List<T> items, Optional<String> next) {
  /** Creates a page with an unmodifiable copy of the items. */
  public RowPage {
    items = List.copyOf(items);
  }
}

package io.capstan.spring.cache;

import io.capstan.spring.codec.KeyForm;
import io.capstan.spring.codec.KeyText;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one cache key.
 *
 * <p>If equal keys may have different rows, they share a guard: a row that names the only one of
 * them whose entry is valid. A put claims the guard, and an eviction blanks it. Without a guard, an
 * entry is valid, because release 4 wrote none.
 *
 * @param row the row with the value
 * @param guard the guard's row, if the key needs one
 * @param exact a text that only equal keys share
 * @param formerRow the row that release 4 uses for the key, if that is another one
 */
record Address(String row, @Nullable String guard, String exact, @Nullable String formerRow) {
  static Address of(String prefix, KeyForm form) {
    String guard = form.group().equals(form.exact()) ? null : prefix + "~" + form.group();
    return new Address(prefix + form.text(), guard, form.exact(), null);
  }

  /** Adds the row of release 4, which only writes need. */
  Address withFormerRow(String prefix, Object key) {
    try {
      String former = prefix + KeyText.of(key);
      return former.equals(row) ? this : new Address(row, guard, exact, former);
    } catch (RuntimeException refusedByRelease4) {
      return this;
    }
  }

  /** Returns the row that all equal keys share. */
  String sharedRow() {
    return guard == null ? row : guard;
  }

  /** Returns the value of a guard that names this key. */
  byte[] claim() {
    return exact.getBytes(StandardCharsets.UTF_8);
  }
}

package io.capstan.spring.cache;

import io.capstan.spring.codec.KeyForm;
import io.capstan.spring.codec.KeyText;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one cache key.
 *
 * @param row the row with the value
 * @param guard the row that equal keys share if they may have different rows; see {@link Guards}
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

  /** Returns whether the keys are known to be equal. Unequal keys can have the same guard. */
  boolean hasKeyOf(Address other) {
    return exact.equals(other.exact);
  }

  /** Returns the text by which a guard names this key. */
  String claim() {
    return KeyText.sha256(exact);
  }
}

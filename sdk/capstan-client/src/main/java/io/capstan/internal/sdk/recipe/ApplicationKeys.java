package io.capstan.internal.sdk.recipe;

import com.google.protobuf.ByteString;
import io.capstan.client.KeyFilter;
import io.capstan.v1.Change;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys that scans and watches deliver: all but those of a recipe's rows. An application may
 * itself use a key such as {@code {loan}rate}, so such a key is omitted only if the codec cannot
 * decode it. The keys of a rate limiter's buckets, and of a lock or election without history, are
 * reserved.
 */
public record ApplicationKeys(Function<byte[], ?> decoder) implements KeyFilter {
  private static final Pattern RECIPE =
      Pattern.compile(
          "\\{[^}]++}(rate/buckets|rate|queue|(?:lock|election|queue)/.*)", Pattern.DOTALL);
  private static final Set<String> RESERVED =
      Set.of(
          "rate/buckets",
          "lock/capstan.holder",
          "lock/capstan.alive",
          "election/capstan.holder",
          "election/capstan.alive");

  @Override
  public boolean matches(ByteString key) {
    if (key.isEmpty() || key.byteAt(0) != '{') {
      return true;
    }
    Matcher recipe = RECIPE.matcher(key.toStringUtf8());
    return !recipe.matches() || (!RESERVED.contains(recipe.group(1)) && canDecode(key));
  }

  private boolean canDecode(ByteString key) {
    try {
      var unused = decoder.apply(key.toByteArray());
      return true;
    } catch (RuntimeException e) {
      return false;
    }
  }

  @Override
  public ByteString skip(ByteString bound, boolean reverse) {
    return bound;
  }

  @Override
  public boolean isSparse() {
    return false;
  }

  public List<Change> select(List<Change> changes) {
    return changes.stream().filter(change -> matches(change.getKey())).toList();
  }
}

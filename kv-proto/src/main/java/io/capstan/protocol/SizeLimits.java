package io.capstan.protocol;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Keyspace;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The thresholds of a keyspace's {@code max_bytes}, and the error of a write beyond it. */
public final class SizeLimits {
  private static final int RESUME_PERCENT = 90;

  /** Identifies the refusal to the clients of all languages, so it must never change. */
  private static final String MARKER = "is over its size limit";

  private static final Pattern SUBJECT = Pattern.compile("keyspace '([\\w.-]+)' " + MARKER);

  private SizeLimits() {}

  /** Returns the next value of {@code over_limit} for a keyspace that has a limit. */
  public static boolean isOver(Keyspace keyspace, long bytes) {
    long max = keyspace.getOptions().getMaxBytes();
    return keyspace.getOverLimit() ? bytes * 100 >= max * RESUME_PERCENT : bytes > max;
  }

  /** Returns the exact limit with a unit, such as {@code 2MiB} or {@code 10 B}. */
  public static String limitText(Keyspace keyspace) {
    String text = OptionType.SIZE.text(keyspace.getOptions().getMaxBytes());
    return text.endsWith("B") ? text : text + " B";
  }

  /** Returns the keyspace that the message of a {@link #refusal} names. */
  public static Optional<String> keyspaceOf(CapstanException refusal) {
    return SUBJECT
        .matcher(refusal.error().getMessage())
        .results()
        .map(found -> found.group(1))
        .findFirst();
  }

  /** Describes a keyspace that is over its limit, with the remedies. */
  public static String describe(Keyspace keyspace) {
    return "keyspace '%s' %s of %s, and refuses writes that add data; delete rows until it is below %d%% of that, or raise the limit: kv keyspace alter %s --max-bytes SIZE"
        .formatted(
            keyspace.getName(), MARKER, limitText(keyspace), RESUME_PERCENT, keyspace.getName());
  }

  public static CapstanException refusal(Keyspace keyspace) {
    return CapstanException.of(Failure.LIMIT_EXCEEDED, describe(keyspace));
  }

  /**
   * Returns true if a failure is a {@link #refusal}. Unlike other errors with its code, that is not
   * the request's fault, and the same write can succeed later.
   */
  public static boolean isRefusal(CapstanException failure) {
    return isRefusal(failure.failure(), failure.error().getMessage());
  }

  /** Works like {@link #isRefusal(CapstanException)} for a translated exception. */
  public static boolean isRefusal(Failure code, @Nullable String message) {
    return code == Failure.LIMIT_EXCEEDED && message != null && message.contains(MARKER);
  }
}

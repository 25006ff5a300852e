package io.capstan.protocol;

import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The type of a {@link KeyspaceOption}, which determines how its values are parsed and printed.
 * Every value is handled as a {@code long}: a switch is 0 or 1, and a constant is its number.
 */
public enum OptionType {
  /** A {@code bool}. */
  SWITCH,
  MODE,
  LEVEL,
  QUORUM,
  /** A {@code uint32} without a unit. */
  COUNT,
  /** A {@code uint32} of bytes, which is printed as a number. */
  BYTES,
  /** A {@code uint32} of milliseconds, which is printed as a number. */
  MILLIS,
  /** A {@code uint64} of bytes, which is printed with a unit. */
  SIZE,
  /** A {@code uint64} of milliseconds, which is printed with a unit, or as {@code off} if 0. */
  PERIOD,
  /** The {@code Retention} of history. Its value is 1 if the message is present. */
  RETENTION;

  // The constants that a user can choose.
  public static final Set<Mode> MODES =
      Collections.unmodifiableSet(EnumSet.of(Mode.MODE_STRONG, Mode.MODE_EVENTUAL));
  public static final Set<Level> LEVELS =
      Collections.unmodifiableSet(
          EnumSet.of(Level.LEVEL_STRONG, Level.LEVEL_SESSION, Level.LEVEL_EVENTUAL));
  public static final Set<Quorum> QUORUMS =
      Collections.unmodifiableSet(EnumSet.range(Quorum.QUORUM_ONE, Quorum.QUORUM_EACH_MAJORITY));

  /** Formats a value as the argument of its flag. */
  public String text(long value) {
    return switch (this) {
      case SWITCH, RETENTION -> Boolean.toString(value != 0);
      case MODE -> word(Mode.forNumber((int) value));
      case LEVEL -> word(Level.forNumber((int) value));
      case QUORUM -> word(Quorum.forNumber((int) value));
      case COUNT, BYTES, MILLIS -> Integer.toUnsignedString((int) value);
      case SIZE -> value == 0 ? "0" : FeedOptions.bytesText(value);
      case PERIOD -> FeedOptions.retentionText(value);
    };
  }

  /** Returns a value as a JSON scalar: a boolean, a string or a number. */
  public Object json(long value) {
    return switch (this) {
      case SWITCH, RETENTION -> Boolean.valueOf(value != 0);
      case MODE, LEVEL, QUORUM -> text(value);
      case COUNT, BYTES, MILLIS, SIZE, PERIOD -> Long.valueOf(value);
    };
  }

  private static String word(@Nullable Enum<?> constant) {
    String name = constant == null ? "UNRECOGNIZED" : constant.name();
    return name.substring(name.indexOf('_') + 1).replace('_', '-').toLowerCase(Locale.ROOT);
  }
}

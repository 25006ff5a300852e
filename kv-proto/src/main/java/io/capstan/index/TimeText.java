package io.capstan.index;

import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * The normalization of ISO 8601 times, whose text does not sort correctly if offsets or precisions
 * differ. A time with an offset becomes the text of its instant in a tuple key: UTC, with nine
 * fraction digits. A time without one gets the same form, but no Z. A space after the date, as SQL
 * and Python write it, is equivalent to the T.
 */
final class TimeText {
  private static final int SHORTEST = "2026-03-05 ".length();
  private static final int DAY_SECONDS = 86_400;
  private static final int DAYS_IN_400_YEARS = 146_097;

  /** The days from 0000-03-01, on which a cycle of 400 years begins, to 1970-01-01. */
  private static final int EPOCH_DAY = 719_468;

  private static final long YEAR_0 = epochDay(0, 1, 1) * DAY_SECONDS;
  private static final long YEAR_10000 = epochDay(10_000, 1, 1) * DAY_SECONDS;

  private final byte[] text;
  private int offset;
  private boolean valid = true;
  private long seconds;
  private int nanos;
  private boolean zoned;

  private TimeText(byte[] text) {
    this.text = text;
  }

  /** Returns the normal form of a time. Any other text only passes through {@link #withT}. */
  static byte[] normalize(byte[] text) {
    if (text.length < SHORTEST || text[0] > '9') {
      return text;
    }
    var time = new TimeText(text);
    return time.parse() ? time.format() : withT(text);
  }

  /**
   * Replaces a space after a leading date with T, whatever follows. Partial times, and times in
   * forms that are not parsed, then sort among the others, and a text's prefixes still match it.
   */
  static byte[] withT(byte[] text) {
    var time = new TimeText(text);
    time.date();
    if (!time.valid || !time.take(' ')) {
      return text;
    }
    byte[] changed = text.clone();
    changed[time.offset - 1] = 'T';
    return changed;
  }

  /** Returns true if the text is a time with Z or another offset. */
  static boolean isInstant(byte[] text) {
    var time = new TimeText(text);
    return time.parse() && time.zoned;
  }

  private boolean parse() {
    seconds = date() * DAY_SECONDS;
    valid &= take('T') || take(' ');
    seconds += twoDigits(0, 23) * 3600L;
    expect(':');
    seconds += twoDigits(0, 59) * 60L;
    if (take(':')) {
      seconds += twoDigits(0, 59);
      nanos = take('.') ? fraction() : 0;
    }
    zoned = offset < text.length;
    if (zoned) {
      seconds -= take('Z') ? 0 : offsetSeconds();
      skipZoneName();
    }
    return valid && offset == text.length;
  }

  /** Reads a date, and returns its days since 1970. A year with a sign has 4 to 10 digits. */
  private long date() {
    boolean negative = take('-');
    int digitsMax = negative || take('+') ? 10 : 4;
    int start = offset;
    long year = 0;
    while (offset - start < digitsMax && atDigit()) {
      year = year * 10 + (text[offset++] - '0');
    }
    valid &= offset - start >= 4;
    year = negative ? -year : year;
    expect('-');
    int month = twoDigits(1, 12);
    expect('-');
    return epochDay(year, month, twoDigits(1, daysIn(year, month)));
  }

  /** Reads a fraction of a second, and drops the digits after the ninth. */
  private int fraction() {
    valid &= atDigit();
    int fraction = 0;
    for (int unit = 100_000_000; atDigit(); unit /= 10) {
      fraction += unit * (text[offset++] - '0');
    }
    return fraction;
  }

  /** Reads an offset of the form +01, +0130, +01:30 or +01:30:15. */
  private int offsetSeconds() {
    boolean negative = take('-');
    valid &= negative || take('+');
    int total = twoDigits(0, 23) * 3600;
    if (take(':')) {
      total += twoDigits(0, 59) * 60;
      total += take(':') ? twoDigits(0, 59) : 0;
    } else if (atDigit()) {
      total += twoDigits(0, 59) * 60;
    }
    return negative ? -total : total;
  }

  /** Skips a name such as [Europe/Paris]. The offset before it already determines the instant. */
  private void skipZoneName() {
    if (take('[')) {
      int start = offset;
      while (offset < text.length && text[offset] > ' ' && text[offset] != ']') {
        offset++;
      }
      valid &= offset > start;
      expect(']');
    }
  }

  private int twoDigits(int min, int max) {
    int value = 0;
    for (int i = 0; i < 2; i++) {
      valid &= atDigit();
      value = valid ? value * 10 + (text[offset++] - '0') : min;
    }
    valid &= value >= min && value <= max;
    return value;
  }

  private boolean atDigit() {
    return JsonTokens.isDigit(JsonTokens.at(text, offset));
  }

  private void expect(char expected) {
    valid &= take(expected);
  }

  private boolean take(char expected) {
    boolean found = JsonTokens.at(text, offset) == expected;
    offset += found ? 1 : 0;
    return found;
  }

  /** Writes years without four digits as seconds, which sort before or after all other times. */
  private byte[] format() {
    if (seconds >= YEAR_0 && seconds < YEAR_10000) {
      return formatCalendar();
    }
    boolean early = seconds < YEAR_0;
    byte[] out = ((early ? "-~" : "~") + "0000000000000000000.000000000").getBytes(US_ASCII);
    putNumber(out, out.length - 10, early ? seconds - Long.MIN_VALUE : seconds);
    putNumber(out, out.length, nanos);
    return out;
  }

  /** The inverse of {@link #epochDay}. */
  private byte[] formatCalendar() {
    long days = Math.floorDiv(seconds, DAY_SECONDS) + EPOCH_DAY;
    int ofCycle = Math.floorMod(days, DAYS_IN_400_YEARS);
    int years = (ofCycle - ofCycle / 1460 + ofCycle / 36_524 - ofCycle / 146_096) / 365;
    int ofYear = ofCycle - (365 * years + years / 4 - years / 100);
    int months = (5 * ofYear + 2) / 153;
    int time = Math.floorMod(seconds, DAY_SECONDS);
    byte[] out =
        (zoned ? "0000-00-00T00:00:00.000000000Z" : "0000-00-00T00:00:00.000000000")
            .getBytes(US_ASCII);
    putNumber(out, 4, Math.floorDiv(days, DAYS_IN_400_YEARS) * 400 + years + months / 10);
    putNumber(out, 7, (months + 2) % 12 + 1);
    putNumber(out, 10, ofYear - (153 * months + 2) / 5 + 1);
    putNumber(out, 13, time / 3600);
    putNumber(out, 16, time / 60 % 60);
    putNumber(out, 19, time % 60);
    putNumber(out, 29, nanos);
    return out;
  }

  /** Overwrites the zeros before {@code end} with the digits of a number that is not negative. */
  private static void putNumber(byte[] out, int end, long number) {
    int i = end;
    for (long rest = number; rest > 0; rest /= 10) {
      out[--i] = (byte) ('0' + rest % 10);
    }
  }

  /** Counts days in the Gregorian calendar, with years that begin in March and end in leap days. */
  private static long epochDay(long year, int month, int day) {
    long marchYear = month <= 2 ? year - 1 : year;
    int years = Math.floorMod(marchYear, 400);
    int ofYear = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    int ofCycle = 365 * years + years / 4 - years / 100 + ofYear;
    return Math.floorDiv(marchYear, 400) * DAYS_IN_400_YEARS + ofCycle - EPOCH_DAY;
  }

  private static int daysIn(long year, int month) {
    return switch (month) {
      case 2 -> year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28;
      case 4, 6, 9, 11 -> 30;
      default -> 31;
    };
  }
}

package io.capstan;

import static io.capstan.ring.KeyRanges.ORDER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.ScanRange;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.PartKey;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Compares skip scans, with pages of one row, with a filter over all rows. */
class DecimalRangeTest {
  private final NavigableMap<ByteString, Long> rows = new TreeMap<>(ORDER);
  private int rowsRead;

  @Test
  void aSkipScanFindsExactlyTheRowsWithinTheBounds() {
    Random random = new Random(1);
    long[] numbers =
        LongStream.concat(
                LongStream.of(Long.MIN_VALUE, Long.MAX_VALUE, -10, -9, -1, 0, 9, 10, 99, 100),
                LongStream.generate(() -> random.nextLong() >> random.nextInt(64)).limit(20))
            .toArray();
    for (long number : numbers) {
      rows.put(text(number), number);
      rows.put(new PartKey(text(number), PartKey.Kind.VALUE, ByteString.EMPTY, 1).row(), number);
    }
    for (int trial = 0; trial < 200; trial++) {
      long start = numbers[random.nextInt(numbers.length)];
      long end = numbers[random.nextInt(numbers.length)];
      NavigableMap<ByteString, Long> within = new TreeMap<>(rows);
      within.values().removeIf(number -> number < start || number >= end);
      assertEquals(within.keySet(), scan(start, end, random.nextBoolean()), start + " to " + end);
    }
  }

  @Test
  void aNarrowRangeSkipsTheLongerNumbersBetweenItsKeys() {
    LongStream.range(0, 5000).forEach(number -> rows.put(text(number), number));

    assertEquals(2, scan(1, 3, false).size());
    assertEquals(2, scan(1, 3, true).size());
    assertTrue(rowsRead <= 8, "rows read: " + rowsRead);
  }

  @Test
  void otherSpellingsOfANumberAreOtherKeys() {
    for (String key : List.of("07", "+7", "7a", "-0", "99999999999999999999")) {
      assertFalse(new DecimalRange(-9, 9).matches(ByteString.copyFromUtf8(key)), key);
    }
  }

  @Test
  void aCodecThatPadsKeepsItsByteRange() {
    Codec<Long> padded =
        Codec.of(number -> "%02d".formatted(number).getBytes(UTF_8), Codec.number()::decode);

    assertEquals(Optional.empty(), DecimalRange.of(padded, 5L, 20L));
    assertEquals(Optional.empty(), DecimalRange.of(padded, -5L, 20L));
  }

  private NavigableSet<ByteString> scan(long start, long end, boolean reverse) {
    DecimalRange range = new DecimalRange(start, end);
    ScanRange span = range.span();
    NavigableSet<ByteString> found = new TreeSet<>(ORDER);
    ByteString bound = reverse ? span.end() : span.start();
    while (!bound.isEmpty()) {
      ByteString key = reverse ? rows.lowerKey(bound) : rows.ceilingKey(bound);
      if (key == null
          || ORDER.compare(key, span.start()) < 0
          || ORDER.compare(key, span.end()) >= 0) {
        break;
      }
      rowsRead++;
      if (range.matches(key)) {
        assertTrue(found.add(key));
      }
      bound = range.skip(reverse ? key : KeyRanges.successor(key), reverse);
    }
    return found;
  }

  private static ByteString text(long number) {
    return ByteString.copyFromUtf8(Long.toString(number));
  }
}

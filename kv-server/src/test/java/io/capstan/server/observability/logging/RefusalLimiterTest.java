package io.capstan.server.observability.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RefusalLimiterTest {
  private static final int LINES_MAX = 1_000;
  private static final Pattern COUNT = Pattern.compile("\\((\\d+) times in the minute before\\)$");

  private final List<String> lines = new ArrayList<>();
  private final RefusalLimiter limiter = new RefusalLimiter(LINES_MAX, lines::add);

  @Test
  void repetitionsAreCountedEvenIfNoRefusalFollows() {
    limiter.record("ann", "x");
    limiter.record("ann", "x");
    limiter.endWindow();
    limiter.endWindow();

    assertEquals(
        List.of("refused: ann: x", "refused: ann: x (2 times in the minute before)"), lines);
  }

  @Test
  void oneCallerCannotHideAnother() {
    for (int i = 0; i < 5_000; i++) {
      limiter.record("ann", "x" + i);
    }
    limiter.record("bob", "y");

    assertTrue(lines.contains("refused: bob: y"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30, 5_000})
  void aFloodIsBoundedAndEveryRefusalIsCounted(int callers) {
    Random random = new Random(callers);
    for (int i = 0; i < 50_000; i++) {
      limiter.record("user" + random.nextInt(callers), "x" + random.nextInt(300));
    }
    limiter.stop();
    assertTrue(lines.size() <= 3 * LINES_MAX + 1);
    limiter.record("late", "x");
    limiter.record("late", "x");

    assertEquals(50_002, lines.stream().mapToLong(RefusalLimiterTest::refusalsIn).sum());
  }

  private static long refusalsIn(String line) {
    Matcher count = COUNT.matcher(line);
    // The count of a listed refusal includes the occurrence that has its own line.
    return count.find() ? Long.parseLong(count.group(1)) - (line.contains("too many") ? 0 : 1) : 1;
  }
}

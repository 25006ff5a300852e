package io.capstan.tuple;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class TupleNotationTest {
  @Test
  void componentsArePrintedAsInJava() {
    assertEquals("(acme, web app, 1)", readable(0, "acme", "web app", 1L));
    assertEquals("(1.5, 1970-01-01T00:00:00Z)", readable(0, 1.5, Instant.EPOCH));
  }

  @Test
  void bracesSurroundTheHashTag() {
    assertEquals("({a, b}, c)", readable(2, "a", "b", "c"));
    assertEquals("({a, ...})", readable(2, "a"));
  }

  @Test
  void ambiguousOrInvisibleTextIsQuoted() {
    assertEquals("(\"1\", \"a, b\", \"\", \" a\")", readable(0, "1", "a, b", "", " a"));
    assertEquals("(\"a\\n\", \"\\u202e\")", readable(0, "a\n", Character.toString(0x202e)));
  }

  private static String readable(int tagged, Object... components) {
    return TupleNotation.readable(new Tuple(List.of(components), tagged));
  }
}

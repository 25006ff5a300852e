package io.capstan.ycsb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FieldsTest {
  @Test
  void fieldsRoundTrip() {
    Map<String, byte[]> fields =
        Fields.decode(Fields.encode(Map.of("é", new byte[] {0, -1}, "empty", new byte[0])));
    assertEquals(Set.of("é", "empty"), fields.keySet());
    assertArrayEquals(new byte[] {0, -1}, fields.get("é"));
    assertArrayEquals(new byte[0], fields.get("empty"));
  }

  @Test
  void anUpdateKeepsTheOtherFields() {
    byte[] row = Fields.encode(Map.of("kept", new byte[] {1}, "changed", new byte[] {2}));
    Map<String, byte[]> fields = Fields.decode(Fields.with(row, Map.of("changed", new byte[] {3})));
    assertEquals(Set.of("kept", "changed"), fields.keySet());
    assertArrayEquals(new byte[] {1}, fields.get("kept"));
    assertArrayEquals(new byte[] {3}, fields.get("changed"));
  }

  @Test
  void malformedRowsAreRefused() {
    for (String row : List.of("x", "hello, world", "\0\0\0\1a")) {
      assertThrows(IllegalArgumentException.class, () -> Fields.decode(row.getBytes(UTF_8)), row);
    }
  }
}

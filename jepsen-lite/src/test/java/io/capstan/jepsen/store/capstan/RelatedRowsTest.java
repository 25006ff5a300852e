package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.ring.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RelatedRowsTest {
  @Test
  void noSplitSeparatesTheRowsOfAKey() {
    List<String> rows = new ArrayList<>(RelatedRows.ofBatch("k"));
    IntStream.range(0, 20)
        .forEach(element -> rows.add(RelatedRows.ofElement("strong", "k", "" + element)));

    assertEquals(22, Set.copyOf(rows).size());
    assertEquals(
        1, rows.stream().map(row -> Token.sliceOf(row.getBytes(UTF_8))).distinct().count());
  }

  @Test
  void anElementIsRecoveredFromItsRow() {
    for (String keyspace : List.of("strong", "eventual")) {
      assertEquals(
          "17", RelatedRows.element("a~/k", RelatedRows.ofElement(keyspace, "a~/k", "17")));
    }
  }
}

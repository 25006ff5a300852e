package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZonedDateTime;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests calls that compare bytes, on JSON that release 4 stored with Jackson 2's time module. */
@SharedNode
class JsonUpgradeTest {
  private static final String CRDTS = "json-upgrade";
  private static final LocalDate DAY = LocalDate.of(2027, 3, 1);
  private static final ZonedDateTime PARIS =
      ZonedDateTime.parse("2027-03-01T00:30+01:00[Europe/Paris]");

  private static Capstan client;

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    client.keyspaces().ensure(KeyspaceSpec.eventual(CRDTS).siblings());
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private static <T> Codec<T> ofRelease4(Class<T> type) {
    return JsonCodec.of(type, new ObjectMapper().findAndRegisterModules());
  }

  @Test
  void keysAndFieldsAreFound() {
    var old = client.keyspace(CRDTS, ofRelease4(LocalDate.class), Codec.utf8());
    old.maps(ofRelease4(LocalDate.class)).put(DAY, DAY, "old");
    var rows = client.keyspace(CRDTS, Codec.json(LocalDate.class), Codec.utf8());
    assertEquals(Optional.of("old"), rows.maps(Codec.json(LocalDate.class)).get(DAY, DAY));
  }

  @Test
  void bothReleasesShareAnElement() {
    var old = client.keyspace(CRDTS, Codec.utf8(), ofRelease4(LocalDate.class)).sets();
    var sets = client.keyspace(CRDTS, Codec.utf8(), Codec.json(LocalDate.class)).sets();
    sets.add("days", DAY);
    assertTrue(old.contains("days", DAY));
    assertTrue(sets.remove("days", DAY));
    assertEquals(Set.of(), old.get("days"));
  }

  @Test
  void anElementKeepsItsZoneAndOneThatLostItIsFound() {
    var old = client.keyspace(CRDTS, Codec.utf8(), ofRelease4(ZonedDateTime.class)).sets();
    var sets = client.keyspace(CRDTS, Codec.utf8(), Codec.json(ZonedDateTime.class)).sets();
    sets.add("new", PARIS);
    assertEquals(Set.of(PARIS), sets.get("new"));
    old.add("old", PARIS);
    assertTrue(sets.contains("old", PARIS));
    sets.add("old", PARIS);
    assertTrue(sets.remove("old", PARIS));
    assertEquals(Set.of(), sets.get("old"));
  }

  @Test
  void aConditionMatchesTheValueThatWasPut() {
    var old = client.keyspace("strong", Codec.utf8(), ofRelease4(ZonedDateTime.class));
    var rows = client.keyspace("strong", Codec.utf8(), Codec.json(ZonedDateTime.class));
    old.put(CRDTS, PARIS);
    assertFalse(rows.replaceValue(CRDTS, PARIS.plusDays(1), PARIS).applied());
    assertTrue(rows.replaceValue(CRDTS, PARIS, PARIS.plusDays(1)).applied());
    old.put(CRDTS, PARIS);
    assertTrue(rows.deleteValue(CRDTS, rows.get(CRDTS).orElseThrow()).applied());
  }
}

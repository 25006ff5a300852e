package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Level;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the applications on a running cluster. Two clients stand in for two processes. */
class ApplicationsTest {
  private final String[] seeds = Seeds.get();
  private final Capstan one = Capstan.open(seeds);
  private final Capstan other = Capstan.open(seeds);
  private final String user = UUID.randomUUID().toString();

  @AfterEach
  void close() {
    one.close();
    other.close();
  }

  @Test
  void concurrentTransfersNeitherLoseMoneyNorOverdraw() {
    Bank.main(seeds);
    List<Bank> banks =
        Stream.of(one, other)
            .map(
                client -> new Bank(client, client.keyspace("strong", Codec.utf8(), Codec.number())))
            .toList();
    assertEquals(
        3,
        IntStream.range(0, 8)
            .parallel()
            .filter(i -> banks.get(i % 2).transfer("ann", "bob", 10))
            .count());
    assertEquals(
        Map.of("ann", 0L, "bob", 100L),
        banks.get(0).accounts().at(Level.STRONG).getAll(List.of("ann", "bob")));
  }

  @Test
  void theLimitHoldsOverAllProcesses() {
    List<RateLimiter> limiters = List.of(new RateLimiter(one, 5), new RateLimiter(other, 5));
    assertEquals(5, IntStream.range(0, 20).filter(i -> limiters.get(i % 2).allows(user)).count());
  }

  @Test
  void aChangeIsSeenByTheProcessThatServesTheNextRequest() {
    Map<String, String> database = new ConcurrentHashMap<>(Map.of(user, "as in the database"));
    ProfileCache here = new ProfileCache(one, database);
    ProfileCache there = new ProfileCache(other, database);
    ProfileCache.Page page = here.show(user, null);
    assertEquals("as in the database", page.profile());
    for (int i = 0; i < 20; i++) {
      page = here.change(user, "changed " + i, page.cookie());
      page = there.show(user, page.cookie());
      assertEquals("changed " + i, page.profile());
    }
    assertTrue(page.cookie().length() < 3000);
  }
}

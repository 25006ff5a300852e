package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Capstan;
import io.capstan.Keyspace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Needs: kv keyspace create coordination --history 10m */
class RecipesTest {
  private final Capstan client = Capstan.open(Seeds.get());
  private final Keyspace<String, String> coordination = client.keyspace("coordination");

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void invoicesHaveNumbersWithoutGaps() {
    Billing billing = new Billing(coordination, new Billing.Ledger());

    List<Long> numbers =
        IntStream.range(0, 6).parallel().mapToObj(i -> billing.invoice()).sorted().toList();

    assertEquals(List.of(1L, 2L, 3L, 4L, 5L, 6L), numbers);
  }

  @Test
  void aSchedulerLeadsWhileItRuns() {
    Scheduler scheduler = new Scheduler(coordination);
    List<Optional<String>> leaders = new ArrayList<>();

    scheduler.run("host-a", token -> !leaders.add(scheduler.leader()));

    assertEquals(List.of(Optional.of("host-a")), leaders);
    assertEquals(Optional.empty(), scheduler.leader());
  }

  @Test
  void aMailIsSent() {
    Mailer mailer = new Mailer(coordination);
    List<String> sent = new ArrayList<>();
    mailer.post("order 1042");

    assertTrue(mailer.sendOne(sent::add, Duration.ZERO));

    assertEquals(List.of("order 1042"), sent);
    assertFalse(mailer.sendOne(sent::add, Duration.ZERO));
  }

  @Test
  void theEleventhCallOfAnHourIsRefused() {
    PartnerApi partner = new PartnerApi(coordination, "partner-" + UUID.randomUUID());

    assertEquals(10, IntStream.range(0, 11).filter(i -> partner.call(() -> i).isPresent()).count());
  }
}

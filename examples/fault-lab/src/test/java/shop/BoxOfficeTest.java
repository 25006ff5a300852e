package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.Capstan;
import io.capstan.test.ApplicationHistory;
import io.capstan.test.CapstanCluster;
import io.capstan.test.TestCluster;
import io.capstan.test.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Two processes sell the same seats, while the node that one of them prefers is cut off. */
@CapstanCluster
class BoxOfficeTest {
  private final ApplicationHistory seats = ApplicationHistory.ofMutexes();

  /** A booking strategy. */
  private interface Sale {
    boolean book(BoxOffice office, String seat, String person);
  }

  @Test
  void twoPeopleCannotHaveOneSeat(TestCluster cluster) {
    sell(cluster, "balcony", BoxOffice::book);
    seats.assertValid();
  }

  @Test
  void anUnsafeBookingSellsASeatTwice(TestCluster cluster) {
    sell(cluster, "stalls", BoxOffice::bookInHaste);
    Verdict verdict = seats.check();
    assertEquals(Verdict.Kind.INVALID, verdict.kind(), verdict.reason());
    System.out.println(verdict.reason());
  }

  private void sell(TestCluster cluster, String block, Sale sale) {
    String away = cluster.followers("strong").get(0);
    try (Capstan anns = client(cluster, cluster.leader("strong"));
        Capstan bobs = client(cluster, away)) {
      cluster.cutOff(away);
      for (int row = 1; row <= 3; row++) {
        book(sale, new BoxOffice(anns), block + " " + row, "Ann");
        book(sale, new BoxOffice(bobs), block + " " + row, "Bob");
      }
    }
  }

  /** Books a seat, and records the attempt as the acquisition of a mutex. */
  private void book(Sale sale, BoxOffice office, String seat, String person) {
    ApplicationHistory.Attempt attempt = seats.invoke("acquire", seat, person);
    if (sale.book(office, seat, person)) {
      attempt.ok();
    } else {
      attempt.fail();
    }
  }

  private static Capstan client(TestCluster cluster, String preferred) {
    return Capstan.builder()
        .seeds(cluster.seeds())
        .prefer(preferred)
        .deadline(Duration.ofMinutes(1))
        .build();
  }
}

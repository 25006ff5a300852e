package shop;

import io.capstan.Election;
import io.capstan.Hold;
import io.capstan.Keyspace;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongPredicate;

/** Runs in several processes, of which one at a time starts the jobs. */
public final class Scheduler {
  private final Election<String> election;

  public Scheduler(Keyspace<String, String> coordination) {
    this.election = coordination.election("scheduler", Duration.ofSeconds(10));
  }

  /**
   * Waits to lead, and does rounds while it leads.
   *
   * @param round gets the fencing token; false: there is no more to do
   */
  public void run(String address, LongPredicate round) {
    boolean more = true;
    while (more) {
      try (Hold office = election.campaign(address)) {
        while (more && office.isHeld()) {
          more = round.test(office.token());
        }
      }
    }
  }

  /** Where to send new jobs. */
  public Optional<String> leader() {
    return election.leader().map(Election.Leader::value);
  }
}

package shop;

import io.capstan.Election;
import io.capstan.Hold;
import io.capstan.Keyspace;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongPredicate;

/** A job scheduler that runs in several processes, of which only the elected leader starts jobs. */
public final class Scheduler {
  private final Election<String> election;

  public Scheduler(Keyspace<String, String> coordination) {
    this.election = coordination.election("scheduler", Duration.ofSeconds(10));
  }

  /**
   * Waits for leadership, and runs rounds while this process is the leader.
   *
   * @param round receives the fencing token, and returns false when there is no more work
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

  /** Returns the address of the current leader, to which new jobs should be sent. */
  public Optional<String> leader() {
    return election.leader().map(Election.Leader::value);
  }
}

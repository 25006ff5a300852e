package shop;

import io.capstan.Keyspace;
import io.capstan.WorkQueue;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Sends each mail at least once, also when a process dies with one in its hands. */
public final class Mailer {
  private final WorkQueue<String> queue;

  public Mailer(Keyspace<String, String> coordination) {
    this.queue = coordination.queue("mail");
  }

  public void post(String mail) {
    queue.add(mail);
  }

  /** False: no mail came in that time. One whose sending throws is tried again after a minute. */
  public boolean sendOne(Consumer<String> send, Duration wait) {
    Optional<WorkQueue<String>.Taken> mail = queue.take(Duration.ofMinutes(1), wait);
    mail.ifPresent(
        taken -> {
          send.accept(taken.value());
          taken.done();
        });
    return mail.isPresent();
  }
}

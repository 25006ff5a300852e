package shop;

import io.capstan.Keyspace;
import io.capstan.WorkQueue;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** A mailer that sends each message at least once, even if a process dies while sending it. */
public final class Mailer {
  private final WorkQueue<String> queue;

  public Mailer(Keyspace<String, String> coordination) {
    this.queue = coordination.queue("mail");
  }

  public void post(String mail) {
    queue.add(mail);
  }

  /**
   * Sends one message, or returns false if none arrives in time. If sending throws, the message is
   * retried after a minute.
   */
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

package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.checker.run.Retries;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.workload.Reply;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * Increments over HTTP that are retried after an unknown outcome, at most once per node. All
 * attempts are one operation of the history, so a duplicate violates the counter's guarantees.
 *
 * @param keyed whether the attempts share an idempotency key, or have none
 */
record HttpIncrements(
    HttpSession session, List<String> nodes, boolean keyed, RandomGenerator random) {
  /**
   * Faults rarely lose the response to an applied write. One in this many first attempts is
   * therefore abandoned in flight, and races with its retry.
   */
  private static final int ABANDONED_ONE_IN = 5;

  Reply increment(String node, String encodedKey, String delta) {
    String id = new UUID(random.nextLong(), random.nextLong()).toString();
    Function<String, HttpRequest.Builder> requestTo =
        target -> {
          HttpRequest.Builder request =
              session
                  .request(target, "increment/" + encodedKey, "by=" + delta)
                  .POST(BodyPublishers.noBody());
          return keyed ? request.header("Idempotency-Key", id) : request;
        };
    if (random.nextInt(ABANDONED_ONE_IN) == 0) {
      session.abandon(requestTo.apply(node));
      return retry(node, requestTo, "ABANDONED: the client did not wait for the response");
    }
    Reply first = attempt(requestTo.apply(node));
    return first.type() == Event.Type.INFO ? retry(node, requestTo, first.receipt()) : first;
  }

  private Reply retry(
      String firstNode, Function<String, HttpRequest.Builder> requestTo, String firstError) {
    String note = Retries.receiptSuffix(firstError);
    for (int i = 1; i <= nodes.size(); i++) {
      String node = nodes.get((nodes.indexOf(firstNode) + i) % nodes.size());
      Reply reply = attempt(requestTo.apply(node));
      if (reply.type() == Event.Type.OK) {
        return Reply.ok(reply.value(), reply.servedBy(), reply.receipt() + note);
      }
    }
    // A refused retry says nothing about the first attempt.
    return Reply.info(firstError + note);
  }

  private Reply attempt(HttpRequest.Builder request) {
    try {
      HttpAnswer answer = session.write(request);
      return answer.reply(answer.json().path("value").asText());
    } catch (HttpFailure failure) {
      return failure.reply();
    }
  }
}

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Hold;
import io.capstan.Key;
import io.capstan.Keyspace;
import io.capstan.KeyspaceSpec;
import io.capstan.Session;
import io.capstan.Unique;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * Shares a session, a lock, an election, claims and an index with programs in other languages. Each
 * prints its session, the lock's token or 0, the leader, the owner of a name, and the index's keys.
 * Usage: Together SEED COMMAND...
 */
public class Together {
  private static final Duration TTL = Duration.ofMinutes(1);
  private static final Instant NOON = Instant.parse("2026-03-05T12:00:00Z");

  public static void main(String[] arguments) throws Exception {
    List<String> peers = List.of(arguments).subList(1, arguments.length);
    try (Capstan client = Capstan.open(arguments[0])) {
      Keyspace<String, String> rows = client.keyspace("strong");
      Session session = client.newSession();
      rows.in(session).put("visitors", "java");
      rows.election("chief", TTL).campaign("ann");
      Hold hold = rows.lock("shared", TTL).acquire();
      client
          .keyspaces()
          .ensure(
              KeyspaceSpec.strong("names"), KeyspaceSpec.strong("visits").index("by-time", "/at"));
      Unique<String, String> names = client.keyspace("names").unique();
      client.transact(tx -> names.claim(tx, "java", "jan"));
      Keyspace<String, String> visits = client.keyspace("visits");
      visits.put("java", "{\"at\":\"" + NOON + "\"}");
      String order = "";
      String text = session.text();
      for (String peer : peers) {
        String[] answer = run(peer, text);
        check(answer[1].equals("0"), peer + " acquired a lock that Java holds");
        check(answer[2].equals("ann"), peer + " sees the leader " + answer[2]);
        check(answer[3].equals("jan"), peer + " sees the owner " + answer[3]);
        text = answer[0];
        order = answer[4];
      }
      check(order.equals("java,typescript,python"), "the visits are in the order " + order);
      List<String> later = visits.index("by-time").atLeast(NOON.plusNanos(1)).keys().toList();
      check(later.equals(List.of("typescript", "python")), "the later visits are " + later);
      for (String name : later) {
        check(client.transactAndGet(tx -> names.release(tx, name, name)), name + " has no claim");
      }
      String visitors = rows.in(client.resumeSession(text)).get("visitors").orElseThrow();
      check(visitors.equals("java+python+typescript"), "the visitors are " + visitors);

      hold.close();
      long token = hold.token();
      for (String peer : peers) {
        long next = Long.parseLong(run(peer, text)[1]);
        check(next > token, peer + " got the token " + next + " after " + token);
        token = next;
      }
      long last = rows.lock("shared", TTL).acquire().token();
      check(last > token, "Java got the token " + last + " after " + token);
      placeOrders(client);
    }
  }

  /** Writes two orders of three bells, as the shop does. */
  private static void placeOrders(Capstan client) {
    client
        .keyspaces()
        .ensure(KeyspaceSpec.strong("shop-orders").hashTags().feed(Duration.ofDays(1)));
    Keyspace<Key, String> orders = client.keyspace("shop-orders", Codec.tuple(1), Codec.utf8());
    String order = "{\"lines\":[{\"product\":{\"id\":\"bell\"},\"quantity\":3}]}";
    for (String customer : List.of("ann", "Zoë #2")) {
      UUID id = UUID.randomUUID();
      orders.put(Key.of(customer, "by-id", id), order);
      orders.put(Key.of(customer, "by-time", Instant.now(), id), order);
    }
  }

  private static String[] run(String command, String session) throws Exception {
    Process peer =
        new ProcessBuilder((command + " " + session).split(" "))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String output = new String(peer.getInputStream().readAllBytes(), UTF_8);
    check(peer.waitFor() == 0, command + " failed");
    return output.strip().split(" ");
  }

  private static void check(boolean holds, String problem) {
    if (!holds) {
      throw new AssertionError(problem);
    }
  }
}

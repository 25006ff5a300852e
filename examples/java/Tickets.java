import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import io.capstan.OutcomeUnknownException;
import io.capstan.Session;
import io.capstan.TransactionContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;

/**
 * A ticket shop for the cluster of {@code kv up}. docs/start/first-application.md explains it.
 *
 * <pre>java -cp 'client/*' examples/java/Tickets.java open SHOW TICKETS</pre>
 */
public class Tickets {
  private final Capstan client;
  private final Keyspace<String, Long> stock;
  private final Keyspace<String, String> orders;

  Tickets(Capstan client) {
    this.client = client;
    client.keyspaces().ensure(KeyspaceSpec.strong("stock"), KeyspaceSpec.strong("orders"));
    stock = client.keyspace("stock", Codec.utf8(), Codec.number());
    orders = client.keyspace("orders", Codec.utf8(), Codec.utf8());
  }

  void open(String show, long tickets) {
    boolean created = stock.putIfAbsent(show, tickets).applied();
    System.out.println(show + (created ? " is on sale" : " was already on sale"));
  }

  void showStock(String show) {
    long left = stock.at(Level.bounded(Duration.ofSeconds(1))).get(show).orElse(0L);
    System.out.println(left + " left");
  }

  boolean sell(TransactionContext tx, String show, String customer) {
    long left = tx.get(stock, show).orElse(0L);
    if (left <= 0) {
      return false;
    }
    tx.put(stock, show, left - 1);
    tx.put(orders, customer + "/" + show + "/" + UUID.randomUUID(), show);
    return true;
  }

  boolean sellOnce(Session session, String show, String customer) {
    while (true) {
      try {
        return client.transactions().in(session).call(tx -> sell(tx, show, customer));
      } catch (OutcomeUnknownException e) {
        if (e.pendingWrite().orElseThrow(() -> e).settle(Duration.ofMinutes(1))) {
          return true;
        }
      }
    }
  }

  void buy(String show, String customer) throws IOException {
    Session session = loadSession(customer);
    boolean sold = sellOnce(session, show, customer);
    saveSession(customer, session);
    System.out.println(sold ? customer + " has a ticket" : "no ticket for " + customer);
  }

  void showOrders(String customer) throws IOException {
    Session session = loadSession(customer);
    orders.in(session).scan(customer + "/").forEach(order -> System.out.println(order.value()));
    saveSession(customer, session);
  }

  Session loadSession(String customer) throws IOException {
    Path cookie = Path.of(customer + ".session");
    return Files.exists(cookie)
        ? client.resumeSession(Files.readString(cookie))
        : client.newSession();
  }

  void saveSession(String customer, Session session) throws IOException {
    Files.writeString(Path.of(customer + ".session"), session.text());
  }

  public static void main(String[] arguments) throws IOException {
    try (Capstan client = Capstan.open("127.0.0.1:7400", "127.0.0.1:7401", "127.0.0.1:7402")) {
      Tickets shop = new Tickets(client);
      String command = arguments.length == 0 ? "" : arguments[0];
      if (command.equals("open") && arguments.length == 3) {
        shop.open(arguments[1], Long.parseLong(arguments[2]));
      } else if (command.equals("stock") && arguments.length == 2) {
        shop.showStock(arguments[1]);
      } else if (command.equals("buy") && arguments.length == 3) {
        shop.buy(arguments[1], arguments[2]);
      } else if (command.equals("orders") && arguments.length == 2) {
        shop.showOrders(arguments[1]);
      } else {
        System.err.println("usage: open SHOW TICKETS | stock SHOW | buy SHOW NAME | orders NAME");
        System.exit(2);
      }
    }
  }
}

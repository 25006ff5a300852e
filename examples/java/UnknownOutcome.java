import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import io.capstan.Level;
import io.capstan.OutcomeUnknownException;
import io.capstan.PendingWrite;
import io.capstan.RequestListener;
import io.capstan.TransactionContext;
import io.capstan.UnavailableException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Wrong and right ways to handle a write of unknown outcome; see docs/how-to/unknown-outcome.md.
 *
 * <p>The program overwrites the rows ann, bob and transfer/1042, so run it only against a practice
 * cluster from {@code kv up}. It reaches that cluster through a relay that can hold back responses.
 *
 * <pre>java -cp 'client/*' UnknownOutcome.java naive|settle|increment|crash|restart</pre>
 */
public class UnknownOutcome {
  private static final Duration SETTLE_LIMIT = Duration.ofMinutes(1);

  private final Capstan client;
  private final Keyspace<String, Long> accounts;
  private final Keyspace<String, String> transfers;
  private final Relay relay;
  private boolean outagePlanned;

  private UnknownOutcome(Capstan client, Relay relay) {
    this.client = client;
    this.relay = relay;
    this.accounts = client.keyspace("strong", Codec.utf8(), Codec.number());
    this.transfers = client.keyspace("strong");
  }

  /** Moves 30 from Ann to Bob. */
  void transfer(TransactionContext tx) {
    long balance = tx.get(accounts, "ann").orElse(0L);
    if (balance < 30) {
      throw new IllegalStateException("insufficient funds");
    }
    tx.put(accounts, "ann", balance - 30);
    tx.put(accounts, "bob", tx.get(accounts, "bob").orElse(0L) + 30);
    beginPlannedOutage();
  }

  /** Shows the mistake: a second call is a second transfer. */
  void transferNaively() {
    try {
      client.transact(this::transfer);
    } catch (OutcomeUnknownException e) {
      System.out.println("Outcome unknown. Running the transfer again.");
      client.transact(this::transfer); // WRONG: the first transfer may have committed
    }
  }

  /** Runs the transfer again only if the earlier commit is known to have failed. */
  void transferAndSettle() {
    while (true) {
      try {
        client.transact(this::transfer);
        return;
      } catch (OutcomeUnknownException e) {
        System.out.println("Outcome unknown. Settling.");
        PendingWrite commit = e.pendingWrite().orElseThrow(() -> e);
        if (commit.settle(SETTLE_LIMIT)) {
          return; // committed, exactly once
        }
        // The commit conflicted and wrote nothing, so it is safe to start over.
      }
    }
  }

  /** Adds 5 to Bob's account, and returns the new balance. */
  long deposit() {
    try {
      return accounts.increment("bob", 5);
    } catch (OutcomeUnknownException e) {
      System.out.println("Outcome unknown. Settling.");
      PendingWrite increment = e.pendingWrite().orElseThrow(() -> e);
      return increment.answer(SETTLE_LIMIT).number().orElseThrow();
    }
  }

  boolean transferUnlessDone(TransactionContext tx, String id) {
    if (tx.get(transfers, "transfer/" + id).isPresent()) {
      return false;
    }
    tx.put(transfers, "transfer/" + id, "30 from ann to bob");
    transfer(tx);
    return true;
  }

  /** Makes the transfer with this ID. Returns false if any process has made it already. */
  boolean transferOnce(String id) {
    while (true) {
      try {
        return client.transactAndGet(tx -> transferUnlessDone(tx, id));
      } catch (OutcomeUnknownException e) {
        if (e.pendingWrite().orElseThrow(() -> e).settle(SETTLE_LIMIT)) {
          return true;
        }
      }
    }
  }

  public static void main(String[] arguments) throws IOException {
    String scenario = arguments.length == 1 ? arguments[0] : "";
    if (!List.of("naive", "settle", "increment", "crash", "restart").contains(scenario)) {
      System.err.println("Usage: UnknownOutcome naive|settle|increment|crash|restart");
      System.exit(2);
    }
    Relay relay = new Relay(7400);
    // An outage lasts until the client has given up on a call.
    RequestListener endOutage =
        (verb, keyspace) -> failure -> failure.ifPresent(e -> relay.hold(false));
    try (Capstan client =
        Capstan.builder().seeds(relay.address()).seedsOnly().listener(endOutage).build()) {
      client.connect(Duration.ofSeconds(30));
      UnknownOutcome demo = new UnknownOutcome(client, relay);
      try {
        demo.run(scenario);
      } catch (UnavailableException e) { // the outage began while the client was still connecting
        System.out.println("The write was never sent. Starting over.");
        demo.printBalances();
        demo.run(scenario);
      }
    }
  }

  private void run(String scenario) {
    if (!scenario.equals("restart")) {
      accounts.batch().put("ann", 100L).put("bob", 0L).delete("transfer/1042").commit();
      outagePlanned = true;
    }
    switch (scenario) {
      case "naive" -> transferNaively();
      case "settle" -> transferAndSettle();
      case "increment" -> {
        beginPlannedOutage();
        System.out.println("The increment returned " + deposit() + ".");
      }
      case "crash" -> crashBeforeSettling();
      default ->
          System.out.println(
              "Transfer 1042 " + (transferOnce("1042") ? "is done." : "was done before."));
    }
    printBalances();
  }

  private void printBalances() {
    Map<String, Long> balances = accounts.at(Level.STRONG).getAll(List.of("ann", "bob"));
    System.out.println("ann: " + balances.get("ann") + ", bob: " + balances.get("bob"));
  }

  private void crashBeforeSettling() {
    try {
      client.transact(tx -> transferUnlessDone(tx, "1042"));
    } catch (OutcomeUnknownException e) {
      System.out.println("Outcome unknown. Request ID: " + e.requestId().orElse("none"));
      Runtime.getRuntime().halt(0);
    }
  }

  /** Begins the outage, at most once. The body of a real transaction has no such side effect. */
  private void beginPlannedOutage() {
    if (outagePlanned) {
      outagePlanned = false;
      relay.hold(true);
    }
  }

  /** A TCP relay to a local port that always delivers requests, but can delay the responses. */
  private static final class Relay {
    private final InetAddress host = InetAddress.getAllByName("127.0.0.1")[0];
    private final ServerSocket listener = new ServerSocket(0, 50, host);
    private boolean holding;

    Relay(int port) throws IOException {
      inBackground(() -> {
        while (true) {
          Socket client = listener.accept();
          inBackground(() -> connect(client, port));
        }
      });
    }

    String address() {
      return "127.0.0.1:" + listener.getLocalPort();
    }

    synchronized void hold(boolean responses) {
      holding = responses;
      notifyAll();
    }

    private synchronized void awaitRelease() throws InterruptedException {
      while (holding) {
        wait();
      }
    }

    private void connect(Socket client, int port) throws IOException, InterruptedException {
      try (client;
          Socket node = new Socket(host, port)) {
        inBackground(() -> client.getInputStream().transferTo(node.getOutputStream()));
        byte[] buffer = new byte[8192];
        for (int length; (length = node.getInputStream().read(buffer)) >= 0; ) {
          awaitRelease();
          client.getOutputStream().write(buffer, 0, length);
        }
      }
    }

    private interface Task {
      void run() throws IOException, InterruptedException;
    }

    private static void inBackground(Task task) {
      Thread thread =
          new Thread(() -> {
            try {
              task.run();
            } catch (IOException | InterruptedException e) {
              // The connection has ended. The client reports that if it matters.
            }
          });
      thread.setDaemon(true);
      thread.start();
    }
  }
}

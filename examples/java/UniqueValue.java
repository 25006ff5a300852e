import io.capstan.Capstan;
import io.capstan.Conditional;
import io.capstan.Entry;
import io.capstan.Keyspace;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import io.capstan.OutcomeUnknownException;
import io.capstan.TransactionContext;
import io.capstan.Unique;
import io.capstan.ValueTakenException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Unique user names and e-mail addresses; see docs/how-to/unique-value.md. The main method checks
 * them against 16 racing callers.
 *
 * <pre>java -cp 'client/*' UniqueValue.java [HOST:PORT]</pre>
 */
public class UniqueValue {
  private static final int CALLERS = 16;

  private final Capstan client;
  private final Keyspace<String, String> names;
  private final Keyspace<String, String> users;
  private final Unique<String, String> emails;

  UniqueValue(Capstan client) {
    this.client = client;
    for (String keyspace : List.of("names", "users", "emails")) {
      client.keyspaces().ensure(KeyspaceSpec.strong(keyspace).defaultLevel(Level.STRONG));
    }
    names = client.keyspace("names"); // name -> user ID
    users = client.keyspace("users"); // user ID -> e-mail address
    emails = client.keyspace("emails").unique(); // e-mail address -> user ID
  }

  /** Returns true if the user now owns the name. */
  boolean claimName(String name, String user) {
    return settled(() -> {
      Conditional<String> result = names.putIfAbsent(name, user);
      return result.applied() || result.present().equals(Optional.of(user));
    });
  }

  /** Frees the name, and returns false if the user did not own it. */
  boolean releaseName(String name, String user) {
    return settled(() -> names.deleteValue(name, user).applied());
  }

  /** Creates a user. Returns false if the address is taken, or the user has another one. */
  boolean register(String user, String address) {
    return transact(tx -> {
      if (tx.get(users, user).filter(current -> !current.equals(address)).isPresent()) {
        return false;
      }
      emails.claim(tx, address, user);
      tx.put(users, user, address);
      return true;
    });
  }

  /** Returns true if the user now has this address, and false if it is taken or the user gone. */
  boolean changeAddress(String user, String address) {
    return transact(tx -> {
      Optional<String> old = tx.get(users, user);
      if (old.isPresent()) {
        emails.move(tx, old.get(), address, user);
        tx.put(users, user, address);
      }
      return old.isPresent();
    });
  }

  /** Deletes a user and frees the address. Returns false if there was no such user. */
  boolean deleteUser(String user) {
    return transact(tx -> {
      Optional<String> address = tx.get(users, user);
      if (address.isPresent()) {
        emails.release(tx, address.get(), user);
        tx.delete(users, user);
      }
      return address.isPresent();
    });
  }

  private boolean transact(Predicate<TransactionContext> body) {
    try {
      return settled(() -> client.transactAndGet(body::test));
    } catch (ValueTakenException e) {
      return false; // nothing was written
    }
  }

  /** Runs an action that returns true whenever it writes, and settles an unknown outcome. */
  private static boolean settled(BooleanSupplier action) {
    while (true) {
      try {
        return action.getAsBoolean();
      } catch (OutcomeUnknownException e) {
        if (e.pendingWrite().orElseThrow(() -> e).settle(Duration.ofMinutes(1))) {
          return true;
        }
        // Nothing was written. Run the action again to get its answer.
      }
    }
  }

  public static void main(String[] arguments) {
    String seed = arguments.length > 0 ? arguments[0] : "127.0.0.1:7400";
    try (Capstan client = Capstan.builder().seeds(seed).deadline(Duration.ofSeconds(30)).build()) {
      UniqueValue directory = new UniqueValue(client);
      String run = UUID.randomUUID() + "/"; // keeps the rows of several runs apart
      directory.checkName(run);
      directory.checkAddresses(run);
    }
  }

  private void checkName(String run) {
    String name = run + "ann";
    List<String> winners = race(run, user -> claimName(name, user));
    require(winners.size() == 1, "the name went to " + winners);
    require(claimName(name, winners.get(0)), "the owner's repeated claim failed");
    System.out.println(CALLERS + " callers claimed one name, and exactly one got it.");
    require(race(run, user -> releaseName(name, user)).equals(winners), "a stranger freed it");
    System.out.println(CALLERS + " callers released the name, and only its owner succeeded.");
  }

  private void checkAddresses(String run) {
    List<String> winners = race(run, user -> register(user, run + "ann@example.com"));
    require(winners.size() == 1, "the address went to " + winners);
    require(emails.owner(run + "ann@example.com").equals(Optional.of(winners.get(0))), "no claim");
    require(users.scan(run).count() == 1, "a loser has a user row");
    System.out.println(CALLERS + " callers registered one address, and exactly one user exists.");
    race(run, unused -> IntStream.range(0, 20).filter(i -> changeAtRandom(run)).count() > 0);
    require(rowsMatch(run), "the users and the addresses do not match");
    System.out.println("After 320 racing changes, users and addresses match one to one.");
  }

  private boolean changeAtRandom(String run) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    String user = run + "user" + random.nextInt(6);
    String address = run + random.nextInt(8) + "@example.com";
    return switch (random.nextInt(4)) {
      case 0 -> register(user, address);
      case 1 -> deleteUser(user);
      default -> changeAddress(user, address);
    };
  }

  private boolean rowsMatch(String run) {
    return client.transactAndGet(tx -> {
      Map<String, String> addressByUser =
          tx.scan(users, run).stream().collect(Collectors.toMap(Entry::key, Entry::value));
      List<Entry<String, String>> owners = tx.scan(client.keyspace("emails"), run);
      return owners.size() == addressByUser.size()
          && owners.stream().allMatch(row -> row.key().equals(addressByUser.get(row.value())));
    });
  }

  /** Runs an action for all users at once, and returns those for whom it returned true. */
  private static List<String> race(String run, Predicate<String> action) {
    Phaser start = new Phaser(CALLERS);
    List<CompletableFuture<Optional<String>>> results =
        IntStream.range(0, CALLERS)
            .mapToObj(i ->
                CompletableFuture.supplyAsync(
                    () -> {
                      start.arriveAndAwaitAdvance();
                      return Optional.of(run + "user" + i).filter(action);
                    },
                    task -> new Thread(task).start()))
            .toList();
    return results.stream().flatMap(result -> result.join().stream()).toList();
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new AssertionError(otherwise);
    }
  }
}
